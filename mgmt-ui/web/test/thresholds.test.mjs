// Thresholds and the findings that they raise, on a phone.
import assert from 'node:assert/strict';
import { open, settled } from './support/browser.mjs';
import { runLine } from './support/command.mjs';
import { pageTest, row } from './support/suite.mjs';

const kPhone = { context: { viewport: { width: 360, height: 740 } } };

async function fill(broker, queue) {
  await broker.api('PUT', `/queues/%2F/${queue}`, {});
  await broker.api('POST', '/exchanges/%2F/amq.default/publish', { routing_key: queue, payload: 'x', payload_encoding: 'string', properties: {} });
}

async function expectToFit(page, name) {
  await settled(page);
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}.png`, fullPage: true });
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
}

pageTest('a threshold is set, raises a finding, is edited by its command and is cleared', kPhone, async (page, broker) => {
  const dialog = page.getByRole('dialog');
  for (const queue of ['pay.cards', 'pay.invoices']) await fill(broker, queue);
  await page.getByRole('link', { name: 'Thresholds', exact: true }).click();
  await page.getByRole('button', { name: 'Set a threshold' }).click();
  await dialog.getByLabel('Name', { exact: true }).fill('<b>pay</b>');
  await dialog.getByLabel('Pattern').fill('^pay(');
  await dialog.getByLabel('Maximum length').fill('0');
  await dialog.getByRole('button', { name: 'Set', exact: true }).click();
  await dialog.getByText(/pattern is not a regular expression/).waitFor();
  await expectToFit(page, 'threshold-form');
  await dialog.getByLabel('Pattern').fill('^pay');
  await dialog.getByRole('button', { name: 'Set', exact: true }).click();
  await row(page, 'Thresholds', '<b>pay</b> (/)').waitFor();
  await expectToFit(page, 'thresholds');
  await open(page, broker, 'now');
  await page.getByRole('heading', { name: '2 queues are longer than their thresholds' }).waitFor();
  await expectToFit(page, 'now-thresholds');
  await open(page, broker, 'thresholds');
  await page.getByRole('button', { name: 'Edit' }).click();
  await dialog.getByLabel('Maximum age').fill('90');
  await runLine(dialog, broker);
  await dialog.getByRole('button', { name: 'Cancel' }).click();
  await row(page, 'Thresholds', '^pay: more than 0 messages, a wait over 1m 30s (priority 0)').getByRole('button', { name: 'Clear' }).click();
  await runLine(dialog, broker);
  await page.getByText('There are no thresholds').waitFor();
});

pageTest('waiting dead letters lead to the inbox, and their text runs across the screen', kPhone, async (page, broker) => {
  const queue = 'Shop.Accounting.Consumers.SubmitInternationalPaymentConsumer_error';
  await fill(broker, queue);
  const finding = page.getByRole('listitem').filter({ hasText: 'Failed messages are waiting' });
  assert.equal(await finding.getByRole('link').getAttribute('href'), `#/failed/%2F/${queue}`);
  assert.ok((await finding.getByText('1 dead letter is waiting').boundingBox()).width > 280);
  await expectToFit(page, 'now-dead-letters');
});
