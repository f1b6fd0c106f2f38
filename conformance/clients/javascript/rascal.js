// Everything is configuration: each operation says what its vhost has, and is given a broker for it.
const { BrokerAsPromised, withDefaultConfig } = require('rascal');

exports.run = async (operation, r) => {
  let broker;
  const start = async (vhost) => {
    const retry = { strategy: 'linear', min: 1000, max: 1000 };
    const connection = { url: r.url, socketOptions: { ...r.tls, timeout: 60_000 }, retry };
    const queues = { [r.queue]: { assert: false } };
    broker = await BrokerAsPromised.create(withDefaultConfig({ vhosts: { [r.vhost]: { connection, queues, ...vhost } } }));
    return broker.on('error', console.error);
  };
  try {
    return await operation(start, r);
  } finally {
    await broker?.shutdown();
  }
};

const topologyOf = (r) => ({
  exchanges: { [r.exchange]: { type: r.type } },
  queues: { [r.queue]: { options: r.quorum } },
  bindings: { only: { source: r.exchange, destination: r.queue, bindingKey: r.routing } },
});

exports.declare = async (start, r) => void (await start(topologyOf(r)));

exports.publish = async (start, r) => {
  const broker = await start({ publications: { only: { queue: r.queue, timeout: 60_000 } } });
  const publication = await broker.publish('only', r.body(), { options: r.properties });
  return new Promise((resolve) => {
    for (const [event, outcome] of Object.entries({ return: 'returned', success: 'ack', error: 'nack' })) {
      publication.on(event, () => resolve(outcome));
    }
  });
};

exports.consume = async (start, r) => {
  const only = { queue: r.queue, prefetch: 1, closeTimeout: 100, options: { arguments: r.consumerArguments } };
  const subscription = await (await start({ subscriptions: { only } })).subscribe('only');
  const [message, , settle] = await new Promise((got, failed) => subscription.on('message', (...all) => got(all)).on('error', failed));
  const cancelled = subscription.cancel();
  await (r.settle === 'ack' ? settle() : settle(new Error(), { strategy: 'nack', requeue: r.settle === 'requeue' }));
  await cancelled.catch(() => {}); // the next message may have come, which nobody settles
  return r.received(message.content, message.fields.redelivered, message.properties);
};

exports.listen = async (start, r) => {
  const broker = await start({ ...topologyOf(r), subscriptions: { only: { queue: r.queue, retry: { delay: 1000 } } } });
  (await broker.subscribe('only')).on('error', console.error).on('message', (message, _, settle) => {
    r.say(message.content);
    settle();
  });
  await r.forEver();
};
