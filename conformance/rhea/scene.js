// The connections, queues and exchanges of one check.
'use strict';

const assert = require('node:assert/strict');
const { randomUUID } = require('node:crypto');
const { on, once } = require('node:events');
const rhea = require('rhea');

const { hostname, port, username, password } = new URL(process.env.AMQP_URL);
const OUTCOMES = ['accepted', 'released', 'rejected'];

const addressOf = (kind, ...names) => ['', kind, ...names.map(encodeURIComponent)].join('/');

// rhea tells links apart by their names alone, so it cannot attach the management link pair.
async function http(method, path, body) {
  const login = Buffer.from(decodeURIComponent(`${username}:${password}`)).toString('base64');
  const answer = await fetch(`${process.env.MANAGEMENT_URL}/api${path}`, {
    method, body: JSON.stringify(body), headers: { authorization: `Basic ${login}`, 'content-type': 'application/json' },
  });
  assert.ok(answer.ok, `${method} ${path}: ${answer.status} ${await answer.text()}`);
}

// Returns a function that sends a message and resolves to its outcome.
function senderOn(connection, address) {
  const sender = connection.open_sender({ target: { address }, snd_settle_mode: 0 });
  const waiting = new Map();
  for (const outcome of OUTCOMES) sender.on(outcome, ({ delivery }) => waiting.get(delivery)(outcome));
  return async (message) => {
    if (!sender.sendable()) await once(sender, 'sendable');
    return new Promise((resolve) => waiting.set(sender.send(message), resolve));
  };
}

// Adds take(count), which resolves to the contexts of the next deliveries.
async function receiverOn(connection, options) {
  const receiver = connection.open_receiver(options);
  const arrivals = on(receiver, 'message');
  receiver.take = async (count) => {
    const contexts = [];
    while (contexts.length < count) contexts.push((await arrivals.next()).value[0]);
    return contexts;
  };
  receiver.bodies = async (count) => (await receiver.take(count)).map(({ message }) => message.body);
  await once(receiver, 'receiver_open');
  return receiver;
}

class Scene {
  container = rhea.create_container();
  connections = [];
  declared = [];
  // Rejects when the broker ends a link, a session or a connection with an error.
  failure = new Promise((_, reject) => this.container.on('error', reject));

  connect() {
    const connection = this.container.connect({
      host: hostname, port: port || 5672, reconnect: false,
      username: decodeURIComponent(username), password: decodeURIComponent(password),
    });
    this.connections.push(connection.on('disconnected', () => {}));
    return connection;
  }

  async declare(kind, body) {
    const name = `tutorial ${randomUUID()}`;
    await http('PUT', addressOf(kind, '/', name), body);
    this.declared.push(addressOf(kind, '/', name));
    return name;
  }

  // Resolves to its address.
  async queue(type, exchange, ...keys) {
    const name = await this.declare('queues', { durable: true, arguments: { 'x-queue-type': type } });
    for (const key of keys) await http('POST', addressOf('bindings', '/', 'e', exchange, 'q', name), { routing_key: key });
    return addressOf('queues', name);
  }

  exchange(type) {
    return this.declare('exchanges', { type });
  }

  async close() {
    await Promise.all(this.connections.filter((each) => each.is_open()).map(disconnect));
    for (const address of this.declared) await http('DELETE', address);
  }
}

function disconnect(connection) {
  connection.close();
  return once(connection, 'connection_close');
}

module.exports = { Scene, addressOf, disconnect, receiverOn, senderOn };
