// Searching a vhost, and the exact view of a message.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { open } from './support/browser.mjs';
import { runLine } from './support/command.mjs';
import { pageTest } from './support/suite.mjs';

const kId = '1541815603606036481';
const kBody = `{"order":${kId},"2":1.10,"1":[ ],"1":"a, \\"b\\": {\\u00e4}"}`;
const kIndented = `{\n  "order": ${kId},\n  "2": 1.10,\n  "1": [],\n  "1": "a, \\"b\\": {\\u00e4}"\n}`;
const kTrace = 'java.lang.IllegalStateException: <b>declined</b>' + '\n\tat com.example.payments.PaymentListener.onMessage(PaymentListener.java:42)'.repeat(6);

const press = (page, name) => page.getByRole('button', { name, exact: true }).first().click();

async function store(broker, queue, body, properties = {}) {
  await broker.api('PUT', `/queues/%2F/${queue}`, { durable: true });
  await broker.api('POST', '/exchanges/%2F/amq.default/publish', { routing_key: queue, payload: Buffer.from(body).toString('base64'), payload_encoding: 'base64', properties });
}

pageTest('a search stops at its limit, is cancelled, and continues', {}, async (page, broker) => {
  for (const queue of ['a', 'b']) await store(broker, queue, `in ${queue}`, { correlation_id: 'c&7 ?' });
  await open(page, broker, 'search');
  await page.getByLabel('Correlation id').fill('c&7 ?');
  await page.getByLabel('Stop after').selectOption('1');
  await press(page, 'Search');
  await page.getByText('Stopped at the limit. 1 match in 1 message; 1 of 2 queues').waitFor();
  assert.match(await runLine(page, broker), /in a/);
  await page.route('**/coney/search/**', () => {});
  await press(page, 'Continue');
  await Promise.all([page.waitForEvent('requestfailed', (request) => request.url().includes('/search/')), press(page, 'Cancel')]);
  await page.unrouteAll();
  await page.route('**/coney/search/**', (route) => route.fulfill({ status: 503 }), { times: 1 });
  await press(page, 'Continue');
  await page.getByText('Finished.').waitFor();
  assert.deepEqual(await page.locator('.preview').allInnerTexts(), ['in a', 'in b']);
});

pageTest('a search says what it could not read', {}, async (page, broker) => {
  await store(broker, 'broken', gzipSync(kBody).subarray(0, 15));
  await open(page, broker, 'search?text=nowhere');
  await page.getByText('broken has compressed bodies that are damaged').waitFor();
});

pageTest('a compressed message and its stack trace are exact on a phone', { context: { viewport: { width: 360, height: 740 } } }, async (page, broker) => {
  await store(broker, 'packed', gzipSync(kBody), { content_encoding: 'gzip:UTF-8', headers: { 'x-exception-stacktrace': kTrace, attempt: 3 } });
  for (const [place, button] of [[`search?text=${kId}`, 'Open'], [`messages/%2F/packed?m.body=${kId}`, /^\d$/], ['queues/%2F/packed?tab=get', 'Get']]) {
    await open(page, broker, place);
    await press(page, button);
    assert.equal(await page.getByLabel('Body', { exact: true }).textContent(), kIndented);
    const trace = page.locator('.message-headers pre');
    assert.equal(await trace.textContent(), kTrace);
    const { x, width } = await trace.boundingBox();
    assert.ok(width > 240 && x + width <= 360, `${place}: ${x} + ${width}`);
    const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Download')]);
    assert.deepEqual(readFileSync(await download.path()), gzipSync(kBody));
  }
});

pageTest('64-bit numbers that are typed arrive exactly, also through the command', {}, async (page, broker) => {
  await broker.api('PUT', '/queues/%2F/typed', { durable: true });
  await open(page, broker, 'queues/%2F/typed?tab=publish');
  for (const [list, row, name, type, value] of [['Headers', 1, 'id', 'number', kId], ['Headers', 2, 'nested', 'json', `{"ids":[-${kId}]}`], ['Properties', 1, 'timestamp', 'number', kId]]) {
    await page.getByLabel(`${list}: name ${row}`).fill(name);
    await page.getByLabel(`${list}: type ${row}`).selectOption(type);
    await page.getByLabel(`${list}: value ${row}`).fill(value);
  }
  await press(page, 'Publish');
  await page.getByText('The message was routed.').waitFor();
  await runLine(page.getByRole('tabpanel'), broker);
  await open(page, broker, `search?header=id%3D${kId}`);
  await page.getByText('Finished. 2 matches').waitFor();
  await press(page, 'Open');
  await page.locator('.message .facts').getByText(kId).waitFor();
  assert.deepEqual(await page.locator('.message-headers dd').allInnerTexts(), [kId, `{"ids":[-${kId}]}`]);
  assert.match(await runLine(page.getByRole('list', { name: 'Matches' }), broker), new RegExp(`timestamp: ${kId}`));
});
