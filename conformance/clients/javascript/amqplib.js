const amqp = require('amqplib');

const REPLIES = 'amq.rabbitmq.reply-to';

exports.run = async (operation, r) => {
  if (operation === exports.listen) return operation(r);
  const connection = await amqp.connect(r.url, { ...r.tls, noDelay: true });
  connection.on('error', () => {});
  try {
    const channel = await connection.createConfirmChannel();
    channel.on('error', () => {});
    const answer = await operation(channel, r, connection);
    await channel.close();
    return answer;
  } finally {
    await connection.close();
  }
};

exports.declare = async (channel, r) => {
  await channel.assertExchange(r.exchange, r.type);
  await channel.assertQueue(r.queue, r.quorum);
  await channel.bindQueue(r.queue, r.exchange, r.routing);
};

exports.publish = (channel, r) =>
  new Promise((resolve) => {
    channel.on('return', () => resolve('returned'));
    const options = { ...r.properties, persistent: true, mandatory: true };
    channel.sendToQueue(r.queue, r.body(), options, (error) => resolve(error ? 'nack' : 'ack'));
  });

// Also for the clients that are built on this one.
exports.settle = (channel, message, r) => {
  if (r.settle === 'ack') channel.ack(message);
  else channel.nack(message, false, r.settle === 'requeue');
  return r.received(message.content, message.fields.redelivered, message.properties);
};

exports.consume = async (channel, r) => {
  await channel.prefetch(1);
  const message = await new Promise((got) => channel.consume(r.queue, got, { arguments: r.consumerArguments }));
  return exports.settle(channel, message, r);
};

exports.call = (channel, r) =>
  new Promise((resolve, reject) => {
    channel
      .consume(REPLIES, (answer) => resolve(answer.content), { noAck: true })
      .then(() => channel.sendToQueue(r.queue, Buffer.from('{}'), { replyTo: REPLIES }), reject);
  });

exports.channels = async (_, r, connection) => {
  for (const each of await r.many(() => connection.createChannel())) {
    each.sendToQueue(r.queue, Buffer.from('x'));
    await each.close();
  }
};

// The client recovers only the connection, and calls `setup` for the rest.
exports.listen = async (r) => {
  const setup = async (model) => {
    const channel = await model.createChannel();
    channel.on('error', () => {});
    await exports.declare(channel, r);
    await channel.consume(r.queue, (message) => message && r.say(message.content), { noAck: true });
  };
  const connection = await amqp.connect(r.url, { ...r.tls, recovery: { maxDelay: 1000, setup } });
  connection.on('error', () => {});
  await r.forEver();
};
