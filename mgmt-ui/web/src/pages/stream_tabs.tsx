// The tabs Publishers and Consumers of a stream.

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { path, withQuery } from '../api/client';
import { type Live, useLive } from '../api/live';
import type { StoredOffset, StreamDetails, StreamGroup, StreamGroupMember, StreamPublisher } from '../api/stream_types';
import { isSubscription, type Queue } from '../api/types';
import { useQuery } from '../route/route';
import { may } from '../session/session';
import { Dialog } from '../ui/dialog';
import { Age, Badge, Failure, Panel } from '../ui/status';
import { type Column, Filter, Pager, RowTable } from '../ui/table';
import { count, plural } from '../ui/value';
import { ConsumerRows } from './consumers';
import { ResetOffset } from './reset_offset';
import { kActivity, kConnection, kLag, kPublisherFigures, kPublisherName, kSubscriptionFigures, kSubscriptionName, lagInTime, NameText, publisherKey, StreamClientLink, subscriptionKey } from './stream_clients';

const kPageSize = 50;
const kLagInTime = { id: 'time', label: 'Lag in time', title: 'the age of the oldest unread message', number: true };

function useDetails(stream: Queue): Live<StreamDetails> {
  const [name] = useQuery('name');
  const [page] = useQuery('page');
  const where = withQuery('/coney/streams' + path(stream.vhost, stream.name), { name, page: Math.max(1, Number(page) || 1), page_size: kPageSize });
  return useLive<StreamDetails>(may('read', stream.vhost, stream.name) ? where : undefined);
}

function Trouble({ live }: { live: Live<StreamDetails> }): JSX.Element {
  return live.data ? <Age readAt={live.readAt} error={live.error} /> : <Failure error={live.error} />;
}

// A stream may keep thousands of names, which the server filters and paginates.
function NamesTable<Row extends { name: string }>(props: { label: string; rows: Row[]; total: number; columns: Column<Row>[]; empty: string }): JSX.Element {
  const [name] = useQuery('name');
  const [asked] = useQuery('page');
  const page = Math.max(1, Number(asked) || 1);
  return (
    <Panel title={props.label} aside={(name !== '' || props.total > 10) && <Filter label={`Filter ${props.label}`} name={name} />}>
      <RowTable label={props.label} rows={props.rows} rowKey={(one) => one.name} columns={props.columns} fitsPhone empty={name ? 'Nothing matches the filter.' : page > 1 ? 'This page is empty.' : props.empty} />
      <Pager page={page} pages={Math.max(page, Math.ceil(props.total / kPageSize))} />
    </Panel>
  );
}

type Writer = StreamDetails['writers'][number];

const kWriterColumns: Column<Writer>[] = [
  { id: 'name', label: 'Name', narrow: true, cell: (one) => <NameText name={one.name} /> },
  { id: 'id', label: 'Last publishing id', title: 'a message with this id or a lower one is a duplicate', number: true, narrow: true, cell: (one) => count(one.publishing_id) },
];

export function StreamPublishers({ stream }: { stream: Queue }): JSX.Element {
  const live = useDetails(stream);
  const listed = useLive<StreamPublisher[]>(may('read', stream.vhost, stream.name) ? undefined : '/stream/publishers' + path(stream.vhost, stream.name));
  return (
    <>
      <Trouble live={live} />
      <Failure error={listed.error} />
      <Panel title="Publishers">
        <RowTable label="Publishers" rows={live.data?.publishers ?? listed.data} rowKey={publisherKey} columns={[kPublisherName, kConnection, ...kPublisherFigures]} fitsPhone empty="No client of the stream protocol publishes to this stream. The overview shows what comes through exchanges." />
      </Panel>
      {live.data && <NamesTable label="Publishing ids" rows={live.data.writers} total={live.data.writer_count} columns={kWriterColumns} empty="No publisher with a name has written to this stream." />}
    </>
  );
}

type Subscription = StreamDetails['consumers'][number];

const kSubscriptionColumns: Column<Subscription>[] = [
  kSubscriptionName,
  kConnection,
  kActivity,
  kLag,
  { ...kLagInTime, narrow: true, key: (one) => one.lag_ms ?? 0, cell: (one) => (one.active ? lagInTime(one.lag_ms) : '–') },
  ...kSubscriptionFigures,
];

function Members({ members }: { members: StreamGroupMember[] }): JSX.Element {
  return (
    <>
      {members.map((member, at) => (
        <div key={at}>
          {member.connection_details ? <StreamClientLink connection={member.connection_details} /> : `a client of ${member.node}`}
          {member.state === 'silent' && <Badge tone="warn" title="It has not answered a hand-over, and is passed over.">silent</Badge>}
        </div>
      ))}
    </>
  );
}

function ActiveMember({ group }: { group: StreamGroup }): JSX.Element {
  const active = group.members.filter((one) => one.state === 'active');
  return active.length ? <Members members={active} /> : <Badge tone="warn" title="The group is waiting for a member to hand over.">none</Badge>;
}

function Standby({ group }: { group: StreamGroup }): JSX.Element {
  const others = group.members.filter((one) => one.state !== 'active');
  return others.length ? <Members members={others} /> : <span class="muted">none</span>;
}

const kGroupColumns: Column<StreamGroup>[] = [
  { id: 'name', label: 'Group', narrow: true, key: (one) => one.name, cell: (one) => <NameText name={one.name} /> },
  { id: 'active', label: 'Active member', narrow: true, cell: (one) => <ActiveMember group={one} /> },
  { id: 'standby', label: 'On standby', cell: (one) => <Standby group={one} /> },
  { id: 'partition', label: 'Partition', title: 'the index of this stream in the super stream', number: true, cell: (one) => (one.partition_index < 0 ? '–' : one.partition_index) },
];

// The queue also lists the subscriptions of connections that the user may not see.
const isRunning = (stream: Queue, name: string): boolean => stream.consumer_details?.some((one) => isSubscription(one) && one.arguments['name'] === name) ?? false;

function OffsetName({ stored, running }: { stored: StoredOffset; running: boolean }): JSX.Element {
  return (
    <div class="tag">
      <code>{stored.name}</code>{' '}
      {running && <Badge tone="good">running</Badge>}
      {!running && stored.lost > 0 && <Badge tone="bad" title={`Retention has deleted ${plural(stored.lost, 'message')} after this offset.`}>{count(stored.lost)} lost</Badge>}
    </div>
  );
}

function StoredOffsets({ stream, details }: { stream: Queue; details: StreamDetails }): JSX.Element {
  // The rows change their order and their page, and the dialog has to outlast that.
  const [chosen, choose] = useState<StoredOffset>();
  const close = (): void => choose(undefined);
  const columns: Column<StoredOffset>[] = [
    { id: 'name', label: 'Name', narrow: true, cell: (one) => <OffsetName stored={one} running={isRunning(stream, one.name)} /> },
    { id: 'offset', label: 'Offset', title: 'the last message that the consumer has processed', number: true, cell: (one) => count(one.offset) },
    { id: 'lag', label: 'Lag', title: 'the later messages in the stream', number: true, narrow: true, cell: (one) => <>{count(one.lag)}<div class="muted narrow-only">{lagInTime(one.lag_ms)}</div></> },
    { ...kLagInTime, cell: (one) => lagInTime(one.lag_ms) },
  ];
  if (may('write', details.vhost, details.name)) {
    columns.push({ id: 'actions', label: '', narrow: true, cell: (one) => <button type="button" class="small" onClick={() => choose(one)}>Reset</button> });
  }
  return (
    <>
      <NamesTable label="Stored offsets" rows={details.offsets} total={details.offset_count} columns={columns} empty="No consumer has stored an offset in this stream." />
      {chosen && (
        <Dialog title={`Reset the offset of ${chosen.name}`} close={close}>
          <ResetOffset stream={details} stored={details.offsets.find((one) => one.name === chosen.name) ?? chosen} isRunning={isRunning(stream, chosen.name)} close={close} />
        </Dialog>
      )}
    </>
  );
}

const kOfThisStream = ['vhost', 'queue'];

export function StreamConsumers({ stream }: { stream: Queue }): JSX.Element {
  const live = useDetails(stream);
  const details = live.data;
  if (!details) {
    return (
      <>
        <Trouble live={live} />
        {!may('read', stream.vhost, stream.name) && <p class="note">To see lags, groups and stored offsets, you need the permission to read this stream.</p>}
        {!live.isAwaited && <ConsumerRows rows={stream.consumer_details} without={kOfThisStream} empty="This stream has no consumers." />}
      </>
    );
  }
  // A user may be shown only some of the subscriptions with their details.
  const subscribers = new Set(details.consumers.map((one) => one.connection_details.name));
  const others = stream.consumer_details?.filter((one) => !subscribers.has(one.channel_details?.connection_name ?? '')) ?? [];
  return (
    <>
      <Trouble live={live} />
      <Panel title="Subscriptions">
        <RowTable label="Subscriptions" rows={details.consumers} rowKey={subscriptionKey} columns={kSubscriptionColumns} fitsPhone empty="No client of the stream protocol reads this stream." />
      </Panel>
      {details.groups.length > 0 && (
        <Panel title="Consumer groups">
          <RowTable label="Consumer groups" rows={details.groups} rowKey={(one) => one.name} columns={kGroupColumns} fitsPhone empty="" />
        </Panel>
      )}
      <StoredOffsets stream={stream} details={details} />
      {others.length > 0 && (
        <Panel title="Other consumers">
          <ConsumerRows rows={others} without={kOfThisStream} empty="" />
        </Panel>
      )}
    </>
  );
}
