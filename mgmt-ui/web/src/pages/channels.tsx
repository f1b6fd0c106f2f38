import type { ComponentChildren } from 'preact';
import { path } from '../api/client';
import { useLive } from '../api/live';
import { type Channel, rateOf } from '../api/types';
import { Badge, Facts, Panel, State } from '../ui/status';
import { type Column, RowTable } from '../ui/table';
import { count, rate, time } from '../ui/value';
import { ConsumerRows } from './consumers';
import { Figures } from './figures';
import { ClientName, clientTitle, ConnectionLink } from './links';
import { ObjectPage } from './object_page';
import { busy, ChartPanel, kMessageRates, rateSeries, useRange, withHistory } from './rates';
import { Sessions } from './sessions';
import { Places } from './traffic';
import { UnackedOfChannel } from './unacked';
import { VhostList } from './vhost_list';

// A session of AMQP 1.0 has neither modes nor a prefetch.
const isSession = (channel: Channel): boolean => channel.connection_details?.container_id !== undefined;

function Mode(props: { channel: Channel }) {
  if (isSession(props.channel)) return <Badge title="a session of AMQP 1.0">session</Badge>;
  return (
    <>
      {props.channel.confirm && <Badge title="publisher confirms">confirm</Badge>}
      {props.channel.transactional && <Badge>tx</Badge>}
    </>
  );
}

const kColumns: Column<Channel>[] = [
  { id: 'vhost', label: 'Virtual host', sort: 'vhost', cell: (one) => one.vhost },
  { id: 'name', label: 'Channel', sort: 'name', key: (one) => one.name, narrow: true, cell: (one) => <ClientName page="channels" name={one.name} client={one.connection_details?.user_provided_name} /> },
  { id: 'user', label: 'User', sort: 'user', key: (one) => one.user ?? '', cell: (one) => one.user },
  { id: 'mode', label: 'Mode', cell: (one) => <Mode channel={one} /> },
  { id: 'state', label: 'State', sort: 'state', key: (one) => one.state ?? '', cell: (one) => <State state={one.state} idleSince={one.idle_since} /> },
  { id: 'consumers', label: 'Consumers', sort: 'consumer_count', key: (one) => one.consumer_count ?? 0, number: true, cell: (one) => count(one.consumer_count) },
  { id: 'unacked', label: 'Unacked', sort: 'messages_unacknowledged', key: (one) => one.messages_unacknowledged ?? 0, number: true, narrow: true, cell: (one) => count(one.messages_unacknowledged) },
  { id: 'unconfirmed', label: 'Unconfirmed', sort: 'messages_unconfirmed', key: (one) => one.messages_unconfirmed ?? 0, number: true, cell: (one) => count(one.messages_unconfirmed) },
  { id: 'prefetch', label: 'Prefetch', sort: 'prefetch_count', key: (one) => one.prefetch_count ?? 0, number: true, cell: (one) => (isSession(one) ? '–' : one.prefetch_count ? count(one.prefetch_count) : '∞') },
  { id: 'global', label: 'Global prefetch', sort: 'global_prefetch_count', key: (one) => one.global_prefetch_count ?? 0, number: true, shown: false, title: 'limit shared by all consumers on the channel', cell: (one) => (isSession(one) ? '–' : one.global_prefetch_count ? count(one.global_prefetch_count) : '∞') },
  { id: 'uncommitted', label: 'Uncommitted', sort: 'messages_uncommitted', number: true, shown: false, cell: (one) => count(one.messages_uncommitted) },
  { id: 'publish', label: 'Publish', sort: 'message_stats.publish_details.rate', number: true, cell: (one) => rate(rateOf(one.message_stats, 'publish') ?? 0) },
  { id: 'confirm', label: 'Confirm', sort: 'message_stats.confirm_details.rate', number: true, shown: false, cell: (one) => rate(rateOf(one.message_stats, 'confirm') ?? 0) },
  { id: 'returned', label: 'Returned', sort: 'message_stats.return_unroutable_details.rate', number: true, shown: false, title: 'unroutable messages returned to the publisher', cell: (one) => rate(rateOf(one.message_stats, 'return_unroutable') ?? 0) },
  { id: 'dropped', label: 'Dropped', sort: 'message_stats.drop_unroutable_details.rate', number: true, shown: false, title: 'unroutable messages that were dropped', cell: (one) => rate(rateOf(one.message_stats, 'drop_unroutable') ?? 0) },
  { id: 'redelivered', label: 'Redelivered', sort: 'message_stats.redeliver_details.rate', number: true, shown: false, cell: (one) => rate(rateOf(one.message_stats, 'redeliver') ?? 0) },
  { id: 'deliver', label: 'Deliver', sort: 'message_stats.deliver_get_details.rate', number: true, cell: (one) => rate(rateOf(one.message_stats, 'deliver_get') ?? 0) },
  { id: 'ack', label: 'Ack', sort: 'message_stats.ack_details.rate', number: true, cell: (one) => rate(rateOf(one.message_stats, 'ack') ?? 0) },
];

export function ChannelRows(props: { channels: Channel[] | undefined }) {
  return (
    <RowTable
      label="Channels"
      columns={kColumns.filter((column) => column.shown !== false && column.id !== 'vhost' && column.id !== 'user')}
      rows={props.channels}
      rowKey={(one) => one.name}
      empty="No channel is open."
    />
  );
}

export function Channels() {
  return (
    <VhostList
      title="Channels"
      base="/channels"
      ofVhost={(vhost) => '/vhosts' + path(vhost) + '/channels'}
      columns={kColumns}
      rowKey={(one: Channel) => one.name}
      empty="No channel is open."
    />
  );
}

function settingsOf(channel: Channel): [string, ComponentChildren][] {
  return [
    ['Mode', channel.confirm || channel.transactional ? <Mode channel={channel} /> : <span class="muted">plain</span>],
    ['Prefetch', channel.prefetch_count ? count(channel.prefetch_count) : 'unlimited'],
    ['Global prefetch', channel.global_prefetch_count ? count(channel.global_prefetch_count) : 'unlimited'],
    ['Uncommitted publishes', count(channel.messages_uncommitted)],
    ['Uncommitted acks', count(channel.acks_uncommitted)],
  ];
}

// Columns that say the same of all its consumers.
const kKnownOfChannel = ['vhost', 'channel', 'user'];

export function ChannelPage(props: { name: string }) {
  const range = useRange();
  const live = useLive<Channel>(withHistory('/channels' + path(props.name), ['msg_rates'], range));
  return (
    <ObjectPage
      kind={(channel) => (isSession(channel) ? 'Session' : 'Channel')}
      name={props.name}
      title={(channel) => clientTitle(channel.name, channel.connection_details?.user_provided_name)}
      live={live}
      aside={(channel) => (
        <>
          <State state={channel.state} idleSince={channel.idle_since} />
          {range.choice}
        </>
      )}
    >
      {(channel) => (
        <>
          <Figures
            label="Now"
            figures={[
              { name: 'Unacked', value: count(channel.messages_unacknowledged) },
              { name: 'Unconfirmed', value: count(channel.messages_unconfirmed) },
              { name: 'Consumers', value: count(channel.consumer_count) },
              { name: 'Publish', value: rate(rateOf(channel.message_stats, 'publish') ?? 0) },
              { name: 'Deliver and get', value: rate(rateOf(channel.message_stats, 'deliver_get') ?? 0) },
              { name: 'Ack', value: rate(rateOf(channel.message_stats, 'ack') ?? 0) },
            ]}
          />
          <div class="charts">
            <ChartPanel title="Message rates" unit="rate" series={busy(rateSeries(channel.message_stats, kMessageRates))} />
            <Panel title="Details">
              <Facts
                facts={[
                  ['Connection', <ConnectionLink name={channel.connection_details?.name}>{channel.connection_details?.user_provided_name}</ConnectionLink>],
                  ['User', channel.user ?? '–'],
                  ['Virtual host', channel.vhost ?? '–'],
                  ...(isSession(channel) ? [] : settingsOf(channel)),
                  ['Idle since', channel.idle_since ? time(channel.idle_since) : '–'],
                ]}
              />
            </Panel>
          </div>
          {isSession(channel) && <Sessions connection={channel.connection_details?.name ?? ''} vhost={channel.vhost ?? '/'} channel={channel.name} />}
          <Panel title="Consumers">
            <ConsumerRows rows={channel.consumer_details} without={kKnownOfChannel} empty="This channel has no consumers." />
          </Panel>
          {!!channel.messages_unacknowledged && <UnackedOfChannel channel={channel.name} />}
          <div class="panels">
            <Places title="Publishes to" rows={channel.publishes} counter="publish" label="Publish" />
            <Places title="Receives from" rows={channel.deliveries} counter="deliver_get" label="Deliver and get" />
          </div>
        </>
      )}
    </ObjectPage>
  );
}
