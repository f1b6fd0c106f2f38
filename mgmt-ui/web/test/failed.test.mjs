// The inbox of failed messages. With SCREENSHOTS=FOLDER, the tests also take pictures.
import assert from 'node:assert/strict';
import { open } from './support/browser.mjs';
import { runLine } from './support/command.mjs';
import { pageTest } from './support/suite.mjs';

const kLongId = '1541815603606036481';
const kException = 'Shop.Payments.Gateway.CardDeclinedException<img src=x>';

const button = (within, name) => within.getByRole('button', { name, exact: true });
const picture = (page, name) => process.env.SCREENSHOTS && page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}.png` });
const take = (broker, queue) => broker.api('POST', `/queues/%2F/${queue}/get`, { count: 9, ackmode: 'ack_requeue_false', encoding: 'auto' });

async function fail(broker, queue, amount) {
  for (const name of [queue, `${queue}_error`]) await broker.api('PUT', `/queues/%2F/${name}`, { durable: true });
  for (let n = 0; n < amount; ++n) {
    const headers = { 'MT-Reason': 'fault', 'MT-Fault-ExceptionType': kException, 'MT-Fault-Message': `Card ${n} was declined`, 'MT-Fault-Timestamp': '2026-01-31T02:14:00Z' };
    await broker.api('POST', '/exchanges/%2F/amq.default/publish', { routing_key: `${queue}_error`, payload: `{"id":${kLongId}, "in":"EUO"}`, payload_encoding: 'string', properties: { headers } });
  }
}

pageTest('a failing queue leads to its messages, which are edited one by one or as a group', {}, async (page, broker) => {
  await fail(broker, 'payments', 3);
  await open(page, broker, 'queues/%2F/payments?tab=dead');
  await page.getByText('3 messages failed in this queue, now waiting in payments_error').waitFor();
  await page.getByRole('link', { name: 'failed messages by cause' }).click();
  await button(page, 'Show messages').click();
  await button(page, 'Edit this message').first().click();
  await page.getByLabel('New body').fill((await page.getByLabel('New body').inputValue()).replace('EUO', 'USD'));
  await button(page, 'Send back 1 message').click();
  await page.getByRole('heading', { name: `${kException} 2 messages` }).waitFor();
  await picture(page, 'failed');
  await button(page, 'Edit all').click();
  await page.getByLabel('Replace in the body').fill('EUO');
  await page.getByLabel('Replace with').fill('EUR');
  await page.getByLabel('Set headers: name 1').fill('order');
  await page.getByLabel('Set headers: value 1').fill(kLongId);
  await page.getByLabel('Set headers: type 1').selectOption('number');
  assert.match(await runLine(page.getByRole('dialog'), broker), /Sent back 2 of 2/);
  assert.ok((await page.getByRole('dialog').getByLabel('coneyctl').innerText()).includes(`"order":${kLongId}`));
  await picture(page, 'failed-edit');
  await button(page, 'Send back 2 messages').click();
  await page.getByText('nothing was touched').waitFor();
  assert.deepEqual((await take(broker, 'payments')).map((one) => one.payload), ['USD', 'EUR', 'EUR'].map((unit) => `{"id":${kLongId}, "in":"${unit}"}`));
});

pageTest('on a phone, discarding a group spares a message that has failed since', { context: { viewport: { width: 360, height: 740 } } }, async (page, broker) => {
  await fail(broker, 'mails', 2);
  await open(page, broker, 'failed');
  await button(page, 'Show messages').click();
  await button(page, 'Discard this message').first().waitFor();
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360);
  await fail(broker, 'mails', 1);
  await button(page, 'Discard all').click();
  await button(page, 'Discard 2 messages').click();
  await page.getByRole('heading', { name: `${kException} 1 message` }).waitFor();
  await picture(page, 'failed-narrow');
  assert.deepEqual([(await take(broker, 'mails')).length, (await take(broker, 'mails_error')).length], [0, 1]);
});

pageTest('a running action can still be stopped after a reload', {}, async (page, broker) => {
  await fail(broker, 'slow', 90);
  await open(page, broker, 'failed/%2F/slow');
  await button(page, 'Send back all').click();
  await page.getByLabel('Messages per second').fill('1');
  await button(page, 'Send back 90 messages').click();
  await button(page, 'Stop replay').waitFor();
  await page.reload();
  await button(page, 'Stop replay').click();
  await button(page.getByRole('dialog'), 'Stop replay').click();
  await page.getByText('cancelled', { exact: true }).waitFor();
});
