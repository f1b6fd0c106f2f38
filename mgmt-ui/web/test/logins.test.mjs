import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Broker, until } from './support/broker.mjs';
import { logIn, open, openBrowser, openPage } from './support/browser.mjs';
import { IdentityProvider } from './support/provider.mjs';

let browser;
before(async () => (browser = await openBrowser()));
after(() => browser?.close());

function providerTest(name, { settings = [], nodes = 1, ...options }, body) {
  test(name, { timeout: 120_000 }, async (context) => {
    const provider = await IdentityProvider.listen();
    context.after(() => provider.stop());
    const all = [...provider.settings, ...settings];
    const brokers = nodes === 1 ? [await Broker.start(all)] : await Broker.startCluster(all);
    context.after(() => Promise.all(brokers.map((broker) => broker.stop())));
    provider.serve(brokers.map((broker) => broker.url), options);
    const page = await openPage(browser, brokers[0], { ignoreHTTPSErrors: true });
    context.after(() => page.context().close());
    page.mayVisit = (url) => [provider, ...brokers].some((each) => url.startsWith(each.url));
    await body(page, brokers, provider);
    assert.deepEqual(page.faults, []);
  });
}

async function signIn(page, address, user) {
  await page.goto(address);
  await page.getByRole('button', { name: 'Sign in with your identity provider' }).click();
  await page.locator('[name=login]').fill(user);
  await page.locator('[name=password]').fill('any');
  await page.getByRole('button', { name: 'Sign-in' }).click();
  await page.getByRole('button', { name: 'Continue' }).click();
}

const me = (page) => page.locator('.me strong');

providerTest('a login at the provider leads to the page that was asked for, and holds at every node', { nodes: 3 }, async (page, brokers) => {
  await page.goto(brokers[0].url);
  await page.getByRole('button', { name: 'Sign in' }).waitFor();
  assert.equal(await page.getByLabel('Password').count(), 0);
  await signIn(page, `${brokers[0].url}/#/queues`, 'ann');
  await page.getByRole('heading', { name: 'Queues' }).waitFor();
  assert.equal(page.url(), `${brokers[0].url}/#/queues`);
  for (const broker of brokers.toReversed()) {
    await page.goto(broker.url);
    assert.equal(await me(page).innerText(), 'ann');
  }
  await page.getByRole('button', { name: 'Log out' }).click();
  await page.getByRole('button', { name: 'Yes, sign me out' }).click();
  await page.getByRole('button', { name: 'Sign in' }).waitFor();
  await page.goto(brokers[1].url);
  await page.getByRole('button', { name: 'Sign in' }).waitFor();
});

providerTest('a session outlives its first token, and the secret stays on the broker',
  { settings: ['management.oauth_client_secret=hush-hush'], secret: 'hush-hush', seconds: 5 }, async (page, [broker], provider) => {
    const sent = [];
    page.on('request', (request) => sent.push(request.url() + request.postData()));
    await signIn(page, `${broker.url}/#/queues`, 'ann');
    await me(page).waitFor();
    const first = sent.find((one) => one.includes('/api/login{')).match(/"password":"([^"]+)"/)[1];
    const isValid = async () => (await fetch(`${broker.url}/api/whoami`, { headers: { authorization: `Bearer ${first}` } })).ok;
    await until('the first token to expire', async () => (await new Promise((later) => setTimeout(later, 300)), !(await isValid())));
    await broker.api('PUT', '/queues/%2F/later', { durable: true });
    await page.getByRole('link', { name: 'later' }).waitFor();
    assert.ok(provider.grants > 1);
    assert.ok(!sent.some((one) => one.includes('hush-hush')));
  });

providerTest('an account without a tag is told what it lacks, and passwords can stay', { settings: ['management.oauth_disable_basic_auth=false'] }, async (page, [broker]) => {
  await signIn(page, broker.url, 'nobody');
  await page.getByRole('alert').getByText('This account needs a scope with a tag').waitFor();
  await logIn(page, broker);
  assert.equal(await me(page).innerText(), 'guest');
});

test('a failing backend is found, and a login is explained', { timeout: 120_000 }, async (context) => {
  const provider = await IdentityProvider.listen(); // It answers 503.
  context.after(() => provider.stop());
  const broker = await Broker.start([...provider.settings, 'management.oauth_enabled=false']);
  context.after(() => broker.stop());
  const page = await openPage(browser, broker);
  context.after(() => page.context().close());
  await logIn(page, broker);
  await page.getByRole('listitem').filter({ hasText: 'The login backend oauth2 is failing' }).getByText(/has answered with status 503/).waitFor();
  await open(page, broker, 'logins');
  await page.getByRole('table', { name: 'Login backends' }).getByText('failed', { exact: true }).waitFor();
  await page.getByLabel('User name').fill('guest');
  await page.getByLabel('Password or token').fill('guest');
  await page.getByLabel('Queue').fill('<b>orders</b>');
  await page.getByRole('button', { name: 'Explain' }).click();
  const decisions = page.getByRole('table', { name: 'Decisions' });
  await decisions.getByRole('row', { name: /oauth2 login denied the password is no JSON Web Token/ }).waitFor();
  await decisions.getByRole('row', { name: "read access to queue '<b>orders</b>' in vhost '/' allowed the read permission is '.*'" }).waitFor();
  assert.deepEqual(page.faults, []);
});
