// Who publishes, and who gets it: the ways that messages have taken lately, at the pages of exchanges,
// queues and channels.

import type { ComponentChildren } from 'preact';
import { path } from '../api/client';
import { useLive } from '../api/live';
import { type ChannelDetails, type Exchange, numberOf, type Place, rateOf, type Stats } from '../api/types';
import { exchangeSegment } from '../route/route';
import { Panel } from '../ui/status';
import { type Column, RowTable } from '../ui/table';
import { count, rate } from '../ui/value';
import { ClientName, clientTitle, ExchangeLink, QueueLink } from './links';

interface Way {
  stats: Stats;
}

// Of several counters the sum.
function counted(label: string, ...counters: string[]): Column<Way> {
  const sum = (of: (stats: Stats, counter: string) => number | undefined, stats: Stats) => counters.reduce((total, counter) => total + (of(stats, counter) ?? 0), 0);
  return {
    id: label,
    label,
    number: true,
    key: (one) => sum(rateOf, one.stats),
    cell: (one) => <span title={`${count(sum(numberOf, one.stats))} in total`}>{rate(sum(rateOf, one.stats))}</span>,
  };
}

function Ways<Row extends Way>(props: { title: string; rows: Row[] | undefined; rowKey: (row: Row) => string; columns: Column<Row>[] }) {
  if (!props.rows?.length) return null;
  return (
    <Panel title={props.title}>
      <RowTable label={props.title} rows={props.rows} rowKey={props.rowKey} columns={props.columns} empty="" />
    </Panel>
  );
}

interface OfChannel extends Way {
  channel_details: ChannelDetails;
}

const kChannel: Column<OfChannel>[] = [
  { id: 'client', label: 'Client', key: (one) => one.channel_details.name ?? '', cell: ({ channel_details: of }) => <ClientName page="channels" name={of.name} client={of.user_provided_name} /> },
  { id: 'user', label: 'User', key: (one) => one.channel_details.user ?? '', cell: (one) => one.channel_details.user },
];
const channelOf = (one: OfChannel) => one.channel_details.name ?? '';

export function Publishers(props: { rows: OfChannel[] | undefined }) {
  const columns = [...kChannel, counted('Publish', 'publish')];
  return <Ways title="Publishers" rows={props.rows} rowKey={channelOf} columns={columns} />;
}

export function Receivers(props: { rows: OfChannel[] | undefined }) {
  const columns = [...kChannel, counted('Deliver and get', 'deliver_get'), counted('Ack', 'ack')];
  return <Ways title="Deliveries" rows={props.rows} rowKey={channelOf} columns={columns} />;
}

interface ToPlace extends Way {
  queue?: Place;
  exchange?: Place;
}

function PlaceLink(props: { way: ToPlace }): ComponentChildren {
  const { queue, exchange } = props.way;
  if (queue) return <QueueLink vhost={queue.vhost} name={queue.name} />;
  return exchange ? <ExchangeLink vhost={exchange.vhost} name={exchange.name} /> : null;
}

const kPlace: Column<ToPlace> = { id: 'place', label: 'Name', key: (one) => (one.queue ?? one.exchange)?.name ?? '', cell: (one) => <div class="name"><PlaceLink way={one} /></div> };
const placeOf = (one: ToPlace) => JSON.stringify([one.queue, one.exchange]);

export function Places(props: { title: string; rows: ToPlace[] | undefined; counter: 'publish' | 'deliver_get'; label: string }) {
  return <Ways title={props.title} rows={props.rows} rowKey={placeOf} columns={[kPlace, counted(props.label, props.counter)]} />;
}

const kNamed = 5; // clients

// An exchange knows who publishes there, not which of it came to which queue.
function PublishersOf(props: { exchange: Place }) {
  const { vhost, name } = props.exchange;
  const live = useLive<Exchange>(`/exchanges${path(vhost, exchangeSegment(name))}?columns=incoming`);
  const names = [...new Set((live.data?.incoming ?? []).map(({ channel_details: of }) => of.user_provided_name ?? clientTitle(of.name ?? '', undefined)))];
  return <span>{names.slice(0, kNamed).join(', ')}{names.length > kNamed && ` and ${count(names.length - kNamed)} more`}</span>;
}

export function Sources(props: { rows: ToPlace[] | undefined }) {
  const columns: Column<ToPlace>[] = [
    { ...kPlace, label: 'Exchange' },
    counted('Publish', 'publish'),
    { id: 'by', label: 'Publishers to the exchange', cell: (one) => one.exchange && <PublishersOf exchange={one.exchange} /> },
  ];
  return <Ways title="Source exchanges" rows={props.rows} rowKey={placeOf} columns={columns} />;
}
