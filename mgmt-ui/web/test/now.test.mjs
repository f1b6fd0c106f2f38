import assert from 'node:assert/strict';
import { logIn, open, settled } from './support/browser.mjs';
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
  await found('Messages to amq.direct (/) are unroutable').getByText(/^Routing key order\.payed from shop <i>frontend<\/i> \(guest\): 1 dropped, most recently \d+s ago/).waitFor();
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
