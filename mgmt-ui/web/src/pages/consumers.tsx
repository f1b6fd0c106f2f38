import type { JSX } from 'preact';
import { type Consumer, isSubscription } from '../api/types';
import { Badge, Table, YesNo } from '../ui/status';
import { type Column, RowTable } from '../ui/table';
import { count, duration } from '../ui/value';
import { CancelConsumer } from './cancel_consumer';
import { ChannelName, QueueLink, VhostBelow } from './links';
import { Credit } from './sessions';
import { VhostList } from './vhost_list';

const holderOf = (one: Consumer): string | undefined => one.channel_details?.name || one.channel_details?.connection_name;

const isLink = (one: Consumer): boolean => one.channel_details?.container_id !== undefined;

function Limit(props: { consumer: Consumer }): JSX.Element {
  const { consumer } = props;
  if (isSubscription(consumer)) return <>–</>;
  if (!isLink(consumer)) return <>{consumer.prefetch_count ? count(consumer.prefetch_count) : '∞'}</>;
  if (consumer.link_credit === undefined) return <>–</>;
  return <>{consumer.link_credit > 0 && <span class="muted">credit </span>}<Credit credit={consumer.link_credit} isWindowClosed={consumer.session_window_closed} /></>;
}

function limitLabel(rows: Consumer[]): string {
  return !rows.some(isLink) ? 'Prefetch' : rows.every(isLink) ? 'Link credit' : 'Prefetch or credit';
}

const kColumns: Column<Consumer>[] = [
  { id: 'vhost', label: 'Virtual host', sort: 'queue.vhost', cell: (one) => one.queue.vhost },
  { id: 'queue', label: 'Queue', sort: 'queue.name', key: (one) => one.queue.name, narrow: true, cell: (one) => <div class="name"><QueueLink vhost={one.queue.vhost} name={one.queue.name} /><VhostBelow vhost={one.queue.vhost} /></div> },
  { id: 'tag', label: 'Tag', sort: 'consumer_tag', key: (one) => one.consumer_tag, cell: (one) => <div class="tag"><code>{one.consumer_tag}</code></div> },
  { id: 'channel', label: 'Channel', sort: 'channel_details.name', key: (one) => one.channel_details?.name ?? '', narrow: true, cell: (one) => <ChannelName name={one.channel_details?.name} connection={one.channel_details?.connection_name} client={one.channel_details?.user_provided_name} /> },
  { id: 'user', label: 'User', sort: 'channel_details.user', cell: (one) => one.channel_details?.user ?? '–' },
  { id: 'ack', label: 'Acks', sort: 'ack_required', cell: (one) => (isSubscription(one) ? '–' : one.ack_required ? 'manual' : 'automatic') },
  { id: 'exclusive', label: 'Exclusive', sort: 'exclusive', cell: (one) => <YesNo value={one.exclusive} /> },
  { id: 'prefetch', label: 'Prefetch', sort: 'prefetch_count', key: (one) => one.link_credit ?? one.prefetch_count, number: true, cell: (one) => <Limit consumer={one} /> },
  { id: 'active', label: 'Activity', sort: 'activity_status', cell: (one) => <Badge tone={one.active === false ? 'quiet' : 'good'}>{(one.activity_status ?? 'up').replaceAll('_', ' ')}</Badge> },
  { id: 'timeout', label: 'Timeout', sort: 'consumer_timeout', number: true, shown: false, title: 'how long the consumer may hold a message without acknowledging it', cell: (one) => duration(one.consumer_timeout) },
  { id: 'arguments', label: 'Arguments', cell: (one) => <Table value={one.arguments} /> },
  { id: 'actions', label: '', narrow: true, cell: (one) => <CancelConsumer consumer={one} /> },
];

// With these two columns, the list would push its buttons off a laptop's screen.
const kListColumns = kColumns.map((column) => (['exclusive', 'arguments'].includes(column.id) ? { ...column, shown: false } : column));

// Of one queue or one channel, without the columns that would be the same in each row.
export function ConsumerRows(props: { rows: Consumer[] | undefined; without: string[]; empty: string }) {
  const shown = kColumns.filter((column) => column.shown !== false && !props.without.includes(column.id));
  return (
    <RowTable
      label="Consumers"
      rows={props.rows ?? []}
      rowKey={(one) => `${holderOf(one)}\n${one.consumer_tag}`}
      empty={props.empty}
      columns={shown.map((column) => (column.id === 'prefetch' ? { ...column, label: limitLabel(props.rows ?? []) } : column))}
    />
  );
}

export function Consumers() {
  return (
    <VhostList
      title="Consumers"
      base="/consumers"
      columns={kListColumns}
      rowKey={(one: Consumer) => `${holderOf(one)}\n${one.queue.vhost}\n${one.queue.name}\n${one.consumer_tag}`}
      sort="queue"
      empty="There are no consumers."
    />
  );
}
