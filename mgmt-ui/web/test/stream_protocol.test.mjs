// The clients of the stream protocol, their lag and their offsets, and the findings about retention.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Broker, freePort, until } from './support/broker.mjs';
import { open, settled } from './support/browser.mjs';
import { runLine } from './support/command.mjs';
import { streamClient } from './support/stream.mjs';
import { pageTest, row, suite } from './support/suite.mjs';

const kHostile = "<img src=x onerror=alert(1)> it's/$(x)";
const kPhone = { context: { viewport: { width: 360, height: 740 } } };
const kGroup = { name: 'workers', 'single-active-consumer': 'true' };
const kSmall = { 'x-max-length-bytes': 1_000_000, 'x-stream-max-segment-size-bytes': 50_000 };

const declare = (broker, name, more = {}) => broker.api('PUT', `/queues/%2F/${name}`, { durable: true, arguments: { 'x-queue-type': 'stream', ...more } });
const cell = (within, text) => within.getByRole('cell', { name: text, exact: true }).first().waitFor();
const titles = async (broker) => (await broker.api('GET', '/coney/findings')).findings.filter((one) => one.kind.startsWith('retention')).map((one) => one.title);

async function publishKilobytes(publish, amount) {
  for (let sent = 0; sent < amount; sent += 20) await publish(20, 1000);
}

pageTest('a stream shows its publishers, subscriptions, groups and offsets, and a connection its own', {}, async (page, broker) => {
  await declare(broker, 'orders');
  const [shop, spare] = await Promise.all(['shop', 'spare'].map((name) => streamClient(suite.streamPort, name)));
  await (await shop.publisher('orders', kHostile))(40);
  await shop.subscribe('orders', { name: 'stuck' }, 0);
  await shop.subscribe('orders', kGroup);
  await spare.subscribe('orders', kGroup);
  await shop.storeOffset('orders', kHostile, 9);

  await open(page, broker, 'streams/%2F/orders?tab=publishers');
  await cell(row(page, 'Publishers', kHostile), 'shop');
  await cell(row(page, 'Publishing ids', kHostile), '40');
  await page.getByRole('tab', { name: 'Consumers' }).click();
  await cell(row(page, 'Subscriptions', 'stuck'), '40');
  await row(page, 'Subscriptions', 'stuck').getByRole('cell', { name: /^[1-9]\d*s$/ }).waitFor();
  await cell(row(page, 'Subscriptions', 'spare'), 'standby');
  await cell(row(page, 'Stored offsets', kHostile), '30');
  const active = row(page, 'Consumer groups', 'workers').getByRole('cell').nth(1);
  await active.getByRole('link', { name: 'shop' }).click();

  await cell(row(page, 'Publishers', kHostile), 'orders');
  await cell(row(page, 'Subscriptions', 'stuck'), 'no credit');
  assert.doesNotMatch(await page.locator('#main').innerText(), /channel/i);
  await page.goBack();
  shop.end();
  await active.getByRole('link', { name: 'spare' }).waitFor();
  spare.end();
});

pageTest('an offset is reset by the button and by the line that is shown', {}, async (page, broker) => {
  await declare(broker, 'ledger');
  const client = await streamClient(suite.streamPort, 'books');
  await (await client.publisher('ledger'))(40);
  await client.storeOffset('ledger', kHostile, 9);
  const stored = async () => (await broker.api('GET', '/stream/%2F/ledger/tracking')).offsets[kHostile];
  await open(page, broker, 'streams/%2F/ledger?tab=consumers');
  const dialog = page.getByRole('dialog');
  const fills = {
    last: [38, () => dialog.getByText('resume at offset 39, and skip 29 messages').waitFor()],
    offset: [17, () => dialog.getByLabel('Offset', { exact: true }).fill('17')],
    time: [39, () => dialog.getByLabel('Time', { exact: true }).fill('2100-01-01T00:00')],
    forget: [undefined, () => undefined],
  };
  for (const [target, [expected, fill]] of Object.entries(fills)) {
    await client.storeOffset('ledger', kHostile, 9);
    await page.getByRole('button', { name: 'Reset' }).click();
    await dialog.getByLabel('Reset to').selectOption(target);
    await fill();
    await runLine(dialog, broker);
    assert.equal(await stored(), expected, target);
    await client.storeOffset('ledger', kHostile, 9);
    assert.equal(await dialog.getByRole('alert').count(), 0);
    await dialog.locator('button[type=submit]').click();
    await dialog.waitFor({ state: 'detached' });
    assert.equal(await stored(), expected, target);
  }

  await client.storeOffset('ledger', kHostile, 9);
  await page.getByRole('button', { name: 'Reset' }).click();
  await dialog.getByText('No stored offset makes a consumer resume at offset 0.').waitFor();
  await dialog.getByRole('button', { name: 'Reset' }).click();
  await dialog.getByText('Forget the offset instead (forget_stream_offset)').waitFor();
  await dialog.getByLabel('Reset to').selectOption('offset');
  await dialog.getByLabel('Offset', { exact: true }).fill('40');
  await dialog.getByText('This offset is beyond the end of the stream.').waitFor();
  await dialog.getByRole('button', { name: 'Reset' }).click();
  await dialog.getByText('whose next message gets the offset 40').waitFor();
  assert.equal(await stored(), 9);
  await dialog.getByLabel('Offset', { exact: true }).fill('-3');
  await dialog.getByRole('button', { name: 'Reset' }).click();
  await dialog.getByText('The offset must be a whole number').waitFor();
  await client.subscribe('ledger', { name: kHostile });
  await dialog.getByText('A consumer with this name is running.').waitFor();
  client.end();
});

pageTest('the list groups partitions and shows the largest lag, also on a phone', kPhone, async (page, broker) => {
  const client = await streamClient(suite.streamPort, 'a.connection.with.a.rather.long.name.that.has.to.break');
  await client.createSuperStream('sales', ['west', 'apac']);
  await (await client.publisher('apac', 'w'.repeat(100)))(25);
  await client.storeOffset('apac', 'r'.repeat(100), 4);
  await client.subscribe('apac', { ...kGroup, 'super-stream': 'sales' });
  await open(page, broker, 'streams?name=sales');
  await cell(row(page, 'streams', 'apac'), '20');
  assert.deepEqual(await page.locator('tbody td:first-child a').allInnerTexts(), ['sales', 'west', 'apac']);
  for (const place of ['streams?name=sales', 'streams/%2F/apac?tab=publishers', 'streams/%2F/apac?tab=consumers']) {
    await open(page, broker, place);
    await page.getByRole('table').first().waitFor();
    await settled(page);
    assert.equal(await page.evaluate(() => [document.documentElement, ...document.querySelectorAll('.table-scroll')].every((one) => one.scrollWidth <= one.clientWidth)), true, place);
  }
  client.end();
});

pageTest('Now warns of retention, reports the loss, and is quiet once the offset is forgotten', kPhone, async (page, broker) => {
  await declare(broker, 'clicks', kSmall);
  const client = await streamClient(suite.streamPort, 'site');
  const publish = await client.publisher('clicks');
  await client.subscribe('clicks', { name: 'live' });
  await publishKilobytes(publish, 860);
  for (const name of ['live', 'nightly']) await client.storeOffset('clicks', name, 0);
  await page.getByText('The consumer nightly is about to lose messages of clicks (/)').waitFor();
  assert.ok((await page.getByText('The consumer nightly is not running').boundingBox()).width > 250, 'the reason has the width of the phone');
  await publishKilobytes(publish, 400);
  await page.getByRole('link', { name: 'The consumer nightly has lost messages of clicks (/)' }).click();
  await page.getByRole('row', { name: /^nightly [\d,]+ lost/ }).getByRole('button', { name: 'Reset' }).click();
  await page.getByLabel('Reset to').selectOption('forget');
  await page.getByRole('button', { name: 'Forget' }).click();
  await until('no finding', async () => (await titles(broker)).length === 0);
  client.end();
});

test('every node reports a subscription that retention has overtaken', { timeout: 120_000 }, async (t) => {
  const port = await freePort();
  const nodes = await Broker.startCluster([], (host) => [`stream.listeners.tcp.default=${host}:${port}`]);
  t.after(() => Promise.all(nodes.map((node) => node.stop())));
  await declare(nodes[1], 'far', kSmall);
  const client = await until('the protocol', () => streamClient(port, 'near').catch(() => undefined));
  t.after(() => client.end());
  const publish = await client.publisher('far');
  await publish(1);
  await client.subscribe('far', { name: 'stuck' }, 1);
  await client.subscribe('far', { name: 'live' });
  await publishKilobytes(publish, 2400);
  await client.storeOffset('far', 'live', 0);
  await client.storeOffset('far', 'away', 1550);
  const expected = ['The consumer away is about to lose messages of far (/)', 'The consumer stuck has lost messages of far (/)'].join();
  for (const node of nodes) await until('the findings', async () => (await titles(node)).sort().join() === expected);
});
