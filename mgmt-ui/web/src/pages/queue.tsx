// One queue: how it is, what it is bound to, who consumes, and what can be done with it.

import { useRef } from 'preact/hooks';
import { path, withQuery } from '../api/client';
import { useLive } from '../api/live';
import { type Binding, isUncounted, type Queue, rateOf, type Stats } from '../api/types';
import { howToSpeedUp } from '../attention/consumers_pace';
import { link, useQuery } from '../route/route';
import { may } from '../session/session';
import type { Series } from '../ui/chart';
import { DialogButton } from '../ui/dialog';
import { Facts, Failure, Panel, Table, YesNo } from '../ui/status';
import { Tabs } from '../ui/tabs';
import { bytes, count, duration, percent, rate, time } from '../ui/value';
import { AddBinding, BindingsTable } from './bindings';
import { ConsumerRows } from './consumers';
import { DeadLetterWorkbench } from './dead_letters';
import { DeliveryRules } from './delivery';
import { EffectiveArguments } from './effective_arguments';
import { Figures } from './figures';
import { ConnectionLink } from './links';
import { GetMessages } from './get_messages';
import { History } from './history';
import { isReplicated, Members } from './members';
import { MessageExplorer } from './message_explorer';
import { ObjectPage } from './object_page';
import { PublishMessage } from './publish_message';
import { QueueActions } from './queue_actions';
import { ifCounted, QueueState } from './queues';
import { busy, ChartPanel, kLengths, rateSeries, useRange, valueSeries, withHistory } from './rates';
import { StreamConsumers, StreamPublishers } from './stream_tabs';
import { StreamFacts } from './streams';
import { Receivers, Sources } from './traffic';
import { UnackedOfQueue } from './unacked';

const kQueueRates: [string, string, number][] = [
  ['publish', 'publish', 2],
  ['deliver', 'deliver (manual ack)', 1],
  ['deliver_no_ack', 'deliver (auto ack)', 6],
  ['get', 'get (manual ack)', 4],
  ['get_no_ack', 'get (auto ack)', 4],
  ['ack', 'ack', 3],
  ['redeliver', 'redelivered', 5],
];

function Details(props: { queue: Queue }) {
  const { queue } = props;
  return (
    <Facts
      facts={[
        ['Type', queue.type ?? '–'],
        ['Durable', <YesNo value={queue.durable} />],
        ['Auto-delete', <YesNo value={queue.auto_delete} />],
        ['Exclusive', <YesNo value={queue.exclusive} />],
        ['Arguments', <Table value={queue.arguments} />],
        ['Policy', queue.policy ? <a href={link(['policies'], { vhost: queue.vhost, name: queue.policy })}>{queue.policy}</a> : <span class="muted">none</span>],
        ['Operator policy', queue.operator_policy ?? <span class="muted">none</span>],
        ['Node', queue.node ?? '–'],
        ['Idle since', queue.idle_since ? time(queue.idle_since) : '–'],
      ]}
    />
  );
}

function Holdings(props: { queue: Queue }) {
  const { queue } = props;
  return (
    <Facts
      facts={[
        ['Total bytes', bytes(queue.message_bytes)],
        ['Bytes ready', bytes(queue.message_bytes_ready)],
        ['Bytes unacked', bytes(queue.message_bytes_unacknowledged)],
        ['Bytes persistent', bytes(queue.message_bytes_persistent)],
        ['Persistent', count(queue.messages_persistent)],
        ['In memory', count(queue.messages_ram)],
        ['Memory', bytes(queue.memory)],
        ['Head message timestamp', queue.head_message_timestamp ? time(queue.head_message_timestamp * 1000) : '–'],
      ]}
    />
  );
}

// Columns that say the same of all its consumers.
const kKnownOfQueue = ['vhost', 'queue'];

function QueueConsumers(props: { queue: Queue }) {
  const { queue } = props;
  return (
    <>
      {!!queue.consumers && (
        <p class="note">
          Consumer capacity is {percent(queue.consumer_capacity)}. This is the share of time in which the queue could deliver a message immediately.{' '}
          {!!queue.messages_ready && !queue.delivery?.holds_back && howToSpeedUp(queue)}
        </p>
      )}
      <ConsumerRows rows={queue.consumer_details} without={kKnownOfQueue} empty="This queue has no consumers." />
    </>
  );
}

// How long the oldest ready message has waited, in seconds; 0 where none waits.
function agesOf(queue: Queue): Series[] {
  const samples = queue.oldest_ready_age_ms_details?.samples ?? [];
  if (samples.length < 2) return [];
  return [{ label: 'age', color: 4, points: samples.map(({ sample, timestamp }) => [timestamp, sample / 1000] as [number, number]).reverse() }];
}

const kReasons: [reason: string, color: number][] = [
  ['rejected', 5],
  ['expired', 2],
  ['maxlen', 4],
  ['delivery_limit', 1],
];

// What dies, by why it does.
function deathsOf(queue: Queue): Series[] {
  const stats: Stats = {};
  for (const [reason, total] of Object.entries(queue.dead_letters ?? {})) {
    stats[reason] = total;
    stats[`${reason}_details`] = queue.dead_letters_details?.[reason];
  }
  return rateSeries(stats, kReasons.filter(([reason]) => reason in stats).map(([reason, color]) => [reason, reason.replace('_', ' '), color]));
}

function DeadLetters(props: { queue: Queue }) {
  const series = deathsOf(props.queue);
  const totals = Object.entries(props.queue.dead_letters ?? {});
  if (!totals.length) return null;
  return (
    <div class="charts">
      <ChartPanel title="Dead letters" series={series} unit="rate" />
      <Panel title="Dead letters since startup">
        <Facts facts={totals.map(([reason, total]) => [reason.replace('_', ' '), count(total)])} />
      </Panel>
    </div>
  );
}

function QueueOverview(props: { queue: Queue }) {
  const { queue } = props;
  const isStream = queue.type === 'stream';
  return (
    <>
      {!isUncounted(queue) && (
        <div class="charts">
          <ChartPanel title="Messages" series={valueSeries(queue as never, isStream ? kLengths.slice(0, 1) : kLengths)} unit="count" />
          <ChartPanel title="Rates" series={busy(rateSeries(queue.message_stats, kQueueRates))} unit="rate" />
          {!isStream && <ChartPanel title="Age of the oldest message" series={agesOf(queue)} unit="seconds" />}
        </div>
      )}
      {queue.delivery && <DeliveryRules delivery={queue.delivery} />}
      <DeadLetters queue={queue} />
      {isReplicated(queue) && <Members queue={queue} />}
      <div class="panels">
        <Panel title="Details">
          <Details queue={queue} />
        </Panel>
        {isUncounted(queue) ? null : isStream ? (
          <StreamFacts queue={queue} />
        ) : (
          <Panel title="Contents">
            <Holdings queue={queue} />
          </Panel>
        )}
      </div>
      <div class="panels">
        <Sources rows={queue.incoming} />
        <Receivers rows={queue.deliveries} />
      </div>
      <EffectiveArguments path={'/queues' + path(queue.vhost, queue.name)} />
    </>
  );
}

function QueueBindings(props: { queue: Queue }) {
  const { vhost, name } = props.queue;
  const bindings = useLive<Binding[]>('/queues' + path(vhost, name) + '/bindings');
  return (
    <Panel
      title="Bindings to this queue"
      aside={
        may('write', vhost, name) && (
          <DialogButton label="Bind" title={`Bind ${name} to an exchange`} wide>
            {(close) => <AddBinding vhost={vhost} destination={name} destinationType="queue" close={close} />}
          </DialogButton>
        )
      }
    >
      <Failure error={bindings.data ? undefined : bindings.error} />
      <BindingsTable bindings={bindings.data} shows="source" />
    </Panel>
  );
}

// A stream keeps the messages that have been read, so none of them is ready or waits.
function lengthsOf(queue: Queue): { name: string; value: string }[] {
  if (queue.type === 'stream') return [{ name: 'Messages', value: count(queue.messages) }, { name: 'Size', value: bytes(queue.message_bytes) }];
  return [
    { name: 'Ready', value: count(queue.messages_ready) },
    { name: 'Unacked', value: count(queue.messages_unacknowledged) },
    ...(queue.messages_delayed ? [{ name: 'Delayed', value: count(queue.messages_delayed) }] : []),
    { name: 'Total', value: count(queue.messages) },
    { name: 'Oldest ready', value: duration(queue.oldest_ready_age_ms) },
  ];
}

// `bindings`: how many there are but for that of the default exchange.
function QueueBody(props: { queue: Queue; bindings: number | undefined }) {
  const { queue, bindings } = props;
  const owner = queue.owner_pid_details as { name?: string; user_provided_name?: string } | undefined;
  // The open tab outlasts a change of leader, so that its selection and its dialogs are not lost.
  const [tab] = useQuery('tab');
  const keptTab = useRef<typeof tab | undefined>(undefined);
  if (!isUncounted(queue)) keptTab.current = tab;
  const canRead = (id: string) => may('read', queue.vhost, queue.name) && (!isUncounted(queue) || id === keptTab.current);
  const isStream = queue.type === 'stream';
  const canPublish = may('write', queue.vhost, '') && !queue.internal;
  return (
    <>
      {queue.exclusive && owner?.name && (
        <p class="note">
          This queue is exclusive to the connection <ConnectionLink name={owner.name}>{owner.user_provided_name}</ConnectionLink> and is deleted when that connection closes.
        </p>
      )}
      {queue.state === 'down' && <p class="note warn">The messages of this queue are unavailable until its node {queue.node} serves it again.</p>}
      {queue.state === 'minority' && <p class="note warn">The messages of this queue are unavailable until a majority of its replicas is connected.</p>}
      {queue.internal && <p class="note">The broker keeps the sessions or the retained messages of MQTT in this queue. Its messages are no backlog.</p>}
      <Figures
        label="Now"
        figures={[
          ...lengthsOf(queue),
          { name: 'Consumers', value: count(queue.consumers), more: queue.consumers && queue.type !== 'stream' ? `capacity ${percent(queue.consumer_capacity)}` : undefined },
          { name: 'In', value: rate(rateOf(queue.message_stats, 'publish') ?? 0) },
          { name: 'Out', value: rate(rateOf(queue.message_stats, 'deliver_get') ?? 0) },
          { name: 'Ack', value: rate(rateOf(queue.message_stats, 'ack') ?? 0) },
        ].map((figure) => ({ ...figure, value: ifCounted(queue, figure.value) }))}
      />
      <Tabs
        label="Parts of the queue"
        tabs={[
          { id: 'overview', label: 'Overview', body: () => <QueueOverview queue={queue} /> },
          ...(canRead('messages') ? [{ id: 'messages', label: 'Messages', body: () => <MessageExplorer vhost={queue.vhost} queue={queue.name} isStream={isStream} /> }] : []),
          ...(canRead('unacked') && !isStream ? [{ id: 'unacked', label: 'Unacked', count: queue.messages_unacknowledged, body: () => <UnackedOfQueue vhost={queue.vhost} queue={queue.name} /> }] : []),
          { id: 'bindings', label: 'Bindings', count: bindings, body: () => <QueueBindings queue={queue} /> },
          ...(isStream ? [{ id: 'publishers', label: 'Publishers', body: () => <StreamPublishers stream={queue} /> }] : []),
          { id: 'consumers', label: 'Consumers', count: queue.consumers, body: () => (isStream ? <StreamConsumers stream={queue} /> : <QueueConsumers queue={queue} />) },
          ...(canPublish
            ? [{ id: 'publish', label: 'Publish', body: () => <Panel title="Publish to this queue"><PublishMessage vhost={queue.vhost} exchange="" routingKey={queue.name} /></Panel> }]
            : []),
          ...(canRead('get') && !isStream && !queue.exclusive
            ? [{ id: 'get', label: 'Get', body: () => <Panel title="Get messages"><GetMessages queue={queue} /></Panel> }]
            : []),
          ...(canRead('dead') && !isStream && !queue.exclusive ? [{ id: 'dead', label: 'Dead letters', body: () => <DeadLetterWorkbench queue={queue} /> }] : []),
          { id: 'history', label: 'History', body: () => <History of={path('queues', queue.vhost, queue.name)} isStream={isStream} /> },
        ]}
      />
    </>
  );
}

export function QueuePage(props: { vhost: string; name: string }) {
  const range = useRange();
  const [tab] = useQuery('tab');
  const base = '/queues' + path(props.vhost, props.name);
  const live = useLive<Queue>(withHistory(base, ['msg_rates', 'lengths'], range));
  const bindings = useLive<Binding[]>(withQuery(base + '/bindings', { columns: 'source' }));
  const named = bindings.data?.filter((binding) => binding.source !== '').length;
  return (
    <ObjectPage
      kind={(queue) => `${queue.type === 'stream' ? 'Stream' : 'Queue'} in ${queue.vhost}`}
      name={props.name}
      live={live}
      aside={(queue) => (
        <>
          <QueueState queue={queue} />
          {tab !== 'history' && range.choice}
          <QueueActions queue={queue} bindings={named} />
        </>
      )}
    >
      {(queue) => <QueueBody queue={queue} bindings={named} />}
    </ObjectPage>
  );
}
