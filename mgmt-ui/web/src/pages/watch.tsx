// One watch: its events, grouped by message.

import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import type { Action } from '../api/client';
import { useWatch, type Watch, watchesPath, type WatchEvent } from '../api/watch';
import { link } from '../route/route';
import '../style/watch.css';
import { Commands } from '../ui/command';
import { ActionButton } from '../ui/dialog';
import { CheckField } from '../ui/form';
import { Badge, Empty, Failure, Heading, type Tone } from '../ui/status';
import { bytes, count, duration, plural, time } from '../ui/value';
import { QueueLink } from './links';

export const kFilterLabels: Record<string, string> = {
  message_id: 'Message id',
  correlation_id: 'Correlation id',
  header: 'Header',
  exchange: 'Exchange',
  routing_key: 'Routing key',
  text: 'Body contains',
};
const kTones: Record<string, Tone> = { published: 'info', released: 'info', delivered: 'info', acknowledged: 'good', requeued: 'warn', dead_lettered: 'warn' };
const kShownAtOnce = 30;

export const filterText = ({ filter }: Watch): string => Object.entries(filter).map(([field, value]) => `${kFilterLabels[field] ?? field}: ${value}`).join(', ') || 'All messages';
const isUnroutable = (event: WatchEvent): boolean => event.queues === 0 && !event.unreachable && event.reason !== 'direct_reply';
const toneOf = (event: WatchEvent): Tone => (isUnroutable(event) || event.unreachable ? 'bad' : (kTones[event.kind] ?? 'bad'));
const hasTrouble = (way: WatchEvent[]): boolean => way.some((event) => ['warn', 'bad'].includes(toneOf(event)));
const lapse = (microseconds: number): string => (microseconds < 1e6 ? `${(microseconds / 1e3).toFixed(1)} ms` : `${(microseconds / 1e6).toFixed(1)} s`);

export function WatchState({ watch: { state, remaining_ms: remaining } }: { watch: Watch }): JSX.Element {
  if (state === 'running') return <span><Badge tone="good">running</Badge> {duration(remaining)} left</span>;
  return <Badge tone={state === 'full' ? 'warn' : 'quiet'}>{state}</Badge>;
}

function waysOf(events: WatchEvent[]): WatchEvent[][] {
  const ways = new Map<string, WatchEvent[]>(events.map(({ message }) => [message.fingerprint, []]));
  for (const event of events) ways.get(event.message.fingerprint)?.push(event);
  return [...ways.values()];
}

// Returns the first items, and a button that shows more of them.
function useFirst<T>(items: T[], noun: string): [T[], JSX.Element | false] {
  const [most, setMost] = useState(kShownAtOnce);
  return [items.slice(0, most), items.length > most && <button type="button" onClick={() => setMost(2 * most)}>Show more {noun} ({count(items.length - most)})</button>];
}

function Way({ vhost, way }: { vhost: string; way: WatchEvent[] }): JSX.Element {
  const { message, time_us: start, routing_key: key } = way[0]!;
  const [shown, more] = useFirst(way, 'events');
  return (
    <article class="panel way">
      <header>
        <h2>{message.message_id || message.correlation_id || key || 'Message'}</h2>
        <span class="muted">{time(start / 1000)}, {bytes(message.bytes)}</span>
      </header>
      <div class="panel-body">
        <code>{message.preview}</code>
        <ol>
          {shown.map((event, index) => (
            <li key={index}>
              <span class="muted" title={time(event.time_us / 1000)}>+{lapse(event.time_us - start)}</span>
              <span><Badge tone={toneOf(event)}>{isUnroutable(event) ? 'unroutable' : event.kind.replace('_', '-')}</Badge></span>
              <span class="what">{event.text}</span>
              <span class="where muted">{event.queue && <QueueLink vhost={vhost} name={event.queue} />} on {event.node}</span>
            </li>
          ))}
        </ol>
        {more}
      </div>
    </article>
  );
}

function Ways({ watch, events }: { watch: Watch; events: WatchEvent[] }): JSX.Element {
  const [isNarrowed, setNarrowed] = useState(false);
  const ways = useMemo(() => waysOf(events), [events]);
  const [shown, more] = useFirst(isNarrowed ? ways.filter(hasTrouble) : ways, 'messages');
  return (
    <>
      <div class="toolbar">
        <WatchState watch={watch} />
        <strong class="wraps">{filterText(watch)}</strong>
        <span class="wraps">{plural(ways.length, 'message')} in {watch.vhost}</span>
        <span class="grow" />
        <CheckField label="Only messages with trouble" value={isNarrowed} set={setNarrowed} />
      </div>
      {watch.gaps.map((gap) => <p key={gap} class="watch-gap" role="status">{gap}</p>)}
      {shown.map((way) => <Way key={way[0]!.message.fingerprint} vhost={watch.vhost} way={way} />)}
      {!shown.length && <Empty>No such message has passed{watch.state === 'running' && ' yet'}. A watch shows only messages that you may read.</Empty>}
      {more}
    </>
  );
}

export function WatchPage({ vhost, id }: { vhost: string; id: string }): JSX.Element {
  const { watch, events, error } = useWatch(vhost, id);
  const stop: Action = { method: 'POST', path: watchesPath(vhost, id, 'stop'), cli: coneyctl('stop_watch', [id], { p: vhost }) };
  return (
    <>
      <Heading title="Watch live">
        <a href={link(['watch'], { vhost, ...watch?.filter })}>New watch</a>
        {watch?.state === 'running' && <ActionButton label="Stop watching" title="Stop the watch" what="The events so far stay on this page." action={stop} />}
      </Heading>
      <Failure error={error} />
      {watch && <Ways watch={watch} events={events} />}
      <Commands action={{ method: 'GET', path: watchesPath(vhost, id), cli: coneyctl('show_watch', [id], { p: vhost }) }} />
    </>
  );
}
