// What is found wrong, what is said to help, and that rows stay where they are. Without a page.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from './support/source.mjs';

const { queueFindings } = await source('/src/attention/findings_of_queue.ts');
const { steady, kLinger } = await source('/src/attention/steady.ts');
const { rowsOf } = await source('/src/attention/rows.ts');

const queue = (name, of = {}) => ({ name, vhost: '/', type: 'classic', arguments: {}, consumers: 1, message_stats: {}, ...of });
const rate = (value) => ({ rate: value });
const silent = { messages_ready: 5_000, messages_unacknowledged: 20, messages_details: rate(30), consumer_capacity: 0, message_stats: { deliver: 20, ack_details: rate(0) } };
const busy = { messages_ready: 5_000, messages_unacknowledged: 20, messages_details: rate(30), consumer_capacity: 0.1, message_stats: { deliver: 900, ack_details: rate(4) } };
const message = (of) => ({ consumer_tag: 'tag', position: 1, user: 'app', age: 1, timeout: 1_800_000, ...of });

const only = (found) => {
  assert.equal(found.length, 1, JSON.stringify(found));
  return found[0];
};

test('a consumer that hangs is one finding, and needs no higher prefetch', () => {
  const oldest = message({ age: 900, user_provided_name: 'mailer' });
  const finding = only(queueFindings({ queue: queue('mails', { ...silent, oldest_ready_age_ms: 900_000 }), oldest }));
  assert.equal(finding.title, 'Consumers of mails (/) are not acknowledging messages');
  assert.match(finding.reason, /20 messages are held by 1 consumer.*The consumer tag \(mailer, app\) has held the message at position 1 for 15m\. 5,000 messages are ready, and the queue is growing by 30\/s; the oldest message has waited 15m\./);
  assert.doesNotMatch(finding.fix, /prefetch|[Aa]dd/);
});

test('consumers that are busy need others beside them, quick ones a higher prefetch', () => {
  assert.match(only(queueFindings({ queue: queue('work', busy) })).fix, /busy: add consumers/);
  const quick = { ...busy, message_stats: { deliver: 900, ack_details: rate(400) } };
  assert.match(only(queueFindings({ queue: queue('work', quick) })).fix, /raise their prefetch/);
});

test('a paused queue is said to be paused, whatever its consumers do', () => {
  for (const how of [silent, busy, { messages_ready: 5_000, consumers: 0 }]) {
    assert.equal(only(queueFindings({ queue: queue('still', { ...how, paused: true }) })).title, 'still (/) is paused');
  }
});

test('what dies because nobody reads it is the same trouble, what consumers refuse is another', () => {
  const dying = (reason) => queue('full', { consumers: 0, messages_ready: 5_000, arguments: { 'x-dead-letter-exchange': 'dead' }, message_stats: { dead_letter: 70, dead_letter_details: rate(3) }, dead_letters_details: { [reason]: rate(3) } });
  assert.match(only(queueFindings({ queue: dying('maxlen') })).reason, /no consumers\. Messages are dead-lettered to the exchange dead at 3\.0\/s: 3\.0\/s maxlen/);
  assert.deepEqual(queueFindings({ queue: dying('rejected') }).map((one) => one.title), ['full (/) has no consumers', 'full (/) is dead-lettering messages']);
});

test('a retry queue is not flagged, unless it overflows or once had consumers', () => {
  const retry = { consumers: 0, messages_ready: 5_000, arguments: { 'x-dead-letter-exchange': '', 'x-message-ttl': 30_000 } };
  const dying = (reason, stats) => ({ ...retry, message_stats: { dead_letter_details: rate(50), ...stats }, dead_letters_details: { [reason]: rate(50) } });
  const found = (how) => queueFindings({ queue: queue('retry', how) }).length;
  assert.deepEqual([retry, dying('expired'), { ...dying('expired'), arguments: { 'x-dead-letter-exchange': '' } }].map(found), [0, 0, 0]);
  assert.deepEqual([dying('maxlen'), dying('expired', { deliver: 1 }), { ...retry, arguments: { 'x-message-ttl': 30_000 } }].map(found), [1, 1, 1]);
});

const unread = (names, growth = 0) => names.flatMap((name) => queueFindings({ queue: queue(name, { consumers: 0, messages_ready: 2_000, messages_details: rate(growth) }) }));

test('queues of an application that has stopped are one row', () => {
  const [row, ...others] = rowsOf(steady([], [...unread(['b', 'a', 'c']), ...queueFindings({ queue: queue('mails', silent) })], 0), 0).reverse();
  assert.equal(row.title, '3 queues have no consumers');
  assert.deepEqual(row.parts.map((part) => part.name), ['a (/)', 'b (/)', 'c (/)']);
  assert.deepEqual(others.map((one) => one.title), ['Consumers of mails (/) are not acknowledging messages']);
});

test('rows keep their places while rates rise and fall', () => {
  const other = queueFindings({ queue: queue('mails', silent) });
  const titles = (kept, now) => rowsOf(kept, now).map((row) => `${row.title}${row.isOver ? ', over' : ''}`);
  let kept = steady([], [...unread(['a'], 50), ...other], 0);
  const first = titles(kept, 0);
  assert.equal(first[0], 'a (/) has no consumers');
  for (let now = 1_000; now < kLinger; now += 1_000) {
    kept = steady(kept, [...unread(['a'], now % 2_000 ? 0 : 50), ...other], now);
    assert.deepEqual(titles(kept, now), first);
  }
  const end = kLinger;
  kept = steady(kept, other, end);
  assert.deepEqual(titles(kept, end), ['a (/) has no consumers, over', first[1]]);
  kept = steady(kept, other, end + kLinger);
  assert.deepEqual(titles(kept, end + kLinger), [first[1]]);
});
