// The coneyctl line that a form shows, run in a shell.
import { execFile } from 'node:child_process';
import { delimiter, dirname } from 'node:path';
import { promisify } from 'node:util';
import { kProgram } from './broker.mjs';

const run = promisify(execFile);

// The line of the one form or part that is looked at, run as it stands; what it prints.
export async function runLine(part, broker, more = '') {
  const commands = part.locator('details.commands').last();
  if ((await commands.getAttribute('open')) === null) await commands.locator('summary').click();
  const line = await commands.getByLabel('coneyctl').innerText();
  return runInShell(line + more, broker);
}

// A command that asks for a password gets "typed".
export async function runInShell(line, broker) {
  const environment = { ...process.env, PATH: dirname(kProgram) + delimiter + process.env.PATH, CONEYCTL_URL: broker.url.replace('//', '//guest:guest@') };
  const { stdout } = await run('/bin/sh', ['-c', `echo typed | ${line}`], { env: environment, cwd: broker.directory });
  return stdout;
}

export async function inDialog(page, button, broker, fill = async () => undefined) {
  await page.getByRole('button', { name: button, exact: true }).first().click();
  const dialog = page.getByRole('dialog');
  await fill(dialog);
  const said = await runLine(dialog, broker);
  await page.keyboard.press('Escape');
  await dialog.waitFor({ state: 'detached' });
  return said;
}
