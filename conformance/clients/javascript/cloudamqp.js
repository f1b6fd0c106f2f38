const { AMQPClient, AMQPSession } = require('@cloudamqp/amqp-client');

const REPLIES = 'amq.rabbitmq.reply-to';

exports.run = async (operation, r) => {
  if (operation === exports.listen) return operation(r);
  const connection = await new AMQPClient(r.url, r.tls).connect();
  try {
    const channel = await connection.channel();
    const answer = await operation(channel, r);
    await channel.close();
    return answer;
  } finally {
    await connection.close();
  }
};

exports.declare = async (channel, r) => {
  await channel.exchangeDeclare(r.exchange, r.type);
  await channel.queueDeclare(r.queue, { durable: true }, r.quorum.arguments);
  await channel.queueBind(r.queue, r.exchange, r.routing);
};

exports.publish = async (channel, r) => {
  let outcome = 'ack';
  channel.onReturn = () => (outcome = 'returned');
  await channel.confirmSelect();
  const sent = channel.basicPublish('', r.queue, r.body(), { ...r.properties, deliveryMode: 2 }, true);
  return sent.then(() => outcome, () => 'nack');
};

exports.consume = async (channel, r) => {
  await channel.basicQos(1);
  const options = { noAck: false, args: r.consumerArguments };
  const message = await new Promise((got) => channel.basicConsume(r.queue, options, got));
  await (r.settle === 'ack' ? message.ack() : message.reject(r.settle === 'requeue'));
  return r.received(message.body, message.redelivered, message.properties);
};

exports.transact = async (channel, r) => {
  await channel.txSelect();
  await channel.basicPublish('', r.queue, 'no');
  await channel.txRollback();
  await channel.basicPublish('', r.queue, 'yes');
  await channel.txCommit();
};

exports.call = (channel, r) =>
  new Promise((resolve, reject) => {
    channel
      .basicConsume(REPLIES, { noAck: true }, (answer) => resolve(answer.bodyString()))
      .then(() => channel.basicPublish('', r.queue, '{}', { replyTo: REPLIES }), reject);
  });

exports.channels = async (channel, r) => {
  for (const each of await r.many(() => channel.connection.channel())) {
    await each.basicPublish('', r.queue, 'x');
    await each.close();
  }
};

// A session brings its consumers back, and has a hook for the rest.
exports.listen = async (r) => {
  const declare = async (session) => {
    const exchange = await session.exchange(r.exchange, r.type);
    return (await session.queue(r.queue, r.quorum)).bind(exchange, r.routing);
  };
  const onconnect = (session) => declare(session).catch(console.error);
  const queue = await declare(await AMQPSession.connect(r.url, { maxReconnectInterval: 1000, onconnect }));
  await queue.subscribe((message) => r.say(message.bodyString()));
  await r.forEver();
};
