// Delayed messages on the page of their exchange.
import { until } from './support/broker.mjs';
import { open } from './support/browser.mjs';
import { pageTest } from './support/suite.mjs';

pageTest('delayed messages are listed, those that fit are cancelled, and the others sent', {}, async (page, broker) => {
  await broker.api('PUT', '/exchanges/%2F/later', { type: 'x-delayed-message', arguments: { 'x-delayed-type': 'fanout' } });
  await broker.api('PUT', '/queues/%2F/mails', { durable: true });
  await broker.api('POST', '/bindings/%2F/e/later/q/mails', {});
  for (const payload of ['ann', 'bob', 'cat']) {
    await broker.api('POST', '/exchanges/%2F/later/publish', { routing_key: '', payload, payload_encoding: 'string', properties: { headers: { 'x-delay': 3_600_000 } } });
  }
  const dialog = page.getByRole('dialog');
  for (const [filter, button, submit] of [['&m.body=bob', 'Cancel messages', 'Drop 1 message'], ['', 'Send now', 'Send 2 messages']]) {
    await open(page, broker, 'exchanges/%2F/later?tab=delayed' + filter);
    await page.getByText(/^due /).first().waitFor();
    await page.getByRole('button', { name: button }).click();
    await dialog.getByRole('button', { name: 'Count messages' }).click();
    await dialog.getByRole('button', { name: submit }).click();
    await dialog.getByText('Done.').waitFor();
    await dialog.getByText('Close', { exact: true }).click();
  }
  await until('two mails', async () => (await broker.ready('mails')) === 2);
  await page.getByText('There are no messages.').waitFor();
});
