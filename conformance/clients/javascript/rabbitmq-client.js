const { Connection } = require('rabbitmq-client');

exports.run = async (operation, r) => {
  const connection = new Connection({ url: r.url, tls: r.ca ? r.tls : undefined, retryHigh: 1000, noDelay: true });
  try {
    await new Promise((resolve, reject) => connection.on('connection', resolve).on('error', reject));
    const channel = await connection.acquire();
    const answer = await operation(channel, r, connection);
    await channel.close();
    await connection.close();
    return answer;
  } finally {
    connection.unsafeDestroy();
  }
};

const exchangeOf = (r) => ({ exchange: r.exchange, type: r.type, durable: true });
const bindingOf = (r) => ({ queue: r.queue, exchange: r.exchange, routingKey: r.routing });

exports.declare = async (channel, r) => {
  await channel.exchangeDeclare(exchangeOf(r));
  await channel.queueDeclare({ queue: r.queue, ...r.quorum });
  await channel.queueBind(bindingOf(r));
};

exports.publish = async (channel, r) => {
  let outcome = 'ack';
  channel.on('basic.return', () => (outcome = 'returned'));
  await channel.confirmSelect();
  const envelope = { routingKey: r.queue, durable: true, mandatory: true, ...r.properties };
  await channel.basicPublish(envelope, r.body()).catch(() => (outcome = 'nack'));
  await new Promise(setImmediate); // it tells of a return in the next turn
  return outcome;
};

exports.consume = async (channel, r) => {
  await channel.basicQos({ prefetchCount: 1 });
  const message = await new Promise((got) => channel.basicConsume({ queue: r.queue, arguments: r.consumerArguments }, got));
  const { deliveryTag } = message;
  if (r.settle === 'ack') channel.basicAck({ deliveryTag });
  else channel.basicNack({ deliveryTag, requeue: r.settle === 'requeue' });
  return r.received(message.body, message.redelivered, message);
};

exports.transact = async (channel, r) => {
  await channel.txSelect();
  await channel.basicPublish(r.queue, 'no');
  await channel.txRollback();
  await channel.basicPublish(r.queue, 'yes');
  await channel.txCommit();
};

exports.call = async (_, r, connection) => {
  const caller = connection.createRPCClient();
  const answer = await caller.send(r.queue, {});
  await caller.close();
  return answer.body;
};

exports.channels = async (_, r, connection) => {
  for (const each of await r.many(() => connection.acquire())) {
    await each.basicPublish(r.queue, 'x');
    await each.close();
  }
};

exports.listen = (_, r, connection) => {
  const options = { queue: r.queue, queueOptions: r.quorum, exchanges: [exchangeOf(r)], queueBindings: [bindingOf(r)] };
  connection.createConsumer(options, (message) => r.say(message.body)).on('error', console.error);
  return r.forEver();
};
