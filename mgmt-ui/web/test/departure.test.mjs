import { open } from './support/browser.mjs';
import { pageTest } from './support/suite.mjs';

pageTest('the page of a node says what would become of queues without it, and names stay text', {}, async (page, broker) => {
  const name = '<img src=x onerror=alert(1)>';
  await broker.api('PUT', `/queues/%2F/${encodeURIComponent(name)}`, { durable: true });
  await broker.api('PUT', '/queues/%2F/transient', { durable: false });
  const [node] = await broker.api('GET', '/nodes?columns=name');
  await open(page, broker, `nodes/${encodeURIComponent(node.name)}`);
  const panel = page.getByRole('region', { name: 'If this node stopped now' });
  await panel.getByText('1 queue would be unavailable, including all messages, until the node is back').waitFor();
  await panel.getByText('1 queue would be lost, including all messages').waitFor();
  await panel.getByText('No connection would be closed.').waitFor();
  await panel.getByRole('link', { name }).click();
  await page.getByRole('heading', { name }).waitFor();
});
