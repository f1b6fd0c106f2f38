// The stream client for Node.js; prints TAP.
'use strict';

const assert = require('node:assert/strict');
const { randomUUID } = require('node:crypto');
const { setTimeout } = require('node:timers/promises');
const { Offset, connect } = require('rabbitmq-stream-js-client');

const PATIENCE_MS = 20_000;
const GZIP = 1;
const { hostname, username, password } = new URL(process.env.AMQP_URL);

const range = (first, end) => Array.from({ length: end - first }, (_, n) => first + n);
const bodyOf = (number) => Buffer.from(String(number));

async function until(what, condition) {
  const deadline = Date.now() + PATIENCE_MS;
  while (!(await condition())) {
    assert.ok(Date.now() < deadline, `waited in vain for ${what}`);
    await setTimeout(10);
  }
}

class Inbox {
  arrived = [];
  handle = (message) => { this.arrived.push(Number(message.content)); };

  async take(count) {
    await until(`${count} messages`, () => this.arrived.length >= count);
    return this.arrived.splice(0, count);
  }
}

// The clients of one check, and its stream. Each message has a number as its body and as its publishing id.
class Scene {
  stream = `tutorial-${randomUUID()}`;
  endings = [];

  async connect() {
    const client = await connect({
      hostname, port: Number(process.env.STREAM_PORT), vhost: '/',
      username: decodeURIComponent(username), password: decodeURIComponent(password),
    });
    this.endings.unshift(() => client.close());
    return client;
  }

  async begin() {
    const keeper = await this.connect();
    await keeper.createStream({ stream: this.stream });
    this.endings.unshift(() => keeper.deleteStream({ stream: this.stream }));
    this.client = await this.connect();
  }

  // Adds publish(numbers), which waits for their confirms.
  async publisher(options, filter) {
    const publisher = await (await this.connect()).declarePublisher({ stream: this.stream, ...options }, filter);
    const confirmed = [];
    publisher.on('publish_confirm', (error, ids) => confirmed.push(...(error ? [] : ids.map(Number))));
    publisher.publish = async (numbers) => {
      for (const number of numbers) await publisher.basicSend(BigInt(number), bodyOf(number));
      await publisher.flush();
      await until('the confirms', () => confirmed.length >= numbers.length);
      assert.deepEqual(confirmed.splice(0).sort((one, other) => one - other), numbers);
    };
    return publisher;
  }

  async subscribe(options) {
    const inbox = new Inbox();
    inbox.consumer = await this.client.declareConsumer(
      { stream: this.stream, offset: Offset.first(), ...options }, inbox.handle);
    return inbox;
  }

  async close() {
    for (const ending of this.endings) await ending();
  }
}

const checks = {
  async 'messages are confirmed, and arrive in their order'(scene) {
    const inbox = await scene.subscribe();
    await (await scene.publisher()).publish(range(0, 2000));
    assert.deepEqual(await inbox.take(2000), range(0, 2000));
  },

  async 'a compressed batch arrives whole'(scene) {
    const publisher = await scene.publisher();
    await publisher.sendSubEntries(range(0, 50).map((number) => ({ content: bodyOf(number) })), GZIP);
    assert.deepEqual(await (await scene.subscribe()).take(50), range(0, 50));
  },

  async 'a named publisher\'s repeated ids are stored once'(scene) {
    await (await scene.publisher({ publisherRef: 'writer' })).publish(range(1, 20));
    const again = await scene.publisher({ publisherRef: 'writer' });
    assert.equal(await again.getLastPublishingId(), 19n);
    await again.publish(range(10, 30));
    assert.deepEqual(await (await scene.subscribe()).take(29), range(1, 30));
  },

  async 'a filter skips the messages with other values'(scene) {
    const publisher = await scene.publisher({}, ({ content }) => `ten ${Math.floor(Number(content) / 10)}`);
    for (const first of [0, 10, 20]) await publisher.publish(range(first, first + 10));
    const filter = { values: ['ten 2'], matchUnfiltered: false, postFilterFunc: () => true };
    assert.deepEqual(await (await scene.subscribe({ filter })).take(10), range(20, 30));
  },

  async 'consumers start at a stored offset, at the last chunk and at the end'(scene) {
    const publisher = await scene.publisher();
    for (const numbers of [range(0, 10), [10]]) await publisher.publish(numbers);
    const { consumer } = await scene.subscribe({ consumerRef: 'reader' });
    await consumer.storeOffset(7n);
    const inboxes = [];
    for (const offset of [Offset.offset(await consumer.queryOffset()), Offset.last(), Offset.next()]) {
      inboxes.push(await scene.subscribe({ offset }));
    }
    await publisher.publish([11]);
    assert.deepEqual(await Promise.all(inboxes.map((inbox) => inbox.take(1))), [[7], [10], [11]]);
  },

  async 'a single active consumer reads a super stream, and the next one takes over'(scene) {
    const superStream = `${scene.stream}-super`;
    await scene.client.createSuperStream({ streamName: superStream }, ['0', '1']);
    scene.endings.unshift(() => scene.client.deleteSuperStream({ streamName: superStream }));
    const publisher = await (await scene.connect()).declareSuperStreamPublisher(
      { superStream, routingStrategy: 'key' }, (content) => String(Number(content) % 2));
    const [first, second] = [new Inbox(), new Inbox()];
    const join = async (inbox) => (await scene.connect()).declareSuperStreamConsumer(
      { superStream, consumerRef: 'group', offset: Offset.first() }, inbox.handle);
    const leaving = await join(first);
    for (const number of range(0, 6)) await publisher.send(bodyOf(number), {});
    assert.deepEqual((await first.take(6)).sort(), range(0, 6));
    await join(second);
    await leaving.close();
    assert.deepEqual((await second.take(6)).sort(), range(0, 6));
  },
};

async function play(check) {
  const scene = new Scene();
  const late = setTimeout(2 * PATIENCE_MS).then(() => assert.fail('waited in vain'));
  await Promise.race([scene.begin().then(() => check(scene)).finally(() => scene.close()), late]);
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
