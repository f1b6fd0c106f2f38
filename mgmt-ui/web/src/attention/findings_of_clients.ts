// What is wrong between publishers and the server: alarms, and messages that fit no queue. Pure.

import type { Alarm, Connection, Unroutable } from '../api/types';
import { exchangeSegment, link } from '../route/route';
import { bytes, count, plural, time } from '../ui/value';
import type { Finding } from './finding';

const kAlarms = {
  disk: { weight: 950, fix: 'Free up disk space, or let consumers drain the queues.' },
  memory: { weight: 900, fix: 'Let consumers catch up, delete or purge unused queues, or raise vm_memory_high_watermark.' },
} as const;

export const alarmTitle = (alarm: Alarm): string => `${alarm.name === 'disk' ? 'Disk' : 'Memory'} alarm on ${alarm.node}`;

export function alarmReason({ name, used, free, limit }: Alarm): string {
  const isByHand = name === 'disk' ? free! >= limit : used! <= limit;
  const amounts = name === 'disk' ? `Free disk space is ${bytes(free)}; the limit is ${bytes(limit)}.` : `Memory use is ${bytes(used)}; the limit is ${bytes(limit)}.`;
  return isByHand ? `${amounts} The alarm was set manually or is about to clear.` : amounts;
}

function blockedOf(connections: Connection[]): string | undefined {
  const blocked = connections.filter((one) => one.state === 'blocked');
  if (blocked.length === 0) return undefined;
  const names = blocked.slice(0, 3).map((one) => one.user_provided_name || one.name);
  return `${plural(blocked.length, 'publisher')} ${blocked.length === 1 ? 'is' : 'are'} blocked: ${names.join(', ')}${blocked.length > names.length ? ' …' : ''}.`;
}

// Nothing but an alarm blocks publishers.
export function alarmFindings(alarms: Alarm[], connections: Connection[]): Finding[] {
  const blocked = blockedOf(connections);
  return alarms.map((alarm) => ({
    id: `alarm ${alarm.node} ${alarm.name}`,
    tone: 'bad',
    weight: kAlarms[alarm.name].weight,
    title: alarmTitle(alarm),
    reason: `${alarmReason(alarm)} ${blocked ?? 'Any connection that publishes will be blocked.'}`,
    fix: kAlarms[alarm.name].fix,
    href: link(['nodes', alarm.node]),
  }));
}

const kRecent = 600_000; // milliseconds

function senderOf(one: Unroutable): string {
  return one.user_provided_name ? `${one.user_provided_name} (${one.user})` : `${one.user} at ${one.connection}`;
}

function keyOf(one: Unroutable): string {
  const parts = [one.dropped && `${count(one.dropped)} dropped`, one.returned && `${count(one.returned)} returned`].filter(Boolean);
  return `${one.routing_key === '' ? 'Empty routing key' : `Routing key ${one.routing_key}`} from ${senderOf(one)}: ${parts.join(', ')}, most recently at ${time(one.last_at).slice(11)}`;
}

export function unroutableFindings(all: Unroutable[], now: number): Finding[] {
  const exchanges = new Map<string, Unroutable[]>();
  for (const one of all) {
    const id = `${one.vhost} ${one.exchange}`;
    if (now - one.last_at < kRecent) exchanges.set(id, [...(exchanges.get(id) ?? []), one]);
  }
  return [...exchanges].map(([id, keys]) => {
    const { vhost, exchange } = keys[0]!;
    const isLost = keys.some((one) => one.dropped > 0);
    const name = exchange === '' ? 'the default exchange' : exchange;
    return {
      id: `unroutable ${id}`,
      tone: isLost ? 'bad' : 'warn',
      weight: isLost ? 560 : 370,
      title: `Messages to ${name} (${vhost}) are unroutable`,
      reason: isLost ? 'The messages match no queue. They are dropped unless the publisher sets the mandatory flag.' : 'The messages match no queue and are returned to their publishers.',
      details: keys.map(keyOf).sort(),
      fix: exchange === '' ? 'Declare the queue that the routing key names, or correct the key in the publisher.' : 'Bind a queue with this routing key, or correct the key in the publisher. An alternate exchange can collect unroutable messages.',
      href: link(['exchanges', vhost, exchangeSegment(exchange)], { tab: exchange === '' ? undefined : 'bindings' }),
    };
  });
}
