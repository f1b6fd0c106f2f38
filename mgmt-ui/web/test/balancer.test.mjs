// Three nodes behind a load balancer.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startBalancer } from './support/balancer.mjs';
import { Broker, until } from './support/broker.mjs';
import { logIn, open, openPage } from './support/browser.mjs';
import { inDialog, runInShell, runLine } from './support/command.mjs';
import { suite } from './support/suite.mjs';

const kNames = [1, 2, 3].map((n) => `rabbit@127.0.0.${n}`);

function clusterTest(name, body) {
  test(name, { timeout: 180_000 }, async (t) => {
    const nodes = await Broker.startCluster();
    const balancer = await startBalancer(nodes);
    const page = await openPage(suite.browser, balancer);
    t.after(() => Promise.all([page.context().close(), balancer.stop(), ...nodes.map((node) => node.stop())]));
    await logIn(page, balancer);
    await body(page, balancer, nodes);
    assert.deepEqual(page.faults, []);
  });
}

async function confirm(page, name) {
  await page.getByRole('button', { name, exact: true }).click();
  await page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

clusterTest('a node is drained and revived, and gets its leaders back', async (page, balancer, nodes) => {
  for (const name of ['a', 'b', 'c']) await nodes[0].api('PUT', `/queues/%2F/${name}`, { durable: true, arguments: { 'x-queue-type': 'quorum' } });
  const leads = (count) => until(`${count} leaders`, async () => (await nodes[1].api('GET', `/coney/nodes/${kNames[0]}/departure`)).leaders === count);
  await leads(3);
  await open(page, balancer, `nodes/${kNames[0]}`);
  await confirm(page, 'Drain');
  await page.getByText('It has no more leaders to hand over.').waitFor();
  await leads(0);
  await confirm(page, 'Revive');
  await confirm(page, 'Rebalance');
  await leads(1);
  assert.match(await inDialog(page, 'Rebalance', balancer), /Rebalancing all/);
});

clusterTest('the shown commands drain and revive the named node, whichever node they reach first', async (page, balancer, nodes) => {
  const drained = async () => (await nodes[1].api('GET', '/nodes')).filter((node) => node.being_drained).map((node) => node.name);
  await open(page, balancer, `nodes/${kNames[0]}`);
  for (const order of [nodes, [...nodes].reverse()]) {
    const own = await startBalancer(order);
    await inDialog(page, 'Drain', own).finally(own.stop);
    assert.deepEqual(await drained(), [kNames[0]]);
    await inDialog(page, 'Revive', balancer);
    assert.deepEqual(await drained(), []);
  }
});

clusterTest('the log of a chosen node is live, outlasts that node, and continues when it is back', async (page, balancer, nodes) => {
  const line = (text) => page.getByRole('log').getByText(text).first();
  await open(page, balancer, 'logs');
  for (const [n, node] of nodes.entries()) {
    await page.getByRole('combobox', { name: 'Node' }).selectOption(kNames[n]);
    await page.getByText(`of ${kNames[n]}`, { exact: true }).waitFor();
    await node.api('PUT', `/users/made-at-${n}`, { password: 'p', tags: '' });
    await line(`made-at-${n}`).waitFor();
  }
  assert.match(await runInShell(`coneyctl log_tail -n ${kNames[2]}`, nodes[0]), /made-at-2/);
  await until('a followed line', async () => {
    const writing = setInterval(() => void nodes[2].api('PUT', '/users/followed', { password: 'p', tags: '' }).catch(() => undefined), 300);
    return /followed/.test(await runLine(page.locator('main'), nodes[0], ' -d 2').finally(() => clearInterval(writing)));
  });
  await nodes[2].halt('SIGKILL');
  await page.getByText('The node does not answer.').waitFor();
  assert.ok(await line('made-at-2').isVisible());
  await nodes[2].run();
  await nodes[2].api('PUT', '/users/made-later', { password: 'p', tags: '' });
  await line('made-later').waitFor();
  await page.getByText('live', { exact: true }).waitFor();
});

clusterTest('the configuration is that of the chosen node', async (page, balancer, nodes) => {
  await open(page, balancer, 'configuration?name=nodename');
  for (const name of kNames) {
    await page.getByRole('combobox', { name: 'Node' }).selectOption(name);
    await page.getByRole('cell', { name, exact: true }).waitFor();
    assert.equal((await nodes[0].api('GET', `/config?node=${name}`)).find((row) => row.name === 'nodename').value, name);
  }
  await assert.rejects(nodes[0].api('GET', '/config?node=rabbit@nowhere'), /404/);
});

clusterTest('the sidebar names no dead node', async (page, _, nodes) => {
  const sidebar = () => page.locator('aside').innerText();
  await until('a name', async () => (await sidebar()).includes('Answered by'));
  for (const node of nodes.slice(0, 2)) await node.halt('SIGKILL');
  await until('the last node', async () => String((await sidebar()).match(/rabbit@\S+/g)) === kNames[2]);
  await nodes[2].halt('SIGKILL');
  await page.getByText('No node answers').waitFor();
  assert.doesNotMatch(await sidebar(), /rabbit@/);
});

clusterTest('a dead node is marked on its page and among the replicas of a stream', async (page, balancer, nodes) => {
  await nodes[0].api('PUT', '/queues/%2F/events', { durable: true, arguments: { 'x-queue-type': 'stream' } });
  await open(page, balancer, 'streams/%2F/events');
  await page.getByText('First offset').waitFor();
  assert.doesNotMatch(await page.locator('main').innerText(), /\bready\b/i);
  await nodes[2].halt('SIGKILL');
  await open(page, balancer, `nodes/${kNames[2]}`);
  await page.getByText('This node is stopped or cannot be reached.').waitFor();
  assert.equal(await page.getByRole('button', { name: 'Drain' }).count(), 0);
  const replicas = JSON.parse(await runInShell('coneyctl stream_status events --formatter json', balancer));
  assert.deepEqual(replicas.filter(({ role }) => role === 'down').map(({ node }) => node), [kNames[2]]);
});
