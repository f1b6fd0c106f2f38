const { AmqpConnectionManagerClass } = require('amqp-connection-manager');
const plain = require('./amqplib.js');

exports.run = async (operation, r) => {
  const manager = new AmqpConnectionManagerClass([r.url], { reconnectTimeInSeconds: 1, connectionOptions: r.tls });
  try {
    await new Promise((resolve, reject) => manager.once('connectFailed', reject).connect().then(resolve, reject));
    const channel = manager.createChannel();
    channel.on('error', () => {});
    await channel.waitForConnect();
    return await operation(channel, r, manager);
  } finally {
    await manager.close();
  }
};

exports.declare = (channel, r) => channel.addSetup((own) => plain.declare(own, r));
exports.call = plain.call;

exports.publish = async (channel, r) => {
  let outcome = 'ack';
  await channel.addSetup((own) => own.on('return', () => (outcome = 'returned')));
  const options = { ...r.properties, persistent: true, mandatory: true };
  return channel.sendToQueue(r.queue, r.body(), options).then(() => outcome, () => 'nack');
};

exports.consume = async (channel, r) => {
  const options = { prefetch: 1, arguments: r.consumerArguments };
  return plain.settle(channel, await new Promise((got) => channel.consume(r.queue, got, options)), r);
};

exports.channels = async (_, r, manager) => {
  await r.many(() => manager.createChannel().sendToQueue(r.queue, Buffer.from('x')));
};

exports.listen = async (channel, r) => {
  await exports.declare(channel, r);
  await channel.consume(r.queue, (message) => r.say(message.content), { noAck: true });
  await r.forEver();
};
