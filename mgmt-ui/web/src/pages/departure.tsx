// What would become of queues and connections if a node stopped now.

import { path } from '../api/client';
import { useLive } from '../api/live';
import type { AffectedQueues } from '../api/types';
import { link } from '../route/route';
import { Badge, Panel, type Tone } from '../ui/status';
import { count, plural } from '../ui/value';

export interface Departure {
  without_majority: AffectedQueues;
  other_leader: AffectedQueues;
  away: AffectedQueues;
  gone: AffectedQueues;
  connections: number;
  handovers: number;
  leaders?: number;
}

export function QueueLinks(props: { queues: AffectedQueues }) {
  const { first, count: all } = props.queues;
  return (
    <>
      {first.map((queue, at) => (
        <span key={`${queue.vhost} ${queue.name}`}>
          {at > 0 && ', '}
          <a href={link(['queues', queue.vhost, queue.name])}>{queue.name}</a>
          {queue.vhost !== '/' && <span class="muted"> ({queue.vhost})</span>}
        </span>
      ))}
      {all > first.length && ` and ${count(all - first.length)} more`}
    </>
  );
}

function Effect(props: { queues: AffectedQueues; tone: Tone; word: string; what: string }) {
  if (!props.queues.count) return null;
  return (
    <li>
      <Badge tone={props.tone}>{props.word}</Badge> {plural(props.queues.count, 'queue')} {props.what}: <QueueLinks queues={props.queues} />
    </li>
  );
}

export function useDeparture(node: string): Departure | undefined {
  return useLive<Departure>('/coney/nodes' + path(node) + '/departure').data;
}

export function DeparturePanel({ departure: found }: { departure: Departure | undefined }) {
  if (!found) return null;
  const queues = [found.without_majority, found.other_leader, found.away, found.gone].some((some) => some.count > 0);
  return (
    <Panel title="If this node stopped now">
      <ul class="effects">
        <Effect queues={found.without_majority} tone="bad" word="no majority" what="would accept no messages until the node is back" />
        <Effect queues={found.gone} tone="bad" word="lost" what="would be lost, including all messages" />
        <Effect queues={found.away} tone="warn" word="unavailable" what="would be unavailable, including all messages, until the node is back" />
        <Effect queues={found.other_leader} tone="good" word="failover" what="would elect a leader on another node" />
        {!queues && <li>No queue would be affected.</li>}
        <li>{found.connections ? `${plural(found.connections, 'connection')} would be closed.` : 'No connection would be closed.'}</li>
      </ul>
    </Panel>
  );
}
