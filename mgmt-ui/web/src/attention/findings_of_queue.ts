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
  const who = oldest.consumer_tag === null ? 'Somebody who got it' : `The consumer ${oldest.consumer_tag}`;
  const client = oldest.user_provided_name ? `${oldest.user_provided_name}, ${oldest.user}` : oldest.user;
  const end = isNearTimeout(oldest) ? `; after ${duration(oldest.timeout)} its channel is closed` : '';
  return `${who} (${client}) has had the message at position ${count(oldest.position)} for ${duration(oldest.age * 1000)}${end}.`;
}

function waiting(queue: Queue): string {
  const growth = growthOf(queue);
  const ready = queue.messages_ready ?? 0;
  const more = growth >= kGrowing ? `, ${rate(growth)} more` : '';
  const age = isLate(queue) ? `, the oldest for ${duration(queue.oldest_ready_age_ms)}` : '';
  return ready > 0 ? `${plural(ready, 'message')} wait${ready === 1 ? 's' : ''}${more}${age}.` : '';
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
    return { kind: 'paused', tone: 'warn', weight: 360, title: `${name} is paused`, many: (n) => `${n} queues are paused`, reason: [wait], fix: 'Resume it on its page; until then consumers get nothing.' };
  }
  if (consumers === 0 && isLong) {
    const isGrowing = growth >= kGrowing;
    return { kind: 'unread', tone: isGrowing ? 'bad' : 'warn', weight: isGrowing ? 600 : 300, title: `Nobody reads ${name}`, many: (n) => `Nobody reads ${n} queues`,
      reason: [wait.replace(/\.$/, ', and there is no consumer.')], fix: 'Start its consumer, set a length or time limit by a policy, or delete it when nobody needs it.' };
  }
  if (held && isNearTimeout(held)) {
    return { kind: 'timeout', tone: 'bad', weight: 700, title: `A consumer of ${name} is about to be cut off`, many: (n) => `Consumers of ${n} queues are about to be cut off`,
      reason: [holding(held), wait], fix: 'See what it is doing. Work that takes this long wants a longer consumer timeout, or an earlier ack.', tab: 'unacked' };
  }
  if (isSilent(queue) && (unacked >= kStuck || held || isLong || isLate(queue))) {
    return { kind: 'silent', tone: 'warn', weight: 380, title: `Consumers of ${name} acknowledge nothing`, many: (n) => `Consumers of ${n} queues acknowledge nothing`,
      reason: [`${plural(unacked, 'message')} ${unacked === 1 ? 'is' : 'are'} with ${plural(consumers, 'consumer')}, and none has been acknowledged lately.`, oldest ? holding(oldest) : '', wait],
      fix: 'See whether they hang. Closing their connections gives the messages to others.', tab: 'unacked' };
  }
  if (held) {
    return { kind: 'held', tone: 'warn', weight: 330, title: `A message of ${name} is held long`, many: (n) => `Messages of ${n} queues are held long`,
      reason: [holding(held), wait], fix: 'See what its consumer is doing. If others of its messages are done meanwhile, it has more than it can do: a lower prefetch leaves them to others.', tab: 'unacked' };
  }
  if (consumers > 0 && ((growth >= kGrowing && ready >= kBacklog) || isLate(queue))) {
    return { kind: 'slow', tone: 'warn', weight: 350, title: `${name} is read too slowly`, many: (n) => `${n} queues are read too slowly`,
      reason: [wait, `${plural(consumers, 'consumer')} read${consumers === 1 ? 's' : ''} it.`], fix: howToSpeedUp(queue) || 'Add consumers, or find out what makes them slow.' };
  }
  return undefined;
}

const kDown = ['down', 'crashed', 'stopped'];

// What helps, by why most of them died.
const kRemedies: Record<string, string> = {
  rejected: 'See what its consumers refuse, and why: the messages are where the dead letters go.',
  expired: 'Messages live too short for how long they wait: add consumers, or allow a longer message-ttl.',
  maxlen: 'The queue is full: add consumers, or allow a higher max-length.',
  delivery_limit: 'Consumers fail on the same messages again and again: see what is in them where the dead letters go.',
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
  const where = exchange === '' ? `the queue ${key === undefined ? 'of their routing key' : text(key)}` : text(exchange);
  const pace = rateOf(queue.message_stats, 'dead_letter');
  return `${rate(pace)} go to ${where}: ${deaths.map(([reason, each]) => `${rate(each)} ${reason.replace('_', ' ')}`).join(', ')}. ${count(numberOf(queue.message_stats, 'dead_letter'))} since the start.`;
}

function ofDeaths(queue: Queue, deaths: [string, number][]): Said {
  const isMany = (rateOf(queue.message_stats, 'dead_letter') ?? 0) >= kGrowing;
  const reason = deaths[0]?.[0] ?? '';
  return { kind: `dead ${reason}`, tone: isMany ? 'bad' : 'warn', weight: isMany ? 550 : 340, title: `Dead letters come from ${nameOf(queue)}`, many: (n) => `Dead letters come from ${n} queues`,
    reason: [dying(queue, deaths)], fix: kRemedies[reason] ?? 'See what is in them where they go.' };
}

function findingOf(queue: Queue, said: Said): Finding {
  const { kind, reason, many, tab, ...rest } = said;
  const href = link(['queues', queue.vhost, queue.name], { tab });
  return { ...rest, id: `queue ${queue.vhost} ${queue.name} ${kind}`, reason: reason.filter(Boolean).join(' '), href, shared: { kind, name: nameOf(queue), title: many } };
}

export function queueFindings(one: ReadQueue): Finding[] {
  const { queue } = one;
  if (queue.state && kDown.includes(queue.state)) {
    return [findingOf(queue, { kind: `queue ${queue.state}`, tone: 'bad', weight: 800, title: `Queue ${nameOf(queue)} is ${queue.state}`, many: (n) => `${n} queues are ${queue.state}`,
      reason: ['Its messages cannot be reached.'], fix: 'Look at the log of the node that it lives on.' })];
  }
  if (queue.type === 'stream' || isOfExchange(queue)) return [];
  const reading = ofReading(one);
  const deaths = deathsOf(queue);
  if (!deaths.length) return reading ? [findingOf(queue, reading)] : [];
  // What is not read dies of it.
  if (reading && kOfWaiting.includes(deaths[0]![0])) return [findingOf(queue, { ...reading, reason: [...reading.reason, dying(queue, deaths)] })];
  return [...(reading ? [reading] : []), ofDeaths(queue, deaths)].map((said) => findingOf(queue, said));
}
