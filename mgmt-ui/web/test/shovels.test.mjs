// Shovels, federation links and the move from another broker.
import assert from 'node:assert/strict';
import { Broker, until } from './support/broker.mjs';
import { open } from './support/browser.mjs';
import { pageTest, row } from './support/suite.mjs';

async function press(page, within, button, submit = button) {
  await within.getByRole('button', { name: button, exact: true }).click();
  await page.getByRole('dialog').getByRole('button', { name: submit, exact: true }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

pageTest('a queue is fetched from another broker, and its shovel restarted and deleted', {}, async (page, broker) => {
  const old = await Broker.start();
  try {
    for (const each of [old, broker]) await each.api('PUT', '/queues/%2F/orders', { durable: true });
    await old.api('POST', '/exchanges/%2F/amq.default/publish', { routing_key: 'orders', payload: '1', payload_encoding: 'string', properties: {} });
    await open(page, broker, 'moving');
    await page.getByLabel('Address of RabbitMQ').fill(`amqp://guest:guest@127.0.0.1:${old.amqpPort}`);
    await press(page, row(page, 'queues', 'orders'), 'Fetch', 'Start');
    await row(page, 'queues', 'from RabbitMQ').waitFor();
    await until('the order', async () => (await broker.ready('orders')) === 1);
    await open(page, broker, 'shovels');
    await press(page, row(page, 'shovels', 'move orders'), 'Restart');
    await press(page, row(page, 'shovels', 'move orders'), 'Delete');
    await page.getByText('There are no shovels.').waitFor();
  } finally {
    await old.stop();
  }
});

pageTest('a shovel to an address of AMQP 1.0 is added and listed', {}, async (page, broker) => {
  await open(page, broker, 'shovels');
  await page.getByRole('button', { name: 'Add a shovel' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Name', { exact: true }).fill('modern');
  await dialog.getByLabel('From queue').fill('in');
  await dialog.getByLabel('To protocol').selectOption('amqp10');
  await dialog.getByLabel('To address').fill('/queues/out');
  await dialog.getByRole('button', { name: 'Start', exact: true }).click();
  await row(page, 'shovels', 'modern').getByText('/queues/out').waitFor();
  await row(page, 'shovels', 'modern').getByText('(AMQP 1.0)').waitFor();
});

pageTest('a federation link says why it stands, without its password', {}, async (page, broker) => {
  await broker.api('PUT', '/parameters/federation-upstream/%2F/far', { value: { uri: `amqp://nobody:hush@127.0.0.1:${broker.amqpPort}` } });
  await broker.api('PUT', '/policies/%2F/far', { pattern: '^amq.topic$', definition: { 'federation-upstream': 'far' } });
  await open(page, broker, 'shovels?tab=federation');
  await page.getByText('ACCESS_REFUSED').waitFor();
  assert.doesNotMatch(await page.content(), /hush/);
  await press(page, page, 'Restart');
});
