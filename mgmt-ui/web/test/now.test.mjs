import assert from 'node:assert/strict';
import { logIn, open, settled, withoutStream } from './support/browser.mjs';
import { until } from './support/broker.mjs';
import { consume } from './support/consumer.mjs';
import { pageTest, row } from './support/suite.mjs';

const publish = (broker, queue, amount) =>
  Promise.all(Array.from({ length: amount }, () =>
    broker.api('POST', '/exchanges/%2F/amq.default/publish', { routing_key: queue, payload: 'x', payload_encoding: 'string', properties: {} })));

pageTest('the first page after a login says what is wrong, or that nothing is', {}, async (page) => {
  await page.getByRole('heading', { name: 'Now', exact: true }).waitFor();
  await page.getByText('Nothing needs attention').waitFor();
});

const menu = (page) => page.getByRole('navigation', { name: 'Pages' });

pageTest('an application that stops is one row, which the menu counts on every page', {}, async (page, broker) => {
  const client = await consume(broker, []);
  for (const name of ['stopped.a', 'stopped.b']) {
    await broker.api('PUT', `/queues/%2F/${name}`, {});
    for (let n = 0; n < 1000; ++n) client.publish('', name, 'x');
  }
  await page.getByRole('heading', { name: '2 queues have no consumers' }).waitFor();
  const row = page.getByRole('listitem').filter({ hasText: '2 queues have no consumers' });
  await row.getByRole('link', { name: 'stopped.a (/)' }).waitFor();
  for (const place of ['overview', 'users']) {
    await open(page, broker, place);
    await menu(page).getByRole('link', { name: 'Now 1' }).waitFor();
  }
  for (const name of ['stopped.a', 'stopped.b']) await broker.api('DELETE', `/queues/%2F/${name}`);
  await menu(page).getByRole('link', { name: 'Now', exact: true }).waitFor();
  client.end();
});

pageTest('an alarm shows on every page, to every user', {}, async (page, broker) => {
  await broker.api('PUT', '/users/onlooker', { password: 'onlooker', tags: 'management' });
  await page.getByRole('button', { name: 'Log out' }).click();
  await logIn(page, broker, 'onlooker');
  await broker.api('PUT', '/coney/alarms/disk');
  for (const place of ['overview', 'queues', 'now']) {
    await open(page, broker, place);
    await page.getByRole('alert').getByText(/Disk alarm on .*: publishers are blocked/).waitFor();
  }
  await page.getByRole('heading', { name: /Disk alarm on/ }).waitFor();
  await broker.api('DELETE', '/coney/alarms/disk');
  await page.getByRole('alert').getByText('publishers are blocked').waitFor({ state: 'detached' });
  await broker.api('DELETE', '/users/onlooker');
});

pageTest('messages that fit no queue are found, with exchange, key and sender', {}, async (page, broker) => {
  const client = await consume(broker, [], { name: 'shop <i>frontend</i>' });
  client.publish('amq.direct', 'order.payed', 'x');
  client.publish('', 'nosuch', 'x');
  const found = (text) => page.getByRole('listitem').filter({ hasText: text });
  await found('Messages to amq.direct (/) are unroutable').getByText(/^Routing key order\.payed from shop <i>frontend<\/i> \(guest\): 1 dropped, most recently at \d\d:/).waitFor();
  await found('Messages to the default exchange (/) are unroutable').getByText(/^Routing key nosuch from /).waitFor();
  client.end();
});

pageTest('figures and charts move under load, and a queue that nobody reads is found', {}, async (page, broker) => {
  await broker.api('PUT', '/queues/%2F/unread', { durable: true });
  await page.getByLabel('Refresh').selectOption('1');
  await open(page, broker, 'queues/%2F/unread?range=60');
  await page.getByRole('heading', { name: 'unread' }).waitFor();
  const now = page.getByRole('group', { name: 'Now' });
  await until('a rate above zero', async () => {
    await publish(broker, 'unread', 25);
    return /In\n[1-9][\d.,]*\/s/.test(await now.innerText());
  });
  const chart = page.getByRole('region', { name: 'Messages', exact: true }).locator('canvas');
  const picture = async () => (await chart.screenshot()).toString('base64');
  const before = await picture();
  await until('another picture', async () => {
    await publish(broker, 'unread', 25);
    return (await picture()) !== before;
  });
  await open(page, broker, 'now');
  const finding = page.getByRole('listitem').filter({ hasText: 'unread (/) has no consumers' });
  await until('the finding', async () => {
    await publish(broker, 'unread', 50);
    return finding.isVisible();
  });
  assert.match(await finding.innerText(), /The queue has no consumers[^]*Start a consumer/);
  await broker.api('DELETE', '/queues/%2F/unread');
  await finding.waitFor({ state: 'detached' });
});

pageTest('a change by another shows without a refresh', {}, async (page, broker) => {
  await page.getByLabel('Refresh').selectOption('0');
  await open(page, broker, 'queues');
  await settled(page);
  await broker.api('PUT', '/queues/%2F/appearing', { durable: true });
  await page.getByRole('link', { name: 'appearing' }).waitFor();
  await broker.api('DELETE', '/queues/%2F/appearing');
  await page.getByRole('link', { name: 'appearing' }).waitFor({ state: 'detached' });
});

const json = (body) => ({ contentType: 'application/json', body: JSON.stringify(body) });

pageTest('publishers that are blocked are found, consumers are not', {}, async (page, broker) => {
  await withoutStream(page);
  const connection = (name, state) => ({ name, state, vhost: '/', user: 'guest', user_provided_name: name });
  const items = [connection('shop', 'blocked'), connection('worker', 'blocking'), connection('other', 'running')];
  await page.route('**/api/connections?*', (route) => route.fulfill(json({ items, page: 1, page_count: 1, page_size: 100, filtered_count: 3, total_count: 3 })));
  await page.route('**/api/coney/alarms', (route) => route.fulfill(json([{ name: 'memory', node: 'n', used: 9 << 20, limit: 8 << 20 }])));
  await open(page, broker, 'now');
  const finding = page.getByRole('listitem').filter({ hasText: 'Memory alarm on n' });
  await finding.getByText('Memory use is 9.0 MiB; the limit is 8.0 MiB. 1 publisher is blocked: shop.').waitFor();
});

pageTest('a consumer that is about to be cut off is found before it happens', {}, async (page, broker) => {
  await withoutStream(page);
  const queue = { name: 'slow', vhost: '/', type: 'classic', arguments: {}, consumers: 1, messages: 3, messages_ready: 2, messages_unacknowledged: 1, oldest_ready_age_ms: 3_600_000 };
  const one = { items: [queue], page: 1, page_count: 1, page_size: 100, filtered_count: 1, total_count: 1 };
  await page.route('**/api/queues?*', (route) => route.fulfill(json(one)));
  await page.route('**/api/coney/queues/%2F/slow/unacked?*', (route) =>
    route.fulfill(json({ messages: [{ queue: 'slow', vhost: '/', cursor: '0-1', position: 1, delivery_tag: 1, consumer_tag: 'worker', channel: 'c', connection: 'c', user: 'app', age: 1700, timeout: 1_800_000, in_transaction: false }], more: false })));
  await open(page, broker, 'now');
  const urgent = page.getByRole('listitem').filter({ hasText: 'A consumer of slow (/) is about to time out' });
  await urgent.getByText('The consumer worker (app) has held the message at position 1 for 28m 20s; its channel will be closed at the 30m consumer timeout. 2 messages are ready; the oldest message has waited 1h.').waitFor();
});

pageTest('dead letters are found while they arrive, with where from and why', {}, async (page, broker) => {
  await broker.api('PUT', '/queues/%2F/dead', {});
  await broker.api('PUT', '/queues/%2F/dying', { arguments: { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead', 'x-max-length': 2 } });
  await open(page, broker, 'now');
  const finding = page.getByRole('listitem').filter({ hasText: 'dying (/) is dead-lettering messages' });
  await until('the finding', async () => {
    await publish(broker, 'dying', 20);
    await broker.api('POST', '/queues/%2F/dying/get', { count: 1, ackmode: 'reject_requeue_false', encoding: 'auto' });
    return (await finding.isVisible()) && /rejected/.test(await finding.innerText());
  });
  const said = await finding.innerText();
  assert.match(said, /dead-lettered to the queue dead at [\d.,]+\/s: [\d.,]+\/s maxlen, [\d.]+\/s rejected\. The total since startup is [\d,]+\./);
  assert.match(said, /The queue is full/);
  await finding.getByRole('link').click();
  const rates = page.getByRole('region', { name: 'Dead letters', exact: true });
  await rates.getByText('maxlen').waitFor();
  await rates.getByText('rejected').waitFor();
  await open(page, broker, 'now');
  await broker.api('DELETE', '/queues/%2F/dying');
  await finding.waitFor({ state: 'detached' });
  await broker.api('DELETE', '/queues/%2F/dead');
});

pageTest('a timeout that is changed while the broker runs counts at once', {}, async (page, broker) => {
  const shown = await broker.api('GET', '/coney/settings');
  await broker.api('PUT', '/coney/settings', { consumer_timeout: 120_000 });
  await broker.api('PUT', '/queues/%2F/held', {});
  await broker.api('PUT', '/queues/%2F/held.longer', { durable: true, arguments: { 'x-queue-type': 'quorum', 'x-consumer-timeout': 600_000 } });
  for (const queue of ['held', 'held.longer']) await publish(broker, queue, 1);
  const client = await consume(broker, ['held', 'held.longer']);
  await open(page, broker, 'queues/%2F/held?tab=unacked');
  const timeout = async (queue) => (await broker.api('GET', `/coney/queues/%2F/${queue}/unacked`)).messages[0]?.timeout;
  await until('the deliveries', async () => (await timeout('held')) && (await timeout('held.longer')));
  assert.deepEqual([await timeout('held'), await timeout('held.longer')], [120_000, 600_000]);
  await row(page, 'Unacked messages', '2m').waitFor();
  await broker.api('PUT', '/coney/settings', { consumer_timeout: shown.consumer_timeout });
  await row(page, 'Unacked messages', '30m').waitFor();
  client.end();
  for (const queue of ['held', 'held.longer']) await broker.api('DELETE', `/queues/%2F/${queue}`);
});

// What other tests have published to nowhere would need attention, too.
const withoutUnroutable = (page) => page.route('**/api/coney/unroutable*', (route) => route.fulfill(json({ items: [], filtered_count: 0 })));

// What the server says of its one node, with a disk that had this much free, newest first.
async function withDisk(page, free, increment) {
  await withoutStream(page);
  await withoutUnroutable(page);
  await page.route('**/api/nodes?*', async (route) => {
    const answer = await route.fetch();
    const [node] = await answer.json();
    const isShort = new URL(route.request().url()).searchParams.get('node_stats_age') === '3600';
    const now = Date.now();
    const samples = free.map((sample, at) => ({ sample, timestamp: now - at * increment * 1000 }));
    await route.fulfill(json([{ ...node, disk_free: free[0], disk_free_limit: 50e6, disk_free_details: { rate: 0, samples: isShort ? samples : [] } }]));
  });
}

const kSteady = Array.from({ length: 61 }, (_, at) => 100e9 + at * 30e6 + (at % 3) * 1e6);

pageTest('days that the disk has left come from its trend', {}, async (page, broker) => {
  await withDisk(page, kSteady, 60);
  await open(page, broker, 'now');
  const finding = page.getByRole('listitem').filter({ hasText: /The disk of .* will be full in about 2d/ });
  await finding.waitFor();
  assert.match(await finding.innerText(), /Free disk space is 93\.1 GiB and is falling by 40\.\d GiB per day, based on the last 1h/);
});

for (const [name, free] of [
  ['up and down', kSteady.map((sample, at) => sample + (at % 2) * 9e9)],
  ['hardly anything', kSteady.map((_, at) => 100e9 + at * 1e5)],
  ['more and more that is free', [...kSteady].reverse()],
  ['too short a time', kSteady.slice(0, 20)],
]) {
  pageTest(`${name} is no trend of the disk`, {}, async (page, broker) => {
    await withDisk(page, free, 60);
    await open(page, broker, 'now');
    await page.getByText('Nothing needs attention').waitFor();
    await settled(page);
    assert.equal(await page.getByText(/will be full in about/).count(), 0);
  });
}

pageTest('certificates that expire are found, with their port and date', {}, async (page, broker) => {
  const day = 86_400_000;
  const listener = (port, days) => ({ node: 'n', protocol: 'amqp/ssl', ip_address: '::', port, tls: true, certificate_expires_at: Date.now() + days * day + 60_000 });
  await withoutStream(page);
  await withoutUnroutable(page);
  await page.route('**/api/overview?columns=listeners', (route) => route.fulfill(json({ listeners: [listener(1, 20), listener(2, 2), listener(3, -1), listener(4, 40)] })));
  await open(page, broker, 'now');
  const titles = page.getByRole('list', { name: 'What needs attention' }).getByRole('heading');
  await titles.first().waitFor();
  assert.deepEqual(await titles.allInnerTexts(), [
    'The certificate of amqp/ssl on port 3 has expired',
    'The certificate of amqp/ssl on port 2 expires in 2d',
    'The certificate of amqp/ssl on port 1 expires in 20d',
  ]);
});

pageTest('the age of the oldest message has a chart with a past', {}, async (page, broker) => {
  await broker.api('PUT', '/queues/%2F/ageing', {});
  await publish(broker, 'ageing', 1);
  await open(page, broker, 'queues/%2F/ageing?range=60');
  const chart = page.getByRole('region', { name: 'Age of the oldest message', exact: true });
  await until('an age', async () => /age [1-9]\d*s/.test(await chart.innerText()));
  await broker.api('DELETE', '/queues/%2F/ageing/contents');
  await until('no age', async () => /age 0s/.test(await chart.innerText()));
  const { oldest_ready_age_ms_details: details } = await broker.api('GET', '/queues/%2F/ageing?lengths_age=60&lengths_incr=5');
  assert.ok(details.samples.some(({ sample }) => sample > 0), 'the past is kept');
  await broker.api('DELETE', '/queues/%2F/ageing');
});
