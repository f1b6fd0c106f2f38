// What is wrong with a queue: who should read it and does not, and what dies in it. Pure.

import { isOfExchange, numberOf, type Queue, rateOf, settingOf, type UnackedMessage } from '../api/types';
import { link } from '../route/route';
import { count, duration, plural, rate, text } from '../ui/value';
import { howToSpeedUp, isSilent } from './consumers_pace';
import type { Finding } from './finding';

const kBacklog = 1_000; // messages that nobody reads
const kGrowing = 10; // messages a second
const kStuck = 100; // unacked messages without any ack
const kLate = 600_000; // milliseconds that the oldest ready message may wait for busy consumers
const kHeld = 300; // seconds that a consumer may hold a message
const kNearTimeout = 0.8;

// A queue, and the message of it that has been with a consumer for the longest, where that is known.
export interface ReadQueue {
  queue: Queue;
  oldest?: UnackedMessage | undefined;
}

const nameOf = (queue: Queue) => `${queue.name} (${queue.vhost})`;
const growthOf = (queue: Queue) => queue.messages_details?.rate ?? 0;
const isLate = (queue: Queue) => (queue.oldest_ready_age_ms ?? 0) > kLate;
const isNearTimeout = (one: UnackedMessage) => one.age * 1000 > (one.timeout ?? Infinity) * kNearTimeout;

function holding(oldest: UnackedMessage): string {
  const who = oldest.consumer_tag === null ? 'A basic.get client' : `The consumer ${oldest.consumer_tag}`;
  const client = oldest.user_provided_name ? `${oldest.user_provided_name}, ${oldest.user}` : oldest.user;
  const end = isNearTimeout(oldest) ? `; its channel will be closed at the ${duration(oldest.timeout)} consumer timeout` : '';
  return `${who} (${client}) has held the message at position ${count(oldest.position)} for ${duration(oldest.age * 1000)}${end}.`;
}

function waiting(queue: Queue): string {
  const growth = growthOf(queue);
  const ready = queue.messages_ready ?? 0;
  const more = growth >= kGrowing ? `, and the queue is growing by ${rate(growth)}` : '';
  const age = isLate(queue) ? `; the oldest message has waited ${duration(queue.oldest_ready_age_ms)}` : '';
  return ready > 0 ? `${plural(ready, 'message')} ${ready === 1 ? 'is' : 'are'} ready${more}${age}.` : '';
}

type Said = Pick<Finding, 'tone' | 'weight' | 'title' | 'fix'> & { kind: string; reason: string[]; many: (amount: number) => string; tab?: string };

// One queue has one of them at most: the others follow from it.
function ofReading({ queue, oldest }: ReadQueue): Said | undefined {
  const name = nameOf(queue);
  const [ready, unacked, consumers] = [queue.messages_ready ?? 0, queue.messages_unacknowledged ?? 0, queue.consumers ?? 0];
  const growth = growthOf(queue);
  const isLong = ready >= kBacklog || (ready > 0 && growth >= kGrowing);
  const held = oldest && (isNearTimeout(oldest) || oldest.age >= kHeld) ? oldest : undefined;
  const wait = waiting(queue);
  if (queue.paused && (isLong || isLate(queue))) {
    return { kind: 'paused', tone: 'warn', weight: 360, title: `${name} is paused`, many: (n) => `${n} queues are paused`, reason: [wait], fix: 'Resume the queue on its page. Until then, consumers receive no messages.' };
  }
  if (consumers === 0 && isLong) {
    const isGrowing = growth >= kGrowing;
    return { kind: 'unread', tone: isGrowing ? 'bad' : 'warn', weight: isGrowing ? 600 : 300, title: `${name} has no consumers`, many: (n) => `${n} queues have no consumers`,
      reason: [wait.replace(/\.$/, '. The queue has no consumers.')], fix: 'Start a consumer, set a length limit or TTL with a policy, or delete the queue if it is no longer needed.' };
  }
  if (held && isNearTimeout(held)) {
    return { kind: 'timeout', tone: 'bad', weight: 700, title: `A consumer of ${name} is about to time out`, many: (n) => `Consumers of ${n} queues are about to time out`,
      reason: [holding(held), wait], fix: 'Check what the consumer is doing. If processing takes this long, raise the consumer timeout or acknowledge earlier.', tab: 'unacked' };
  }
  if (isSilent(queue) && (unacked >= kStuck || held || isLong || isLate(queue))) {
    return { kind: 'silent', tone: 'warn', weight: 380, title: `Consumers of ${name} are not acknowledging messages`, many: (n) => `Consumers of ${n} queues are not acknowledging messages`,
      reason: [`${plural(unacked, 'message')} ${unacked === 1 ? 'is' : 'are'} held by ${plural(consumers, 'consumer')}, and none has been acknowledged recently.`, oldest ? holding(oldest) : '', wait],
      fix: 'Check whether the consumers are stuck. Closing their connections requeues the messages for other consumers.', tab: 'unacked' };
  }
  if (held) {
    return { kind: 'held', tone: 'warn', weight: 330, title: `A message in ${name} has been unacked for a long time`, many: (n) => `Messages in ${n} queues have been unacked for a long time`,
      reason: [holding(held), wait], fix: 'Check what the consumer is doing. If it is acknowledging other messages, it holds more than it can process: a lower prefetch leaves them to other consumers.', tab: 'unacked' };
  }
  if (consumers > 0 && ((growth >= kGrowing && ready >= kBacklog) || isLate(queue))) {
    return { kind: 'slow', tone: 'warn', weight: 350, title: `Consumers of ${name} are not keeping up`, many: (n) => `Consumers of ${n} queues are not keeping up`,
      reason: [wait, `The queue has ${plural(consumers, 'consumer')}.`], fix: howToSpeedUp(queue) || 'Add consumers, or find out what makes them slow.' };
  }
  return undefined;
}

const kDown = ['down', 'crashed', 'stopped'];

// What helps, by why most of them died.
const kRemedies: Record<string, string> = {
  rejected: 'Consumers reject messages. To find out why, inspect the messages in the dead letter queue.',
  expired: 'Messages expire before a consumer takes them. Add consumers, or raise message-ttl.',
  maxlen: 'The queue is full. Add consumers, or raise max-length.',
  delivery_limit: 'Consumers repeatedly fail on the same messages. Inspect these messages in the dead letter queue.',
};
const kOfWaiting = ['expired', 'maxlen'];

// The reason of most of them first.
function deathsOf(queue: Queue): [reason: string, each: number][] {
  if ((rateOf(queue.message_stats, 'dead_letter') ?? 0) <= 0) return [];
  const rates = Object.entries(queue.dead_letters_details ?? {}).map(([reason, details]): [string, number] => [reason, details.rate]);
  return rates.filter(([, each]) => each > 0).sort(([, one], [, other]) => other - one);
}

function dying(queue: Queue, deaths: [string, number][]): string {
  const [exchange, key] = [settingOf(queue, 'dead-letter-exchange'), settingOf(queue, 'dead-letter-routing-key')];
  const where = exchange === '' ? `the queue ${key === undefined ? 'named by their routing key' : text(key)}` : `the exchange ${text(exchange)}`;
  const pace = rateOf(queue.message_stats, 'dead_letter');
  return `Messages are dead-lettered to ${where} at ${rate(pace)}: ${deaths.map(([reason, each]) => `${rate(each)} ${reason.replace('_', ' ')}`).join(', ')}. The total since startup is ${count(numberOf(queue.message_stats, 'dead_letter'))}.`;
}

function ofDeaths(queue: Queue, deaths: [string, number][]): Said {
  const isMany = (rateOf(queue.message_stats, 'dead_letter') ?? 0) >= kGrowing;
  const reason = deaths[0]?.[0] ?? '';
  return { kind: `dead ${reason}`, tone: isMany ? 'bad' : 'warn', weight: isMany ? 550 : 340, title: `${nameOf(queue)} is dead-lettering messages`, many: (n) => `${n} queues are dead-lettering messages`,
    reason: [dying(queue, deaths)], fix: kRemedies[reason] ?? 'Inspect the messages in the dead letter queue.' };
}

function findingOf(queue: Queue, said: Said): Finding {
  const { kind, reason, many, tab, ...rest } = said;
  const href = link(['queues', queue.vhost, queue.name], { tab });
  return { ...rest, id: `queue ${queue.vhost} ${queue.name} ${kind}`, reason: reason.filter(Boolean).join(' '), href, shared: { kind, name: nameOf(queue), title: many } };
}

// Messages wait out their TTL in a retry queue, and then go on as dead letters. Unlike a work queue
// whose consumers have stopped, it has never delivered a message.
function isRetryQueue(queue: Queue, deaths: [string, number][]): boolean {
  const delivered = (numberOf(queue.message_stats, 'deliver') ?? 0) + (numberOf(queue.message_stats, 'deliver_no_ack') ?? 0);
  if (queue.consumers || delivered || settingOf(queue, 'dead-letter-exchange') === undefined) return false;
  return deaths.length ? deaths.every(([reason]) => reason === 'expired') : settingOf(queue, 'message-ttl') !== undefined;
}

export function queueFindings(one: ReadQueue): Finding[] {
  const { queue } = one;
  if (queue.state && kDown.includes(queue.state)) {
    return [findingOf(queue, { kind: `queue ${queue.state}`, tone: 'bad', weight: 800, title: `Queue ${nameOf(queue)} is ${queue.state}`, many: (n) => `${n} queues are ${queue.state}`,
      reason: ['The messages in the queue are unavailable.'], fix: 'Check the log of the node that hosts the queue.' })];
  }
  if (queue.type === 'stream' || isOfExchange(queue)) return [];
  const deaths = deathsOf(queue);
  if (isRetryQueue(queue, deaths)) return [];
  const reading = ofReading(one);
  if (!deaths.length) return reading ? [findingOf(queue, reading)] : [];
  // What is not read dies of it.
  if (reading && kOfWaiting.includes(deaths[0]![0])) return [findingOf(queue, { ...reading, reason: [...reading.reason, dying(queue, deaths)] })];
  return [...(reading ? [reading] : []), ofDeaths(queue, deaths)].map((said) => findingOf(queue, said));
}
