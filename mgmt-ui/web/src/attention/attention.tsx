// What needs attention, watched from every page: the menu counts it, the page Now shows it, and there
// it is told what changes. Elsewhere it is asked now and then: a browser has few connections, and a
// stream for it would keep one.

import { createContext, type ComponentChildren } from 'preact';
import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import { withQuery, type ApiError } from '../api/client';
import { type Live, type Pace, useLive } from '../api/live';
import type { Alarm, Connection, LoginBackend, Node, Overview, Queue, Replication, Unroutable } from '../api/types';
import { type Unacked, unackedPath } from '../pages/unacked';
import { withHistory } from '../pages/rates';
import { isMonitoring, may } from '../session/session';
import type { Page } from '../ui/table';
import type { Finding } from './finding';
import { alarmFindings, unroutableFindings } from './findings_of_clients';
import { loginFindings } from './findings_of_logins';
import { certificateFindings, diskFindings, nodeFindings } from './findings_of_node';
import { queueFindings } from './findings_of_queue';
import { replicaFindings } from './findings_of_replicas';
import { type Row, rowsOf } from './rows';
import { isOver, type Kept, kLinger, steady } from './steady';

export interface Attention {
  rows: Row[];
  isKnown: boolean; // everything has been answered once
  queues: number;
  readAt: number | undefined;
  error: ApiError | undefined;
}

const kNothing: Attention = { rows: [], isKnown: false, queues: 0, readAt: undefined, error: undefined };
const Context = createContext<Attention>(kNothing);
export const useAttention = (): Attention => useContext(Context);

const kElsewhere = 10; // seconds between two looks
const kLoginsEvery = 5; // seconds; a stream has room for only so many views
const kQueueColumns = [
  'name', 'vhost', 'type', 'state', 'paused', 'consumers', 'consumer_capacity', 'messages', 'messages_ready', 'messages_unacknowledged', 'messages_details', 'oldest_ready_age_ms',
  'message_stats', 'dead_letters_details', 'arguments', 'effective_policy_definition',
].join();

// The queues that may be in trouble are among the first of these orders.
function useQueues(sort: string, look: Pace) {
  return useLive<Page<Queue>>(withQuery('/queues', { page: 1, page_size: 100, sort, sort_reverse: true, columns: kQueueColumns }), look);
}

const kHeldLimit = 1_000; // of a queue's unacked messages are looked at

// Nothing where nothing is held, or where the user may not look.
function useHeld(queue: Queue | undefined, look: Pace): Live<Unacked> {
  const isSeen = queue && (queue.messages_unacknowledged ?? 0) > 0 && may('read', queue.vhost, queue.name);
  return useLive<Unacked>(isSeen ? unackedPath(queue.vhost, queue.name, kHeldLimit) : undefined, look);
}

// How free the nodes' disks have been.
const kDiskRanges = [
  { age: 3600, increment: 60 },
  { age: 28_800, increment: 600 },
] as const;

function useNodes(range: { age: number; increment: number }, look: Pace): Live<Node[]> {
  return useLive<Node[]>(isMonitoring() ? withHistory('/nodes', ['node_stats'], range) : undefined, look);
}

const keyOf = (queue: Queue) => `${queue.vhost}\n${queue.name}`;

function useFindings(look: Pace): { findings: Finding[]; longest: Live<Page<Queue>>; isKnown: boolean; error: ApiError | undefined } {
  const nodes = kDiskRanges.map((range) => useNodes(range, look));
  const [longest, growing, dying, holding] = ['messages', 'messages_details.rate', 'message_stats.dead_letter_details.rate', 'messages_unacknowledged'].map((sort) => useQueues(sort, look)) as [Live<Page<Queue>>, Live<Page<Queue>>, Live<Page<Queue>>, Live<Page<Queue>>];
  const held = [0, 1, 2].map((at) => useHeld(holding.data?.items[at], look));
  const connections = useLive<Page<Connection>>(withQuery('/connections', { page: 1, page_size: 100, sort: 'state' }), look);
  const overview = useLive<Overview>(isMonitoring() ? '/overview?columns=listeners' : undefined, look);
  const replication = useLive<Replication>(isMonitoring() ? '/coney/replication' : undefined, look);
  const logins = useLive<LoginBackend[]>(isMonitoring() ? '/coney/login/backends' : undefined, { every: look.every ?? kLoginsEvery });
  const alarms = useLive<Alarm[]>('/coney/alarms', look);
  const unroutable = useLive<Page<Unroutable>>(withQuery('/coney/unroutable', { page: 1, page_size: 100 }), look);
  const queues = new Map([holding, longest, growing, dying].flatMap((live) => live.data?.items ?? []).map((queue) => [keyOf(queue), queue]));
  const oldest = new Map(held.flatMap((live, at) => {
    const messages = live.data?.messages ?? [];
    return messages.length ? [[keyOf(holding.data!.items[at]!), messages.reduce((one, other) => (other.age > one.age ? other : one))] as const] : [];
  }));
  const now = Date.now();
  const all = [...nodes, longest, growing, dying, holding, ...held, connections, overview, replication, logins, alarms, unroutable];
  return {
    findings: [
      ...alarmFindings(alarms.data ?? [], connections.data?.items ?? []),
      ...(nodes[0]?.data ?? []).flatMap(nodeFindings),
      ...loginFindings(logins.data ?? [], now),
      ...replicaFindings(replication.data),
      ...diskFindings(nodes.flatMap((live, at) => (live.data ?? []).map((node) => ({ node, age: kDiskRanges[at]!.age })))),
      ...[...queues].flatMap(([key, queue]) => queueFindings({ queue, oldest: oldest.get(key) })),
      ...unroutableFindings(unroutable.data?.items ?? [], now),
      ...certificateFindings(overview.data?.listeners ?? [], now),
    ],
    longest,
    isKnown: !all.some((live) => live.isAwaited),
    error: longest.error ?? growing.error ?? nodes[0]?.error,
  };
}

// Empty until all is known: rows do not come one after the other.
function useRows(findings: Finding[], isKnown: boolean): Row[] {
  const kept = useRef<Kept[]>([]);
  const [, redraw] = useState(0);
  const now = Date.now();
  kept.current = isKnown ? steady(kept.current, findings, now) : [];
  // Where nothing else changes, what is over has to go all the same.
  const lingers = kept.current.some((one) => isOver(one, now));
  useEffect(() => {
    if (!lingers) return;
    const timer = setInterval(() => redraw((n) => n + 1), kLinger / 3);
    return () => clearInterval(timer);
  }, [lingers]);
  return rowsOf(kept.current, now);
}

export function AttentionProvider(props: { isLive: boolean; children: ComponentChildren }) {
  const { findings, longest, isKnown, error } = useFindings(props.isLive ? {} : { every: kElsewhere });
  const wasKnown = useRef(false);
  wasKnown.current ||= isKnown;
  const attention = { rows: useRows(findings, wasKnown.current), isKnown: wasKnown.current, queues: longest.data?.total_count ?? 0, readAt: longest.readAt, error };
  return <Context.Provider value={attention}>{props.children}</Context.Provider>;
}
