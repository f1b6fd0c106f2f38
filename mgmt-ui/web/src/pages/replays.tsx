// Starting a replay of dead letters, and the progress of a queue's replays.

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import { type Action, path } from '../api/client';
import type { Queue } from '../api/types';
import { may } from '../session/session';
import { ActionButton } from '../ui/dialog';
import { ActionForm, CheckField, TextField } from '../ui/form';
import { Badge, Panel, type Tone } from '../ui/status';
import { RowTable } from '../ui/table';
import { count, plural, time } from '../ui/value';

export interface Selected {
  origin: string;
  reason: string;
  from: number;
  to: number;
}

export interface Replay {
  id: string;
  user: string;
  started_at: number;
  state: 'counting' | 'running' | 'finished' | 'cancelled' | 'stopped';
  stopped: string;
  dry_run: boolean;
  discards?: boolean;
  total: number;
  moved: number;
  staying: { origin: string; messages: number; obstacle: string }[];
}

export const kObstacles: Record<string, string> = {
  no_origin: 'the headers do not name one queue',
  missing: 'the queue no longer exists',
  same_queue: 'they died in this queue',
  exclusive: 'the queue is exclusive',
  access_refused: 'you may not publish them to their exchange or queue',
  unavailable: 'the queue is down',
  rejected: 'the queue is full or did not confirm',
  edit_failed: 'the text to replace is missing, the body is compressed, or the edit does not fit the message',
  requeued: 'a consumer held them during the replay',
};
const kTones: Record<Replay['state'], Tone> = { counting: 'info', running: 'info', finished: 'good', cancelled: 'quiet', stopped: 'bad' };

export type QueueName = Pick<Queue, 'vhost' | 'name'>;

export const replaysPath = (queue: QueueName): string => '/coney/queues' + path(queue.vhost, queue.name, 'replays');
export const isActive = (replay: Replay): boolean => replay.state === 'counting' || replay.state === 'running';

// Without `groups`, all dead letters are meant.
export function ReplayForm({ queue, groups, close }: { queue: Queue; groups?: Selected[]; close: () => void }): JSX.Element {
  const [rate, setRate] = useState('');
  const [isDry, setDry] = useState(false);
  const chosen = groups?.map(({ origin, reason, from, to }) => ({ origin, reason, from, to }));
  const action = (): Action => ({
    method: 'POST',
    path: replaysPath(queue),
    body: { groups: chosen, ...(rate && { rate: Number(rate) }), dry_run: isDry },
    cli: coneyctl('replay_dead_letters', [queue.name], { p: queue.vhost, groups: chosen && JSON.stringify(chosen), rate, dry_run: isDry }),
  });
  return (
    <ActionForm submit="Start" cancel={close} done={close} action={action}>
      <p class="wide">Each message goes to the queue that it died in, and leaves this queue once that one has stored it. The replay goes on if you close this page, and stops when your login ends.</p>
      <TextField label="Messages per second" type="number" value={rate} set={setRate} hint="Leave empty for no limit." />
      <CheckField label="Dry run" value={isDry} set={setDry} hint="Only counts the messages." />
    </ActionForm>
  );
}

function Progress({ replay: { dry_run: isDry, discards, moved, total, state } }: { replay: Replay }): JSX.Element | null {
  if (state === 'counting') return null;
  if (isDry) return <>Would {discards ? 'discard' : 'send back'} {plural(total, 'message')}</>;
  return <><progress aria-label="Progress" value={moved} max={total || 1} /> {count(moved)} of {count(total)}{discards && ' discarded'}</>;
}

function StopButton({ queue }: { queue: QueueName }): JSX.Element {
  const cancel: Action = { method: 'POST', path: replaysPath(queue) + '/cancel', cli: coneyctl('cancel_replay', [queue.name], { p: queue.vhost }) };
  return <ActionButton label="Stop replay" title="Stop the replay" what="The remaining messages stay in this queue." action={cancel} />;
}

const stateOf = (replay: Replay): JSX.Element => <><Badge tone={kTones[replay.state]}>{replay.state}</Badge> {replay.stopped === 'changed' ? 'The queue has changed since it was listed, so nothing was touched.' : replay.stopped.replaceAll('_', ' ')}</>;
const stayingOf = (replay: Replay): JSX.Element[] => replay.staying.map(({ origin, messages, obstacle }) => <div key={obstacle + origin} class="wraps">{count(messages)}{origin && ` from ${origin}`}: {kObstacles[obstacle]}</div>);

export function ReplayLine({ queue, replay }: { queue: QueueName; replay: Replay }): JSX.Element {
  return (
    <div class="note wraps" role="status">
      {replay.dry_run ? 'Dry run' : replay.discards ? 'Discarding' : 'Sending back'} from {queue.name}: {stateOf(replay)} <Progress replay={replay} /> {isActive(replay) && <StopButton queue={queue} />}
      {replay.staying.length > 0 && <div>These messages stay: {stayingOf(replay)}</div>}
    </div>
  );
}

export function Replays({ queue, replays }: { queue: Queue; replays: Replay[] }): JSX.Element | null {
  if (!replays.length) return null;
  const mayCancel = replays.some(isActive) && may('configure', queue.vhost, queue.name);
  return (
    <Panel title="Replays" aside={mayCancel && <StopButton queue={queue} />}>
      <RowTable<Replay> label="Replays" rows={replays.slice(0, 5)} rowKey={(one) => one.id} empty=""
        columns={[
          { id: 'time', label: 'Started', cell: (one) => time(one.started_at) },
          { id: 'user', label: 'By', cell: (one) => one.user },
          { id: 'state', label: 'State', cell: stateOf },
          { id: 'progress', label: 'Progress', cell: (one) => <Progress replay={one} /> },
          { id: 'staying', label: 'Staying here', cell: stayingOf },
        ]} />
    </Panel>
  );
}
