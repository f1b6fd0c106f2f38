// What a queue's own rules hold back: its largest and longest-blocked groups, and what is due when.

import type { Delivery, MessageGroup } from '../api/types';
import { Panel } from '../ui/status';
import { type Column, RowTable } from '../ui/table';
import { count, duration, plural, time } from '../ui/value';
import { ConnectionLink } from './links';

type Row = MessageGroup & { row: number };

function Holder({ group }: { group: MessageGroup }) {
  if (!group.holder) return <span class="muted">{group.awaits_retry ? 'waits for a retry' : '–'}</span>;
  return (
    <>
      <code>{group.holder.consumer_tag}</code> <ConnectionLink name={group.holder.connection_name} />
    </>
  );
}

const kColumns: Column<Row>[] = [
  { id: 'key', label: 'Group', key: (one) => one.key ?? '', cell: (one) => (one.key === null ? <span class="muted">not shown</span> : <code>{one.key}</code>) },
  { id: 'messages', label: 'Waiting', number: true, key: (one) => one.messages, cell: (one) => count(one.messages) },
  { id: 'in_flight', label: 'In flight', number: true, key: (one) => one.in_flight, title: 'unacked, requeued or waiting for a retry', cell: (one) => count(one.in_flight) },
  { id: 'blocked', label: 'Blocked for', number: true, key: (one) => one.blocked_ms ?? -1, cell: (one) => (one.blocked_ms === null ? '–' : duration(one.blocked_ms)) },
  { id: 'holder', label: 'Holder', key: (one) => one.holder?.consumer_tag ?? '', cell: (one) => <Holder group={one} /> },
];

const kDueColumns: Column<Delivery['due'][number]>[] = [
  { id: 'until', label: 'When', cell: (one) => (one.until === null ? 'Later' : `Due by ${time(one.until)}`) },
  { id: 'messages', label: 'Messages', number: true, cell: (one) => count(one.messages) },
];

export function DeliveryRules({ delivery }: { delivery: Delivery }) {
  const due = delivery.due.filter((each) => each.messages);
  return (
    <>
      {delivery.index_full && <p class="note warn">The node lacks the memory for more groups and delivery times, so newer messages wait until earlier ones have left.</p>}
      {delivery.holds_back && <p class="note">Consumers have room, and the ready messages wait for their groups or for the delivery rate.</p>}
      {delivery.group_count > 0 && (
        <Panel title="Longest-blocked and largest groups" aside={<span class="muted">{plural(delivery.group_count, 'group')} in all</span>}>
          <RowTable label="Message groups" rows={delivery.groups.map((group, row) => ({ ...group, row }))} rowKey={(one) => String(one.row)} empty="No group is large or blocked." columns={kColumns} />
        </Panel>
      )}
      {delivery.next_due_at !== null && (
        <Panel title="Delivery times" aside={<span class="muted">next at {time(delivery.next_due_at)}</span>}>
          <RowTable label="Delayed messages by time" rows={due} rowKey={(one) => String(one.until)} empty="No message is delayed." columns={kDueColumns} />
        </Panel>
      )}
    </>
  );
}
