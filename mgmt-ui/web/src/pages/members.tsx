// The nodes that have a replicated queue: which one leads, and how far each of the others is.

import { path } from '../api/client';
import { useLive } from '../api/live';
import type { Queue } from '../api/types';
import { link } from '../route/route';
import { Badge, Panel } from '../ui/status';
import { RowTable } from '../ui/table';
import { count } from '../ui/value';

interface Status {
  'Node Name': string;
  'Raft State': string;
  Membership: string;
  'Last Log Index': number | null;
}

// A classic queue has mirrors beside its node, and names only those that run.
export const onlineOf = (queue: Queue): string[] => queue.online ?? [queue.node ?? '', ...(queue.slave_nodes ?? [])];
export const isReplicated = (queue: Queue): boolean => (queue.members?.length ?? 0) > 1 || queue.slave_nodes !== undefined;

const hasMajority = (queue: Queue): boolean => 2 * onlineOf(queue).length > (queue.members?.length ?? 0);

export function MembersBadge(props: { queue: Queue }) {
  const { queue } = props;
  const online = onlineOf(queue);
  const all = queue.members?.length ?? online.length;
  const title = `leader: ${queue.node}; online: ${online.join(', ')}`;
  if (online.length === all) return <Badge title={title}>{all} {all === 1 ? 'replica' : 'replicas'}</Badge>;
  return <Badge tone={hasMajority(queue) ? 'warn' : 'bad'} title={title}>{online.length} of {all} replicas</Badge>;
}

function Role(props: { runs: boolean; status: Status | undefined }) {
  if (!props.runs) return <Badge tone="bad">down</Badge>;
  if (!props.status) return <Badge>running</Badge>;
  if (props.status['Raft State'] === 'leader') return <Badge tone="good">leader</Badge>;
  return props.status.Membership === 'voter' ? <Badge>follower</Badge> : <Badge tone="warn">catching up</Badge>;
}

export function Members(props: { queue: Queue }) {
  const { queue } = props;
  // Only a leader can answer.
  const asked = hasMajority(queue) ? '/queues/quorum' + path(queue.vhost, queue.name) + '/status' : undefined;
  const told = useLive<Status[]>(asked).data ?? [];
  const statuses = new Map(asked ? told.map((one) => [one['Node Name'], one]) : []);
  const last = Math.max(0, ...told.map((one) => one['Last Log Index'] ?? 0));
  const lag = (status: Status | undefined) => (status ? count(last - (status['Last Log Index'] ?? 0)) : '–');
  return (
    <Panel title="Replicas">
      <RowTable
        label="Replicas"
        rows={[...new Set([...(queue.members ?? onlineOf(queue)), ...statuses.keys()])].sort()}
        rowKey={(node) => node}
        empty="The queue has no replicas."
        columns={[
          { id: 'node', label: 'Node', cell: (node) => <a href={link(['nodes', node])}>{node}</a> },
          { id: 'role', label: 'Role', cell: (node) => <Role runs={onlineOf(queue).includes(node)} status={statuses.get(node)} /> },
          { id: 'lag', label: 'Log entries behind', number: true, cell: (node) => lag(statuses.get(node)) },
        ]}
      />
    </Panel>
  );
}
