// The coneyctl line that a form shows, run in a shell.
import { execFile } from 'node:child_process';
import { delimiter, dirname } from 'node:path';
import { promisify } from 'node:util';
import { kProgram } from './broker.mjs';

const run = promisify(execFile);

// The line of the one form or part that is looked at, run as it stands; what it prints.
export async function runLine(part, broker) {
  const commands = part.locator('details.commands').last();
  if ((await commands.getAttribute('open')) === null) await commands.locator('summary').click();
  const line = await commands.getByLabel('coneyctl').innerText();
  const environment = { ...process.env, PATH: dirname(kProgram) + delimiter + process.env.PATH, CONEYCTL_URL: broker.url.replace('//', '//guest:guest@') };
  const { stdout } = await run('/bin/sh', ['-c', line], { env: environment });
  return stdout;
}
