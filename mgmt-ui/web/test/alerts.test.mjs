// Alert targets and past findings.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { open } from './support/browser.mjs';
import { pageTest } from './support/suite.mjs';

const kPhone = { context: { viewport: { width: 360, height: 740 } } };
const click = (within, name) => within.getByRole('button', { name, exact: true }).click();

async function expectToFit(page, name) {
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}.png`, fullPage: true });
}

pageTest('a target is added, changed without its URL, tested and deleted', kPhone, async (page, broker) => {
  const bodies = [];
  const hook = createServer(async (request, response) => {
    bodies.push(await json(request));
    response.end();
  }).listen(0, '127.0.0.1').unref();
  await once(hook, 'listening');
  const dialog = page.getByRole('dialog');
  await open(page, broker, 'alerts');
  await click(page, 'Add a target');
  await dialog.getByLabel('Name').fill('<b>ops');
  await dialog.getByLabel('Webhook URL').fill(`http://127.0.0.1:${hook.address().port}/s3cret`);
  assert.doesNotMatch(await dialog.textContent(), /s3cret/);
  await expectToFit(page, 'alert-form');
  await click(dialog, 'Save');
  await click(page, 'Change');
  await dialog.getByLabel('Format').selectOption('slack');
  await click(dialog, 'Save');
  await click(page, 'Send a test');
  await click(dialog, 'Send a test');
  await page.getByText('<b>ops has accepted the test alert.').waitFor();
  assert.ok(bodies.some((body) => body.text?.includes('test of the alert target &lt;b&gt;ops')));
  await expectToFit(page, 'alerts');
  await click(page, 'Delete');
  await click(dialog, 'Delete');
  await page.getByText('There is no target').waitFor();
});

pageTest('a finding keeps its start and its end, and leads to the charts of its time', kPhone, async (page, broker) => {
  await broker.api('PUT', '/coney/alarms/memory');
  await open(page, broker, 'past-findings');
  const item = page.getByRole('list', { name: 'Past findings' }).getByRole('listitem').filter({ hasText: /memory/i });
  await item.getByText('still open').waitFor({ timeout: 40_000 });
  await broker.api('DELETE', '/coney/alarms/memory');
  await item.getByText(/^From .* to /).waitFor({ timeout: 60_000 });
  await expectToFit(page, 'past-findings');
  await item.getByRole('link', { name: 'Charts' }).click();
  await page.getByRole('heading', { name: 'Marked events' }).waitFor();
  await item.waitFor();
});
