// Clients by the names that they give themselves, and what lists show on a phone.
import assert from 'node:assert/strict';
import { open, settled } from './support/browser.mjs';
import { consume } from './support/consumer.mjs';
import { pageTest } from './support/suite.mjs';

async function withClients(broker, body) {
  await broker.api('PUT', '/queues/%2F/mails', {});
  await broker.api('POST', '/exchanges/%2F/amq.default/publish', { routing_key: 'mails', payload: 'x', payload_encoding: 'string', properties: {} });
  const clients = [await consume(broker, ['mails'], { name: 'mailer' }), await consume(broker, [], { name: 'sign-up' })];
  try {
    await body();
  } finally {
    for (const client of clients) client.end();
    await broker.api('DELETE', '/queues/%2F/mails');
  }
}

pageTest('lists show the names of clients, and their filter finds them', {}, (page, broker) =>
  withClients(broker, async () => {
    for (const [list, name] of [['connections', 'mailer'], ['channels', 'mailer (1)'], ['consumers', 'mailer (1)']]) {
      await open(page, broker, list);
      const found = page.getByRole('table', { name: list }).getByRole('link', { name, exact: true });
      await found.waitFor();
      await page.getByRole('searchbox').fill('MAILER');
      await page.waitForFunction(() => location.hash.includes('name=MAILER'));
      await settled(page);
      await found.waitFor();
      assert.equal(await page.getByRole('table', { name: list }).locator('tbody tr').count(), 1, list);
      await page.getByRole('searchbox').fill('nosuch');
      await page.getByText('Nothing matches the filter.').waitFor();
    }
    await open(page, broker, 'queues/%2F/mails?tab=unacked');
    await page.getByRole('table', { name: 'Unacked messages' }).getByRole('link', { name: 'mailer (1)' }).click();
    await page.getByRole('heading', { level: 1, name: 'mailer (1)' }).waitFor();
  }));

pageTest('on a phone the list of queues shows what waits and who reads, without scrolling', { context: { viewport: { width: 360, height: 740 } } }, (page, broker) =>
  withClients(broker, async () => {
    await open(page, broker, 'queues');
    const table = page.getByRole('table', { name: 'queues' });
    await table.getByRole('link', { name: 'mails' }).waitFor();
    assert.deepEqual((await table.getByRole('columnheader').allInnerTexts()).map((text) => text.replace(/ [↑↓]/, '')), ['Name', 'Ready', 'Consumers']);
    for (const list of ['queues', 'connections', 'channels', 'consumers', 'exchanges']) {
      await open(page, broker, list);
      const region = page.getByRole('region', { name: list });
      await region.waitFor();
      await settled(page);
      assert.equal(await region.evaluate((element) => element.scrollWidth <= element.clientWidth), true, list);
    }
    // Others are there to be chosen, and stay chosen.
    await open(page, broker, 'queues');
    await page.getByText('Columns', { exact: true }).click();
    await page.getByLabel('Unacked', { exact: true }).check();
    await page.reload();
    await page.getByRole('columnheader', { name: 'Unacked' }).waitFor();
  }));
