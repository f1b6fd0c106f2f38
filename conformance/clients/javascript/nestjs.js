// The transport of NestJS's microservices, with bodies as they are in place of its envelopes.
require('reflect-metadata');
const { ClientRMQ, ServerRMQ } = require('@nestjs/microservices');
const { lastValueFrom } = require('rxjs');
const { settle } = require('./amqplib.js');

exports.run = async (operation, r) => {
  const socketOptions = { reconnectTimeInSeconds: 1, connectionOptions: r.tls };
  let made;
  const make = (Kind, more) => (made = new Kind({ urls: [r.url], queue: r.queue, noAssert: true, socketOptions, ...more }));
  try {
    return await operation(make, r);
  } finally {
    await made.close();
  }
};

function serve(make, pattern, options, handle) {
  const server = make(ServerRMQ, { ...options, maxMessageSize: 2 ** 27, deserializer: { deserialize: (data) => ({ pattern, data }) } });
  server.addHandler(pattern, async (_, context) => handle(context), true);
  return new Promise((resolve, reject) => {
    server.listen((error) => (error ? reject(error) : resolve()));
  });
}

exports.declare = (make, r, handle = () => {}) => {
  const options = { noAssert: false, queueOptions: r.quorum, exchange: r.exchange, exchangeType: r.type, routingKey: r.routing };
  return serve(make, 'any', options, handle);
};

exports.publish = async (make, r) => {
  const serializer = { serialize: ({ data }) => ({ ...data, options: r.properties }) };
  const client = make(ClientRMQ, { persistent: true, serializer });
  await client.connect();
  return lastValueFrom(client.emit('any', JSON.parse(r.body()))).then(() => 'ack', () => 'nack');
};

exports.consume = async (make, r) => {
  const context = await new Promise((got, failed) => serve(make, 'any', { noAck: false, prefetchCount: 1 }, got).catch(failed));
  return settle(context.getChannelRef(), context.getMessage(), r);
};

exports.call = async (make) => JSON.stringify(await lastValueFrom(make(ClientRMQ).send('any', {})));

exports.listen = async (make, r) => {
  await exports.declare(make, r, (context) => r.say(context.getMessage().content));
  await r.forEver();
};
