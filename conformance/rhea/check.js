// A first tutorial with rhea; prints TAP.
'use strict';

const assert = require('node:assert/strict');
const { once } = require('node:events');
const { setTimeout } = require('node:timers/promises');
const { message: sections, types } = require('rhea');
const { Scene, addressOf, disconnect, receiverOn, senderOn } = require('./scene');

const PATIENCE_MS = 20000;

const checks = {
  async hello(scene) {
    const address = await scene.queue('classic');
    assert.equal(await senderOn(scene.connect(), address)({ body: 'Hello' }), 'accepted');
    assert.deepEqual(await (await receiverOn(scene.connect(), address)).bodies(1), ['Hello']);
  },

  async 'work queue: the task of a worker who leaves goes to the other worker'(scene) {
    const source = await scene.queue('quorum');
    const send = senderOn(scene.connect(), source);
    for (const body of ['first', 'second']) await send({ body, durable: true });
    const quitter = await receiverOn(scene.connect(), { source, credit_window: 0, autoaccept: false });
    quitter.add_credit(1);
    assert.deepEqual(await quitter.bodies(1), ['first']);
    const steady = await receiverOn(scene.connect(), source);
    assert.deepEqual(await steady.bodies(1), ['second']);
    await disconnect(quitter.connection);
    assert.deepEqual(await steady.bodies(1), ['first']);
  },

  async 'work queue: a worker drains its credit'(scene) {
    const source = await scene.queue('classic');
    await senderOn(scene.connect(), source)({ body: 'only' });
    const worker = await receiverOn(scene.connect(), { source, credit_window: 0 });
    worker.add_credit(5);
    worker.drain_credit();
    await once(worker, 'receiver_drained');
    assert.deepEqual([await worker.bodies(1), worker.credit], [['only'], 0]);
  },

  async 'publish and subscribe'(scene) {
    const exchange = await scene.exchange('fanout');
    const addresses = [await scene.queue('classic', exchange, ''), await scene.queue('quorum', exchange, '')];
    const send = senderOn(scene.connect(), addressOf('exchanges', exchange));
    const bytes = Buffer.alloc(300000, 'news');
    for (const body of [{ list: [1, 'two'] }, sections.data_section(bytes)]) await send({ body });
    for (const address of addresses) {
      const [value, data] = await (await receiverOn(scene.connect(), address)).bodies(2);
      assert.deepEqual([value, bytes.equals(data.content)], [{ list: [1, 'two'] }, true]);
    }
  },

  async 'routing: a key without a binding is released'(scene) {
    const exchange = await scene.exchange('direct');
    const errors = await scene.queue('classic', exchange, 'error');
    const both = await scene.queue('classic', exchange, 'error', 'info');
    const connection = scene.connect();
    for (const [key, outcome] of [['info', 'accepted'], ['debug', 'released'], ['error', 'accepted']]) {
      assert.equal(await senderOn(connection, addressOf('exchanges', exchange, key))({ body: key }), outcome);
    }
    assert.deepEqual(await (await receiverOn(connection, errors)).bodies(1), ['error']);
    assert.deepEqual(await (await receiverOn(connection, both)).bodies(2), ['info', 'error']);
  },

  async 'topics, from a sender without an address'(scene) {
    const exchange = await scene.exchange('topic');
    const disks = await scene.queue('classic', exchange, 'disk.*');
    const failures = await scene.queue('classic', exchange, '#.failed');
    const connection = scene.connect();
    const send = senderOn(connection);
    for (const key of ['disk.full', 'fan.left.failed', 'disk.failed']) {
      await send({ to: addressOf('exchanges', exchange, key), body: key });
    }
    assert.deepEqual(await (await receiverOn(connection, disks)).bodies(2), ['disk.full', 'disk.failed']);
    assert.deepEqual(await (await receiverOn(connection, failures)).bodies(2), ['fan.left.failed', 'disk.failed']);
  },

  async 'RPC with a temporary queue'(scene) {
    const requests = await scene.queue('classic');
    const [client, server] = [scene.connect(), scene.connect()];
    const replies = await receiverOn(client, { source: { dynamic: true, capabilities: ['temporary-queue'] } });
    await senderOn(client, requests)({ message_id: 'call-1', reply_to: replies.source.address, body: 12 });
    const [{ message: request }] = await (await receiverOn(server, requests)).take(1);
    await senderOn(server)({ to: request.reply_to, correlation_id: request.message_id, body: request.body ** 2 });
    const [{ message: reply }] = await replies.take(1);
    assert.deepEqual([reply.correlation_id, reply.body], ['call-1', 144]);
  },

  async 'a stream with a filter'(scene) {
    const address = await scene.queue('stream');
    const send = senderOn(scene.connect(), address);
    for (let weight = 0; weight < 20; weight++) await send({ body: weight, application_properties: { weight } });
    const filter = {
      'rabbitmq:stream-offset-spec': types.wrap_described('first', 'rabbitmq:stream-offset-spec'),
      'sql-filter': types.wrap_described('weight % 7 = 3', 'amqp:sql-filter'),
    };
    const reader = await receiverOn(scene.connect(), { source: { address, filter } });
    assert.deepEqual(await reader.bodies(3), [3, 10, 17]);
  },
};

async function play(check) {
  const scene = new Scene();
  const late = setTimeout(PATIENCE_MS).then(() => assert.fail('waited in vain'));
  const played = check(scene).finally(() => scene.close());
  await Promise.race([played, scene.failure, late]);
}

async function main() {
  for (const [name, check] of Object.entries(checks)) {
    try {
      await play(check);
      console.log(`ok - ${name}`);
    } catch (error) {
      process.exitCode = 1;
      console.log(`${error.stack}\nnot ok - ${name}`);
    }
  }
  console.log(`1..${Object.keys(checks).length}`);
  process.exit();
}

main();
