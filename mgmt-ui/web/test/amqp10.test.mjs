// The sessions and links of AMQP 1.0, and what holds them up.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { amqp10Client } from './support/amqp10.mjs';
import { Broker, until } from './support/broker.mjs';
import { open } from './support/browser.mjs';
import { pageTest, row } from './support/suite.mjs';

const kHostile = '<img src=x onerror=alert(1)>';

async function openConnection(page, broker, container) {
  const found = await until('the connection', async () => (await broker.api('GET', '/connections')).find((one) => one.container_id === container));
  await open(page, broker, `connections/${encodeURIComponent(found.name)}`);
}

pageTest('a connection shows its links as text, and says which have no credit', {}, async (page, broker) => {
  await broker.api('PUT', '/queues/%2F/orders', { durable: true });
  await broker.api('PUT', '/queues/%2F/log', { durable: true, arguments: { 'x-queue-type': 'stream' } });
  await broker.api('POST', '/exchanges/%2F/amq.default/publish', { routing_key: 'orders', payload: 'x', payload_encoding: 'string', properties: {} });
  const client = await amqp10Client(broker.amqpPort, kHostile);
  client.sender('shop', '/queues/orders');
  const grant = client.receiver(kHostile, '/queues/orders');
  client.receiver('audit', '/queues/log', `note = '${kHostile}'`)(7);
  await openConnection(page, broker, kHostile);
  await page.getByRole('region', { name: 'Details' }).getByText(kHostile).waitFor();
  await row(page, 'Publishing links of Session 0', 'shop').getByRole('cell', { name: '170', exact: true }).waitFor();
  await row(page, 'Consuming links of Session 0', 'audit').getByText(`note = '${kHostile}'`).waitFor();
  await page.getByText('1 consuming link has no credit.').waitFor();

  await row(page, 'Consuming links of Session 0', kHostile).getByRole('link', { name: 'orders' }).click();
  await page.getByRole('tab', { name: 'Consumers' }).click();
  await page.getByText('The consumers grant no link credit').waitFor();
  await row(page, 'Consumers', kHostile).getByText('no credit').waitFor();
  assert.doesNotMatch(await page.locator('#main').innerText(), /prefetch/i);
  grant(5);
  await row(page, 'Consumers', kHostile).getByText('credit 4').waitFor();

  await row(page, 'Consumers', kHostile).getByRole('link').first().click();
  await page.getByRole('table', { name: 'Unacked messages' }).waitFor();
  await page.getByRole('region', { name: 'Session 0', exact: true }).waitFor();
  assert.doesNotMatch(await page.locator('#main').innerText(), /prefetch/i);
  client.end();
});

pageTest("a closed window is named as the reason, despite the link's credit", {}, async (page, broker) => {
  await broker.api('PUT', '/queues/%2F/jobs', { durable: true });
  const client = await amqp10Client(broker.amqpPort, 'stuck', { window: 0 });
  client.receiver('worker', '/queues/jobs')(3);
  await openConnection(page, broker, 'stuck');
  await page.getByText("The client's session window is closed").waitFor();
  await row(page, 'Consuming links of Session 0', 'worker').getByText('window closed').waitFor();
  client.end();
});

test("every node shows a session's links, and counts their deliveries", { timeout: 120_000 }, async (t) => {
  const nodes = await Broker.startCluster();
  t.after(() => Promise.all(nodes.map((node) => node.stop())));
  await nodes[1].api('PUT', '/queues/%2F/far', { durable: true });
  await nodes[1].api('POST', '/exchanges/%2F/amq.default/publish', { routing_key: 'far', payload: 'x', payload_encoding: 'string', properties: {} });
  const client = await amqp10Client(nodes[0].amqpPort, 'near');
  client.receiver('worker', '/queues/far')(3);
  await until('the delivery', async () => (await nodes[2].api('GET', '/queues/%2F/far')).message_stats?.deliver === 1);
  const [consumer] = await nodes[2].api('GET', '/consumers');
  assert.equal(consumer.channel_details.container_id, 'near');
  const sessions = `/connections/${encodeURIComponent(consumer.channel_details.connection_name)}/sessions`;
  for (const node of nodes) await until('the used credit', async () => (await node.api('GET', sessions))[0].outgoing_links[0].credit === 2);
  client.end();
});
