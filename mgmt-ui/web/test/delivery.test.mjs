// Groups and delivery times on the page of their queue.
import { open } from './support/browser.mjs';
import { consume } from './support/consumer.mjs';
import { pageTest, row } from './support/suite.mjs';

pageTest('a queue shows a blocked group with its holder, and what is due when', {}, async (page, broker) => {
  await broker.api('PUT', '/queues/%2F/jobs', { durable: true, arguments: { 'x-group-by': 'header:account', 'x-delivery-time-header': 'eta' } });
  const blocked = { account: '<b>ann</b>' };
  for (const headers of [blocked, blocked, blocked, { eta: Date.now() + 1_800_000 }]) {
    await broker.api('POST', '/exchanges/%2F/amq.default/publish', { routing_key: 'jobs', payload: 'job', payload_encoding: 'string', properties: { headers } });
  }
  const holder = await consume(broker, ['jobs']);
  await open(page, broker, 'queues/%2F/jobs');
  await row(page, 'Message groups', blocked.account).getByRole('link').waitFor();
  await page.getByText(/^Due by /).waitFor();
  holder.end();
});
