// The publishers and subscriptions of the stream protocol, on the pages of streams and of connections.

import type { JSX } from 'preact';
import { path } from '../api/client';
import { useLive } from '../api/live';
import type { StreamConnectionDetails, StreamConsumer, StreamPublisher } from '../api/stream_types';
import { link } from '../route/route';
import { Badge, Failure, Panel, Table } from '../ui/status';
import { type Column, RowTable } from '../ui/table';
import { count, duration } from '../ui/value';
import { ConnectionLink } from './links';

interface Client {
  queue: { name: string; vhost: string };
  connection_details: StreamConnectionDetails;
}

export const NameText = (props: { name: string | undefined }): JSX.Element =>
  props.name ? <div class="tag"><code>{props.name}</code></div> : <span class="muted">no name</span>;

export function StreamClientLink(props: { connection: StreamConnectionDetails | undefined }): JSX.Element {
  const { connection } = props;
  if (!connection) return <span class="muted">–</span>;
  return <div class="tag"><ConnectionLink name={connection.name}>{connection.user_provided_name || `${connection.peer_host}:${connection.peer_port}`}</ConnectionLink></div>;
}

export const lagInTime = (milliseconds: number | null): string => (milliseconds && milliseconds < 1000 ? '< 1s' : duration(milliseconds));

export const kConnection: Column<Client> = { id: 'connection', label: 'Connection', key: (one) => one.connection_details.user_provided_name ?? one.connection_details.name, cell: (one) => <StreamClientLink connection={one.connection_details} /> };
const kStream: Column<Client> = { id: 'stream', label: 'Stream', narrow: true, key: (one) => one.queue.name, cell: ({ queue }) => <div class="tag"><a href={link(['streams', queue.vhost, queue.name])}>{queue.name}</a></div> };

export const publisherKey = (one: StreamPublisher): string => `${one.connection_details.node}\n${one.connection_details.name}\n${one.publisher_id}`;
export const kPublisherName: Column<StreamPublisher> = { id: 'name', label: 'Name', narrow: true, key: (one) => one.reference, cell: (one) => <NameText name={one.reference} /> };
export const kPublisherFigures: Column<StreamPublisher>[] = [
  { id: 'id', label: 'Publisher id', number: true, key: (one) => one.publisher_id, cell: (one) => one.publisher_id },
  { id: 'published', label: 'Published', number: true, key: (one) => one.published, cell: (one) => count(one.published) },
  { id: 'confirmed', label: 'Confirmed', number: true, narrow: true, key: (one) => one.confirmed, cell: (one) => count(one.confirmed) },
  { id: 'errored', label: 'Refused', number: true, key: (one) => one.errored, cell: (one) => (one.errored ? <Badge tone="bad">{count(one.errored)}</Badge> : '0') },
];

function Activity({ consumer }: { consumer: StreamConsumer }): JSX.Element {
  if (!consumer.active) return <Badge title="Another member of its group is active.">standby</Badge>;
  if (consumer.credits === 0 && consumer.offset_lag > 0) return <Badge tone="warn" title="Nothing is delivered until the client grants more credit.">no credit</Badge>;
  return <Badge tone="good">active</Badge>;
}

const kShownElsewhere = ['name', 'single-active-consumer'];

export const subscriptionKey = (one: StreamConsumer): string => `${one.connection_details.node}\n${one.connection_details.name}\n${one.subscription_id}`;
export const kSubscriptionName: Column<StreamConsumer> = { id: 'name', label: 'Name', narrow: true, key: (one) => one.properties['name'] ?? '', cell: (one) => <NameText name={one.properties['name']} /> };
export const kLag: Column<StreamConsumer> = { id: 'lag', label: 'Lag', title: 'the messages that have not been delivered yet', number: true, narrow: true, key: (one) => one.offset_lag, cell: (one) => (one.active ? count(one.offset_lag) : <>–<div class="muted narrow-only">standby</div></>) };
export const kActivity: Column<StreamConsumer> = { id: 'state', label: 'State', key: (one) => one.activity_status, cell: (one) => <Activity consumer={one} /> };
export const kSubscriptionFigures: Column<StreamConsumer>[] = [
  { id: 'next', label: 'Next offset', number: true, key: (one) => one.next_offset, cell: (one) => (one.active ? count(one.next_offset) : '–') },
  { id: 'consumed', label: 'Delivered', number: true, key: (one) => one.consumed, cell: (one) => count(one.consumed) },
  { id: 'credit', label: 'Credit', title: 'the chunks that may be delivered', number: true, key: (one) => one.credits, cell: (one) => count(one.credits) },
  { id: 'properties', label: 'Properties', cell: (one) => <Table value={Object.fromEntries(Object.entries(one.properties).filter(([key]) => !kShownElsewhere.includes(key)))} /> },
];

const kSubscriptionId: Column<StreamConsumer> = { id: 'id', label: 'Subscription id', number: true, key: (one) => one.subscription_id, cell: (one) => one.subscription_id };

export function ClientsOfStreamConnection(props: { vhost: string; connection: string }): JSX.Element {
  const base = '/stream/connections' + path(props.vhost, props.connection);
  const publishers = useLive<StreamPublisher[]>(base + '/publishers');
  const subscriptions = useLive<StreamConsumer[]>(base + '/consumers');
  return (
    <>
      <Panel title="Publishers">
        <Failure error={publishers.data ? undefined : publishers.error} />
        <RowTable label="Publishers" rows={publishers.data} rowKey={publisherKey} columns={[kStream, { ...kPublisherName, narrow: false }, ...kPublisherFigures]} fitsPhone empty="This connection has no publishers." />
      </Panel>
      <Panel title="Subscriptions">
        <Failure error={subscriptions.data ? undefined : subscriptions.error} />
        <RowTable label="Subscriptions" rows={subscriptions.data} rowKey={subscriptionKey} columns={[kStream, { ...kSubscriptionName, narrow: false }, kSubscriptionId, { ...kActivity, narrow: true }, kLag, ...kSubscriptionFigures]} fitsPhone empty="This connection has no subscriptions." />
      </Panel>
    </>
  );
}
