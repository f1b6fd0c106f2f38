// What is wrong with a node, its disk and its certificates. Pure.

import type { Listener, Node } from '../api/types';
import { link } from '../route/route';
import { bytes, count, duration, percent, time } from '../ui/value';
import type { Finding } from './finding';

const kNearLimit = 0.85; // of memory and descriptors
const kDay = 86_400_000; // milliseconds
const kSoon = 14 * kDay; // that a disk is full
const kExpiring = 28 * kDay; // that a certificate expires
const kUrgent = 7 * kDay;

// But for alarms, which every user sees: findings_of_clients.ts.
export function nodeFindings(node: Node): Finding[] {
  const found: Finding[] = [];
  const href = link(['nodes', node.name]);
  const add = (kind: string, tone: Finding['tone'], weight: number, title: string, reason: string, fix: string) =>
    found.push({ id: `node ${node.name} ${kind}`, tone, weight, title, reason, fix, href });
  if (node.running === false) add('down', 'bad', 1000, `Node ${node.name} is down`, 'The node does not respond.', 'Start the node and check the end of its log.');
  if (!node.mem_alarm && node.mem_used && node.mem_limit && node.mem_used / node.mem_limit > kNearLimit) {
    add('memory', 'warn', 400, `${node.name} is close to its memory limit`, `The node uses ${percent(node.mem_used / node.mem_limit)} of its ${bytes(node.mem_limit)} limit. At the limit, publishers are blocked.`,
      'Look for long queues and for many unacked messages.');
  }
  if (node.fd_used && node.fd_total && node.fd_used / node.fd_total > kNearLimit) {
    add('files', 'warn', 420, `${node.name} is running out of file descriptors`, `${count(node.fd_used)} of ${count(node.fd_total)} file descriptors are in use. At the limit, no new client can connect.`,
      'Raise the open file limit of the service, or find out which clients open so many connections.');
  }
  return found;
}

// Free bytes of a node's disk over time.
export interface DiskHistory {
  node: Node;
  age: number; // seconds that were asked for
}

interface Trend {
  perMillisecond: number;
  fits: number; // 0 to 1: how much of what happened the line explains
  span: number; // milliseconds
}

// The line that fits best.
export function trendOf(points: [at: number, value: number][]): Trend | undefined {
  if (points.length < 3) return undefined;
  const mean = (values: number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;
  const [x, y] = [mean(points.map(([at]) => at)), mean(points.map(([, value]) => value))];
  const sum = (of: (dx: number, dy: number) => number) => points.reduce((total, [at, value]) => total + of(at - x, value - y), 0);
  const [xx, xy, yy] = [sum((dx) => dx * dx), sum((dx, dy) => dx * dy), sum((_, dy) => dy * dy)];
  if (xx === 0 || yy === 0) return undefined;
  const times = points.map(([at]) => at);
  return { perMillisecond: xy / xx, fits: (xy * xy) / (xx * yy), span: Math.max(...times) - Math.min(...times) };
}

const kStraight = 0.8; // below it goes up and down rather than down
const kLeastLoss = 0.01; // of what is free, lost while it was looked at

interface Shrinking {
  node: Node;
  left: number; // milliseconds
  perDay: number;
  span: number;
}

// Nothing where there is no trend: too little history, up and down, or hardly anything.
function shrinking({ node, age }: DiskHistory): Shrinking[] {
  const samples = (node['disk_free_details'] as { samples?: { sample: number; timestamp: number }[] } | undefined)?.samples ?? [];
  const trend = trendOf(samples.filter(({ sample }) => sample > 0).map(({ sample, timestamp }) => [timestamp, sample]));
  const free = node.disk_free ?? 0;
  if (!trend || trend.fits < kStraight || trend.perMillisecond >= 0 || trend.span < (age * 1000) / 2) return [];
  if (-trend.perMillisecond * trend.span < free * kLeastLoss) return [];
  const left = Math.max(0, free - (node.disk_free_limit ?? 0)) / -trend.perMillisecond;
  return left < kSoon ? [{ node, left, perDay: -trend.perMillisecond * kDay, span: trend.span }] : [];
}

function littleDisk(node: Node): Finding[] {
  if (!node.disk_free || !node.disk_free_limit || node.disk_free >= 3 * node.disk_free_limit) return [];
  return [
    {
      id: `node ${node.name} disk`,
      tone: 'warn',
      weight: 450,
      title: `${node.name} is low on disk space`,
      reason: `Free disk space is ${bytes(node.disk_free)}. Below ${bytes(node.disk_free_limit)}, publishers are blocked.`,
      fix: 'Free up disk space.',
      href: link(['nodes', node.name]),
    },
  ];
}

// One of each node: when its disk is full by the shortest of what its histories say, else that little
// is left. An alarm says it already.
export function diskFindings(histories: DiskHistory[]): Finding[] {
  const worst = new Map<string, Shrinking>();
  const nodes = new Map(histories.map(({ node }) => [node.name, node]));
  for (const one of histories.flatMap(shrinking)) {
    if (one.left < (worst.get(one.node.name)?.left ?? Infinity)) worst.set(one.node.name, one);
  }
  return [...nodes.values()].filter((node) => !node.disk_free_alarm).flatMap((node) => {
    const shrinks = worst.get(node.name);
    return shrinks ? [fullSoon(shrinks)] : littleDisk(node);
  });
}

function fullSoon({ node, left, perDay, span }: Shrinking): Finding {
  return {
    id: `node ${node.name} disk`,
    tone: left < kDay ? 'bad' : 'warn',
    weight: left < kDay ? 650 : 430,
    title: `The disk of ${node.name} will be full in about ${duration(left)}`,
    reason: `Free disk space is ${bytes(node.disk_free)} and is falling by ${bytes(perDay)} per day, based on the last ${duration(span)}. Below ${bytes(node.disk_free_limit)}, publishers are blocked.`,
    fix: 'Find the queues that are growing and limit them with a policy, or free up disk space.',
    href: link(['nodes', node.name]),
  };
}

// Ports of a node whose certificates end in the same second have the same one.
export function certificateFindings(listeners: Listener[], now: number): Finding[] {
  const certificates = new Map<string, Listener[]>();
  for (const one of listeners) {
    const id = `certificate ${one.node} ${one.certificate_expires_at}`;
    certificates.set(id, [...(certificates.get(id) ?? []), one]);
  }
  return [...certificates].flatMap(([id, ports]) => {
    const [listener] = ports as [Listener];
    const at = listener.certificate_expires_at;
    if (at === undefined || at - now > kExpiring) return [];
    const name = ports.map((one) => `${one.protocol} on port ${one.port}`).join(' and ');
    const isUrgent = at - now < kUrgent;
    const who = ports.some((one) => one.protocol === 'clustering') ? 'other nodes and clients' : 'clients';
    return [
      {
        id,
        tone: isUrgent ? 'bad' : 'warn',
        weight: at < now ? 870 : isUrgent ? 750 : 500,
        title: at < now ? `The certificate of ${name} has expired` : `The certificate of ${name} expires in ${duration(at - now)}`,
        reason: at < now ? `Since ${time(at)}, ${who} that verify the certificate cannot connect.` : `After ${time(at)}, ${who} that verify the certificate will not be able to connect.`,
        fix: 'Replace the certificate and key files. The server reloads them automatically.',
        href: link(['nodes', listener.node]),
      } satisfies Finding,
    ];
  });
}
