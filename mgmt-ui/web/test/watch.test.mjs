// Watch live. SCREENSHOTS names a folder for screenshots.
import assert from 'node:assert/strict';
import { amqp10Client } from './support/amqp10.mjs';
import { open } from './support/browser.mjs';
import { runLine } from './support/command.mjs';
import { mqttClient } from './support/mqtt.mjs';
import { streamClient } from './support/stream.mjs';
import { pageTest, suite } from './support/suite.mjs';

const kHostile = '<img src=x onerror=alert(1)>{queue}';

async function fitsAllScreens(page, name) {
  for (const width of [360, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    await page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth);
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${width}.png`, fullPage: true });
  }
}

async function start(page) {
  await page.getByRole('button', { name: 'Start watching' }).click();
  await page.getByText('No such message has passed yet').waitFor();
}

pageTest('a watch shows the way of each matching message until it is stopped', {}, async (page, broker) => {
  await broker.api('PUT', '/queues/%2F/failed', { durable: true });
  await broker.api('PUT', '/queues/%2F/payments', { durable: true, arguments: { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'failed' } });
  await broker.api('POST', '/bindings/%2F/e/amq.topic/q/payments', { routing_key: 'pay.*' });
  await open(page, broker, 'watch');
  await page.getByLabel('Body contains').fill('order');
  await start(page);
  for (const [id, key] of [['o-1', 'pay.eu'], ['o-2', 'pay.us'], ['o-3', kHostile]]) {
    await broker.api('POST', '/exchanges/%2F/amq.topic/publish', { routing_key: key, payload: `order ${key}`, payload_encoding: 'string', properties: { message_id: id } });
  }
  for (const ackmode of ['ack_requeue_false', 'reject_requeue_false']) await broker.api('POST', '/queues/%2F/payments/get', { count: 1, ackmode, encoding: 'auto' });
  await page.getByText('dead-lettered', { exact: true }).waitFor();
  assert.deepEqual(await page.locator('.way .badge').allInnerTexts(), ['published', 'delivered', 'acknowledged', 'published', 'delivered', 'rejected', 'dead-lettered', 'unroutable']);
  await page.getByText(`with the key '${kHostile}'`).waitFor();
  await fitsAllScreens(page, 'watch');
  await page.getByLabel('Only messages with trouble').check();
  await page.getByRole('heading', { name: 'o-1' }).waitFor({ state: 'detached' });
  await page.getByRole('button', { name: 'Stop watching' }).click();
  await runLine(page.getByRole('dialog'), broker);
  await page.getByText('stopped', { exact: true }).waitFor();
  assert.match(await runLine(page, broker), /\to-2\tDead-lettered from 'payments'/);
  await page.getByRole('link', { name: 'New watch' }).click();
  await page.getByRole('link', { name: 'Body contains: order' }).waitFor();
  assert.equal(await page.getByLabel('Body contains').inputValue(), 'order');
  await fitsAllScreens(page, 'watches');
});

pageTest('clients of other protocols are named', {}, async (page, broker) => {
  await broker.api('PUT', '/queues/%2F/log', { durable: true, arguments: { 'x-queue-type': 'stream' } });
  await broker.api('PUT', '/queues/%2F/readings', { durable: true });
  await broker.api('POST', '/bindings/%2F/e/amq.topic/q/readings', { routing_key: 'heat' });
  await open(page, broker, 'watch');
  await start(page);
  const [sensor, logger, gauge] = [await mqttClient(suite.mqttPort, 'sensor'), await streamClient(suite.streamPort, 'logger'), await amqp10Client(broker.amqpPort, 'gauge')];
  await sensor.subscribe('heat');
  await sensor.publish('heat', '21');
  gauge.receiver('in', '/queues/readings')(1);
  await (await logger.publisher('log'))(1);
  await logger.subscribe('log');
  for (const text of ['by guest (sensor, MQTT', 'to guest (sensor, MQTT', 'to guest (gauge, AMQP 1-0', 'by guest (logger, stream', "from 'log' to guest (logger, stream"]) await page.getByText(text).waitFor();
  assert.equal(await page.locator('.way').count(), 2);
  for (const client of [sensor, logger, gauge]) await client.end();
});
