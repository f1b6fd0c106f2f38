import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Broker } from './support/broker.mjs';
import { logIn, open, openPage } from './support/browser.mjs';
import { row, suite } from './support/suite.mjs';

test('the page of a replicated queue shows who leads, and a member that goes, falls behind and comes back', { timeout: 120_000 }, async (t) => {
  const nodes = await Broker.startCluster();
  t.after(() => Promise.all(nodes.map((node) => node.stop())));
  await nodes[0].api('PUT', '/queues/%2F/orders', { durable: true, arguments: { 'x-queue-type': 'quorum' } });
  const page = await openPage(suite.browser, nodes[1]);
  await logIn(page, nodes[1], 'guest');
  await open(page, nodes[1], 'queues/%2F/orders');
  const shows = (node, name) => row(page, 'Replicas', `rabbit@127.0.0.${node}`).getByRole('cell', { name, exact: true }).waitFor();
  await shows(1, 'leader');
  await shows(3, 'follower');
  await nodes[2].halt();
  await shows(3, 'down');
  const message = { routing_key: 'orders', payload: 'm', payload_encoding: 'string', properties: {} };
  for (let n = 0; n < 3; ++n) await nodes[0].api('POST', '/exchanges/%2F/amq.default/publish', message);
  await shows(3, /^([3-9]|\d\d+)$/);
  await nodes[2].run();
  await shows(3, 'follower');
  await shows(3, '0');
  assert.deepEqual(page.faults, []);
});

test('pages name the node that answers, and a queue of a stopped node has unknown figures', { timeout: 120_000 }, async (t) => {
  const nodes = await Broker.startCluster();
  t.after(() => Promise.all(nodes.map((node) => node.stop())));
  await nodes[2].api('PUT', '/queues/%2F/far', { durable: true });
  await nodes[2].halt();
  const page = await openPage(suite.browser, nodes[1]);
  await logIn(page, nodes[1], 'guest');
  await page.getByText('Answered by rabbit@127.0.0.2').waitFor();
  await open(page, nodes[1], 'logs');
  await page.getByText('of rabbit@127.0.0.2', { exact: true }).waitFor();
  await open(page, nodes[1], 'queues');
  await page.getByRole('row', { name: /far .* down unknown unknown unknown/ }).waitFor();
  await open(page, nodes[1], 'queues/%2F/far');
  await page.getByText('until its node rabbit@127.0.0.3 serves it again').waitFor();
  assert.equal(await page.getByRole('button', { name: 'Purge' }).count(), 0);
  await page.getByRole('button', { name: 'Delete', exact: true }).click();
  await page.getByText('an unknown number of messages').waitFor();
  assert.deepEqual(page.faults, []);
});
