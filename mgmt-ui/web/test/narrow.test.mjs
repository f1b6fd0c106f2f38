// 360 pixels wide, and without a mouse.
import assert from 'node:assert/strict';
import { until } from './support/broker.mjs';
import { open, settled } from './support/browser.mjs';
import { pageTest } from './support/suite.mjs';

const kPhone = { context: { viewport: { width: 360, height: 740 } } };

pageTest('a long name makes no page wider than a phone', kPhone, async (page, broker) => {
  await broker.api('PUT', '/queues/%2F/a.queue.with.a.rather.long.name.that.has.to.break.somewhere', { durable: true });
  for (const place of ['queues', 'queues/%2F/a.queue.with.a.rather.long.name.that.has.to.break.somewhere', 'messages/%2F/a.queue.with.a.rather.long.name.that.has.to.break.somewhere']) {
    await open(page, broker, place);
    await page.locator('h1').waitFor();
    await settled(page);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), true, place);
  }
});

pageTest('wide tables and tabs need no scrolling sideways', kPhone, async (page, broker) => {
  await broker.api('PUT', '/queues/%2F/tabbed', { durable: true });
  for (const place of ['audit', 'nodes', 'users', 'users/guest', 'vhosts', 'queues/%2F/tabbed']) {
    await open(page, broker, place);
    await settled(page);
    const parts = page.locator('.table-scroll, [role=tablist]');
    await parts.first().waitFor();
    assert.equal(await parts.evaluateAll((all) => all.some((part) => part.scrollWidth > part.clientWidth)), false, place);
  }
});

pageTest('the menu opens and leads somewhere', kPhone, async (page) => {
  const pages = page.getByRole('navigation', { name: 'Pages' });
  await page.getByRole('button', { name: 'Menu' }).click();
  await pages.getByRole('link', { name: 'Exchanges' }).click();
  await page.getByRole('heading', { name: 'Exchanges' }).waitFor();
  assert.equal(await pages.isVisible(), false);
});

pageTest('the whole menu fits a laptop, and an address opens its tab', { context: { viewport: { width: 1366, height: 640 } } }, async (page, broker) => {
  const pages = page.getByRole('navigation', { name: 'Pages' });
  await open(page, broker, 'moving');
  await pages.locator('[aria-current]', { hasText: 'Shovels' }).waitFor();
  await page.locator('main [aria-current=page]', { hasText: 'Move in' }).waitFor();
  assert.equal(await pages.evaluate((menu) => menu.scrollHeight <= menu.clientHeight), true);
});

pageTest('the keyboard is enough', {}, async (page, broker) => {
  await open(page, broker, 'exchanges');
  await page.getByRole('heading', { name: 'Exchanges' }).waitFor();
  await page.getByRole('searchbox').waitFor();
  await page.keyboard.press('/');
  await page.keyboard.type('amq.fanout');
  await page.getByText('1 of').waitFor();
  await until('the link has the focus', async () => {
    await page.keyboard.press('Tab');
    return page.evaluate(() => document.activeElement?.textContent === 'amq.fanout');
  });
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'amq.fanout' }).waitFor();
  await page.getByRole('tab', { name: 'Overview' }).focus();
  await page.keyboard.press('ArrowRight');
  assert.equal(await page.getByRole('tab', { name: 'Bindings' }).getAttribute('aria-selected'), 'true');
  await page.getByRole('button', { name: 'Bind', exact: true }).focus();
  await page.keyboard.press('Enter');
  await page.getByRole('dialog').waitFor();
  await page.keyboard.press('Escape');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
});

pageTest('the theme is the chosen one, and stays', {}, async (page) => {
  const theme = () => page.evaluate(() => document.documentElement.dataset.theme);
  await page.getByLabel('Theme').selectOption('dark');
  assert.equal(await theme(), 'dark');
  await page.reload();
  await page.getByRole('navigation', { name: 'Pages' }).waitFor();
  assert.equal(await theme(), 'dark');
});
