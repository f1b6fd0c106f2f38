// History, the audit log, dead letters, Now and Move in on three nodes, of which one then stops. With
// SCREENSHOTS=FOLDER, the tests also take the manual's pictures.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Broker, until } from './support/broker.mjs';
import { logIn, open, openPage, settled } from './support/browser.mjs';
import { writePast } from './support/history.mjs';
import { source } from './support/source.mjs';
import { row, suite } from './support/suite.mjs';

const { pointsOf } = await source('/src/pages/history_series.ts');
const kQuorum = { 'x-queue-type': 'quorum' };

const declare = (node, name, more = kQuorum) => node.api('PUT', `/queues/%2F/${encodeURIComponent(name)}`, { durable: true, arguments: more });
const button = (within, name) => within.getByRole('button', { name, exact: true });

async function publish(node, queue, amount) {
  for (let n = 0; n < amount; ++n) {
    await node.api('POST', '/exchanges/%2F/amq.default/publish', { routing_key: queue, payload: `order <b>${n}</b>`, payload_encoding: 'string', properties: { delivery_mode: 2 } });
  }
}

async function submit(page, name) {
  await button(page.getByRole('dialog'), name).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

async function picture(page, name) {
  if (!process.env.SCREENSHOTS) return;
  await page.mouse.move(0, 0);
  await settled(page);
  await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}.png`, fullPage: true });
}

// The browser uses the second node, and the first is the one to stop.
function clusterTest(name, body) {
  test(name, { timeout: 180_000 }, async (t) => {
    const nodes = await Broker.startCluster();
    t.after(() => Promise.all(nodes.map((node) => node.stop())));
    await until('three nodes', async () => (await nodes[0].api('GET', '/nodes')).filter((node) => node.running).length === 3);
    const page = await openPage(suite.browser, nodes[1]);
    t.after(() => page.context().close());
    await body(page, ...nodes).catch(async (failure) => {
      t.diagnostic(`The page says: ${await page.locator('body').innerText()}`);
      throw failure;
    });
    assert.deepEqual(page.faults, []);
  });
}

test('time without data breaks the line of a chart', () => {
  const history = { to: 900_000, columns: ['from', 'to', 'ready'], points: [[0, 5, 7], [5, 10, 8], [20, 25, 9]] };
  assert.deepEqual(pointsOf(history, 'ready'), [[0, 7], [5, 7], [10, 8], [11, null], [20, 9], [25, 9], [900_000, null]]);
});

clusterTest('the history of a queue and of a stopped node has marks, and can be zoomed', async (page, first, second) => {
  const from = Date.now();
  const grow = async (amount) => {
    await publish(first, 'orders', amount);
    const length = await first.ready('orders');
    await until('a sample', async () => (await second.api('GET', '/coney/history/queues/%2F/orders')).points.at(-1)?.[2] === length);
  };
  await declare(first, 'orders', {});
  for (const amount of [20, 60, 40]) await grow(amount);
  await first.api('PUT', '/policies/%2F/limit', { pattern: '^orders$', definition: { 'max-length': 5000 } });
  await logIn(page, second, 'guest', 'guest', '#/history');
  await row(page, 'Events', 'The policy limit was created').waitFor();
  await first.halt();
  await page.getByRole('region', { name: /^Unavailable queues/ }).getByText('queues 1').waitFor();
  await page.getByLabel('History of').selectOption('Node rabbit@127.0.0.1');
  await page.getByRole('region', { name: 'Memory' }).getByText(/MiB/).waitFor();
  await first.run();
  for (const amount of [30, 50]) await grow(amount);
  await open(page, second, `queues/%2F/orders?tab=history&from=${from}`);
  await row(page, 'Events', 'rabbit@127.0.0.1 stopped').waitFor();
  const chart = page.getByRole('region', { name: 'Messages', exact: true });
  await chart.getByText('ready 200').waitFor();
  await page.getByRole('region', { name: 'Age of the oldest message' }).getByText('age –').waitFor();
  await picture(page, 'history');
  const area = chart.locator('.u-over');
  await area.dragTo(area, { sourcePosition: { x: 40, y: 50 }, targetPosition: { x: 140, y: 50 } });
  await page.waitForURL(/&to=/);
  await chart.getByText('ready 200').waitFor({ state: 'detached' });
  await page.getByLabel('Period').selectOption('last 30 days');
  await page.mouse.move(0, 0);
  await chart.getByText('ready 200').waitFor();
});

clusterTest('the audit log is searched, exported and shown with an object', async (page, first, second) => {
  const name = '=1+<i>1</i>';
  for (const queue of [name, 'orders']) await declare(first, queue);
  await publish(first, 'orders', 12);
  await first.api('DELETE', '/queues/%2F/orders');
  for (const length of [5000, 50]) await first.api('PUT', '/policies/%2F/limit', { pattern: '^mails', definition: { 'max-length': length } });
  await assert.rejects(first.api('GET', '/whoami', undefined, 'deploy:wrong'));
  await logIn(page, second, 'guest', 'guest', '#/audit');
  await page.getByText('definition.max-length: 5000 → 50').waitFor();
  await row(page, 'Audit entries', 'login failed').waitFor();
  await picture(page, 'audit');
  await first.halt();
  await page.getByLabel('Text').fill('<i>');
  await button(page, 'Search').click();
  await row(page, 'Audit entries', 'login failed').waitFor({ state: 'detached' });
  await page.getByRole('link', { name }).first().waitFor();
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Export as CSV').click()]);
  const csv = readFileSync(await download.path(), 'utf8');
  assert.ok(csv.startsWith('\ufefftime,') && csv.includes(`,"'${name}",`) && !csv.includes('orders'), csv);
  await open(page, second, 'queues/%2F/orders');
  await page.getByText('who has changed this').click();
  await row(page, 'Audit entries', 'queue deleted').getByText('12 messages').waitFor();
});

clusterTest('dead letters are grouped, sampled and sent back', async (page, first, second, third) => {
  await declare(first, 'dead');
  for (const [name, count] of [['orders', 120], ['mails', 8], ['legacy', 3]]) {
    await declare(first, name, { ...kQuorum, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' });
    await publish(first, name, count);
    await first.api('POST', `/queues/%2F/${name}/get`, { count, ackmode: 'reject_requeue_false', encoding: 'auto' });
  }
  await until('the dead letters', async () => (await second.ready('dead')) === 131);
  await first.api('DELETE', '/queues/%2F/legacy');
  await logIn(page, second, 'guest', 'guest', '#/queues/%2F/dead?tab=dead');
  await button(row(page, 'Groups of dead letters', 'no: the queue no longer exists').first(), 'Samples').click();
  await page.getByText('order <b>2</b>').waitFor();
  await submit(page, 'Close');
  await button(page, 'Send back all').click();
  await page.getByLabel('Dry run').check();
  await submit(page, 'Start');
  await row(page, 'Replays', 'Would send back 128 messages').getByText('3 from legacy').waitFor();
  await first.halt();
  for (const box of await page.getByLabel(/^Select orders/).all()) await box.check();
  await button(page, 'Send back 120 messages').click();
  await page.getByLabel('Messages per second').fill('2');
  await submit(page, 'Start');
  await page.getByText(/([3-9]|\d\d) of 120/).waitFor();
  await picture(page, 'dead-letters');
  // The count after the replay finds the queue without a leader.
  await page.route(/\/dead-letters\?/, (route) => route.fulfill({ status: 503, json: { error: 'unavailable', reason: 'There is no leader.' } }), { times: 1 });
  await button(page, 'Stop replay').click();
  await submit(page, 'Stop replay');
  await row(page, 'Replays', 'cancelled').waitFor();
  await button(page, /^Send back (?!120)\d+ messages/).click();
  await submit(page, 'Start');
  await until('the orders', async () => (await row(page, 'Groups of dead letters', 'orders').count()) === 0);
  assert.deepEqual([await second.ready('orders'), await second.ready('dead')], [120, 11]);
  await button(page, 'Send back all').click();
  await page.getByLabel('Messages per second').fill('7');
  await third.halt();
  await page.getByText('The messages of this queue are unavailable').waitFor();
  assert.equal(await page.getByLabel('Messages per second').inputValue(), '7');
});

clusterTest('Now knows on first opening that a queue has been growing, and mutes a finding', async (page, first, second) => {
  await declare(first, 'invoices');
  await declare(first, 'reports', {});
  await publish(first, 'invoices', 300);
  // A node creates its history file on first use.
  await until('a sample', async () => (await second.api('GET', '/coney/history/queues/%2F/invoices')).points.length > 0);
await second.halt();
  writePast(second, 'invoices', Array.from({ length: 12 }, (_, minute) => 25 * (minute + 1)));
  await second.run();
  await until('the statistics', async () => (await second.api('GET', '/queues/%2F/invoices')).messages_ready === 300);
  await until('the finding', async () => (await second.api('GET', '/coney/findings')).findings.some((one) => one.name === 'invoices'));
  await logIn(page, second);
  const finding = (text) => page.getByRole('listitem').filter({ hasText: text });
  await finding('invoices (/) has no consumers').getByText(/has grown by \d+ in the last 10m/).waitFor();
  await first.halt('SIGKILL');
  await finding('1 queue lacks a replica').waitFor();
  await button(finding('Queue reports (/) is down'), 'Mute').click();
  await page.getByLabel('Reason').fill('planned maintenance');
  await submit(page, 'Mute');
  await finding('Queue reports (/) is down').waitFor({ state: 'detached' });
  await picture(page, 'now');
  await button(row(page, 'Muted findings', 'planned maintenance'), 'Unmute').click();
  await submit(page, 'Unmute');
  await finding('Queue reports (/) is down').waitFor();
});

clusterTest('many queues move in at once, and the page shows what is left', async (page, first, second) => {
  const old = suite.broker;
  for (const name of ['shop.orders', 'shop.mails', 'reports']) {
    for (const node of [old, first]) await declare(node, name);
    await publish(old, name, 40);
  }
  await old.api('POST', '/coney/queues/%2F/shop.mails/pause');
  await logIn(page, second, 'guest', 'guest', '#/moving');
  await page.getByLabel('Address of RabbitMQ').fill(`amqp://guest:guest@127.0.0.1:${old.amqpPort}`);
  await button(page, 'Move many queues').click();
  await page.getByRole('dialog').getByLabel('Pattern').fill('^shop');
  await submit(page, 'Start 2 shovels');
  await page.getByText('Left at RabbitMQ: 40 messages in the 2 queues').waitFor();
  await first.halt();
  await old.api('POST', '/coney/queues/%2F/shop.mails/resume');
  await page.getByText('Left at RabbitMQ: 0 messages in the 2 queues').waitFor();
  assert.deepEqual([await second.ready('shop.mails'), await second.ready('reports')], [40, 0]);
});

clusterTest('a whole broker moves in after a dry run, and the page says when it can be switched off', async (page, first, second) => {
  const old = suite.broker;
  await declare(old, 'invoices');
  await publish(old, 'invoices', 30);
  await old.api('PUT', '/users/guest', { password_hash: (await first.api('GET', '/users/guest')).password_hash, tags: 'administrator' });
  await logIn(page, second, 'guest', 'guest', '#/moving');
  await button(page, 'Move everything').click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Management address').fill(old.url);
  for (const label of ['Administrator', 'Password']) await dialog.getByLabel(label).fill('guest');
  await button(dialog, 'Dry run').click();
  await dialog.getByText('time to live').waitFor();
  await submit(page, 'Start the move');
  await page.getByText('Everything has arrived').waitFor();
  await picture(page, 'move-in');
  await button(page, 'Finish the move').click();
  await submit(page, 'Finish the move');
  await button(page, 'Move everything').waitFor();
  assert.deepEqual([await old.ready('invoices'), await first.ready('invoices')], [0, 30]);
});
