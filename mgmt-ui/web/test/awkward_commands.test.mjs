// The shown commands work for a name that looks like an option and is full of shell syntax.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { until } from './support/broker.mjs';
import { open, settled } from './support/browser.mjs';
import { inDialog, runLine } from './support/command.mjs';
import { pageTest } from './support/suite.mjs';

const kName = '--it\'s "$(a)" `b` ü/%2F; #*\\';
const kPath = encodeURIComponent(kName);
const kBoth = `${kPath}/${kPath}`;

const filled = (values) => async (part) => {
  for (const [label, value] of Object.entries(values)) {
    const field = part.getByLabel(label, { exact: true });
    await ((await field.evaluate((element) => element.tagName)) === 'SELECT' ? field.selectOption(value) : field.fill(value));
  }
};

// Each test has a vhost and a queue of that name.
function commandTest(name, body) {
  pageTest(name, {}, async (page, broker) => {
    await broker.api('DELETE', `/vhosts/${kPath}`).catch(() => undefined);
    await broker.api('PUT', `/vhosts/${kPath}`, { description: 'old' });
    await broker.api('PUT', `/queues/${kBoth}`, { durable: true });
    await body({
      page,
      broker,
      visit: (where) => open(page, broker, where).then(() => settled(page)),
      run: (button, values = {}) => inDialog(page, button, broker, filled(values)),
      runIn: (region) => runLine(region ? page.getByRole('region', { name: region, exact: true }).first() : page.locator('main'), broker),
      get: (where) => broker.api('GET', where).catch((error) => assert.match(error.message, /: 404/)),
    });
  });
}

commandTest('a vhost and its limits', async ({ visit, run, get }) => {
  await visit(`vhosts/${kPath}`);
  await run('Change', { Description: '', Tags: '--help' });
  await run('Start the firehose');
  await run('Protect from deletion');
  const vhost = await get(`/vhosts/${kPath}`);
  assert.deepEqual([vhost.description, vhost.tags, vhost.tracing, vhost.protected_from_deletion], ['', ['--help'], true, true]);
  await run('Allow deletion');
  await run('Set a limit', { Maximum: '5' });
  await run('Set a limit', { 'Limit on': 'max-queues', Maximum: '6' });
  await visit('limits');
  await run('Clear');
  assert.deepEqual((await get(`/vhost-limits/${kPath}`))[0].value, { 'max-queues': 6 });
  await visit(`vhosts/${kPath}`);
  await run('Delete');
  assert.equal(await get(`/vhosts/${kPath}`), undefined);
  await visit('vhosts');
  await run('Add a virtual host', { Name: kName });
  assert.ok(await get(`/vhosts/${kPath}`));
});

commandTest('users and their permissions', async ({ page, broker, visit, run, runIn, get }) => {
  const tagsAtLogin = async (name) => (await broker.api('GET', '/whoami', undefined, `${name}:typed`)).tags;
  await visit('users');
  await run('Add a user', { Name: '-plain', Tags: 'monitoring, policymaker' });
  assert.deepEqual(await tagsAtLogin('-plain'), ['monitoring', 'policymaker']);
  await run('Add a user', { Name: '-hashed', 'Logs in with': 'hash', 'Hash (base64)': (await get('/users/-plain')).password_hash, Tags: 'management' });
  assert.deepEqual(await tagsAtLogin('-hashed'), ['management']);
  await run('Add a user', { Name: kName, 'Logs in with': 'none' });
  await visit(`users/${kPath}`);
  await run('Change tags', { Tags: 'management' });
  await run('Change password');
  assert.deepEqual(await tagsAtLogin(kName), ['management']);
  for (const kind of ['permissions', 'topic permissions']) {
    const granted = () => get(`/users/${kPath}/${kind.replace(' ', '-')}`);
    await run(`Set a ${kind.slice(0, -1)}`, { 'Virtual host': kName, Read: '-x$' });
    assert.equal((await granted())[0].read, '-x$');
    await page.getByRole('table', { name: new RegExp(`^${kind}`, 'i') }).waitFor();
    await run('Clear');
    assert.deepEqual(await granted(), []);
  }
  await visit('logins');
  await filled({ 'User name': kName, 'Virtual host': '' })(page);
  assert.ok((await runIn().catch((refusal) => refusal.stdout + refusal.stderr)).includes(kName));
  await visit(`users/${kPath}`);
  await run('Delete');
  assert.equal(await get(`/users/${kPath}`), undefined);
});

commandTest('a policy with its preview, and a parameter', async ({ page, visit, run, runIn, get }) => {
  await visit(`policies?tab=simulator&vhost=${kPath}`);
  await filled({ Name: kName, Pattern: '--it', Priority: '-1', 'Definition: name 1': 'max-length', 'Definition: value 1': '7' })(page);
  assert.match(await runIn('What the policy would change'), /--it's.*max-length/);
  assert.equal(await get(`/policies/${kBoth}`), undefined);
  await runIn();
  assert.equal((await get(`/policies/${kBoth}`)).priority, -1);
  await visit(`policies?vhost=${kPath}`);
  await run('Delete');
  assert.equal(await get(`/policies/${kBoth}`), undefined);
  await visit('parameters?tab=global');
  await run('Set a parameter', { Name: kName, 'Value (JSON)': '-1' });
  assert.equal((await get(`/global-parameters/${kPath}`)).value, -1);
  await page.getByRole('cell', { name: kName }).waitFor();
  await run('Clear');
  assert.equal(await get(`/global-parameters/${kPath}`), undefined);
});

commandTest('routing, a replay of chosen groups, a purge and the history', async ({ page, broker, visit, run, runIn }) => {
  await broker.api('PUT', `/queues/${kPath}/origin`, { durable: true });
  await visit(`queues/${kBoth}?tab=bindings`);
  await run('Bind', { 'From exchange': 'amq.topic', 'Routing key': '--' });
  await visit(`exchanges/${kPath}/amq.topic?tab=bindings`);
  await page.getByRole('textbox', { name: 'Routing key' }).fill('--');
  assert.match(await runIn(), /--it's/);
  for (const reason of ['rejected', 'expired']) {
    const properties = { headers: { 'x-death': [{ queue: 'origin', reason }] } };
    await broker.api('POST', `/exchanges/${kPath}/amq.topic/publish`, { routing_key: '--', payload: '', payload_encoding: 'string', properties });
  }
  await visit(`queues/${kBoth}?tab=dead`);
  await page.getByRole('row', { name: /rejected/ }).getByRole('checkbox').check();
  await run('Send back 1 message');
  assert.equal(await broker.ready('origin', kName), 1);
  await run('Purge');
  assert.equal(await broker.ready(kName, kName), 0);
  for (const where of [`queues/${kBoth}?tab=history`, `history/vhosts/${kPath}?from=${Date.now() - 60_000}`, 'history']) {
    await visit(where);
    await assert.doesNotReject(runIn());
  }
});

commandTest('a deleted queue is in the exported audit log, and comes back with the definitions of its vhost', async ({ page, broker, visit, run, runIn, get }) => {
  const chooseVhost = (name) => page.getByRole('region', { name, exact: true }).getByRole('combobox').selectOption(kName);
  await visit('definitions');
  await chooseVhost('Export');
  await runIn('Export');
  await visit(`queues/${kBoth}`);
  await run('Delete');
  assert.equal(await get(`/queues/${kBoth}`), undefined);
  await visit(`audit?vhost=${kPath}&kind=queue&from=1000`);
  await until('the entry', async () => /deleted/.test(await runIn()));
  await visit('definitions');
  await chooseVhost('Import');
  await page.getByLabel('Definitions file').setInputFiles(join(broker.directory, 'definitions.json'));
  await runIn('Import');
  assert.ok(await get(`/queues/${kBoth}`));
});
