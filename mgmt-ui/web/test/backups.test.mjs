import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { open } from './support/browser.mjs';
import { pageTest } from './support/suite.mjs';

pageTest('an administrator schedules backups, sees one fail, and takes another', {}, async (page, broker) => {
  const top = mkdtempSync(join(tmpdir(), 'coney-backups-'));
  const dialog = page.getByRole('dialog');
  const runs = page.getByRole('region', { name: 'Latest backups' });
  const schedule = async (button, directory) => {
    await page.getByRole('button', { name: button }).click();
    await dialog.getByLabel('Directory').fill(directory);
    assert.match(await dialog.getByLabel('coneyctl').textContent(), /set_backup_schedule --every 1d --at 00:00 --keep 7 --max-age 2d /);
    await dialog.getByRole('button', { name: 'Save' }).click();
  };
  const confirm = async (name) => {
    await page.getByRole('button', { name }).click();
    await dialog.getByRole('button', { name }).click();
  };
  try {
    await broker.api('PUT', '/queues/%2F/orders', { durable: true });
    await open(page, broker, 'backups');
    await schedule('Set a schedule', join(top, 'missing', '<img src=x onerror=alert(1)>'));
    await runs.getByText(/cannot create .*<img src=x/).waitFor();
    await schedule('Change the schedule', top);
    await runs.getByText('0 messages in 1 queue').waitFor();
    await confirm('Back up now');
    await runs.getByText('completed').nth(1).waitFor();
    await page.setViewportSize({ width: 360, height: 800 });
    await page.waitForFunction(() => document.documentElement.scrollWidth <= 360);
    await confirm('End the schedule');
    await page.getByRole('button', { name: 'Set a schedule' }).waitFor();
  } finally {
    rmSync(top, { recursive: true });
  }
});
