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
  total: number;
  moved: number;
  staying: { origin: string; messages: number; obstacle: string }[];
}

export const kObstacles: Record<string, string> = {
  no_origin: 'no x-death header names a queue',
  missing: 'the queue no longer exists',
  same_queue: 'they died in this queue',
  exclusive: 'the queue is exclusive',
  access_refused: 'you may not publish them to their exchange or queue',
  unavailable: 'the queue is down',
  rejected: 'the queue is full or did not confirm',
  requeued: 'a consumer held them during the replay',
};
const kTones: Record<Replay['state'], Tone> = { counting: 'info', running: 'info', finished: 'good', cancelled: 'quiet', stopped: 'bad' };

export const replaysPath = (queue: Queue): string => '/coney/queues' + path(queue.vhost, queue.name, 'replays');
export const isActive = (replay: Replay): boolean => replay.state === 'counting' || replay.state === 'running';

// Without `groups`, all dead letters are meant.
export function ReplayForm({ queue, groups, close }: { queue: Queue; groups?: Selected[]; close: () => void }): JSX.Element {
  const [rate, setRate] = useState('');
  const [isDry, setDry] = useState(false);
  const action = (): Action => ({
    method: 'POST',
    path: replaysPath(queue),
    body: { groups: groups?.map(({ origin, reason, from, to }) => ({ origin, reason, from, to })), ...(rate && { rate: Number(rate) }), dry_run: isDry },
    ...(!groups && { cli: coneyctl('replay_dead_letters', [queue.name], { p: queue.vhost, rate, dry_run: isDry }) }),
  });
  return (
    <ActionForm submit="Start" cancel={close} done={close} action={action}>
      <p class="wide">Each message goes to the queue that it died in, and leaves this queue once that one has stored it. The replay goes on if you close this page, and stops when your login ends.</p>
      <TextField label="Messages per second" type="number" value={rate} set={setRate} hint="Leave empty for no limit." />
      <CheckField label="Dry run" value={isDry} set={setDry} hint="Only counts the messages." />
    </ActionForm>
  );
}

function Progress({ replay: { dry_run: isDry, moved, total, state } }: { replay: Replay }): JSX.Element | null {
  if (state === 'counting') return null;
  if (isDry) return <>Would send back {plural(total, 'message')}</>;
  return <><progress aria-label="Progress" value={moved} max={total || 1} /> {count(moved)} of {count(total)}</>;
}

export function Replays({ queue, replays }: { queue: Queue; replays: Replay[] }): JSX.Element | null {
  if (!replays.length) return null;
  const cancel: Action = { method: 'POST', path: replaysPath(queue) + '/cancel', cli: coneyctl('cancel_replay', [queue.name], { p: queue.vhost }) };
  const mayCancel = replays.some(isActive) && may('configure', queue.vhost, queue.name);
  return (
    <Panel title="Replays" aside={mayCancel && <ActionButton label="Stop replay" title="Stop the replay" what="The messages that have not been sent back stay in this queue." action={cancel} />}>
      <RowTable<Replay> label="Replays" rows={replays.slice(0, 5)} rowKey={(one) => one.id} empty=""
        columns={[
          { id: 'time', label: 'Started', cell: (one) => time(one.started_at) },
          { id: 'user', label: 'By', cell: (one) => one.user },
          { id: 'state', label: 'State', cell: (one) => <><Badge tone={kTones[one.state]}>{one.state}</Badge> {one.stopped.replaceAll('_', ' ')}</> },
          { id: 'progress', label: 'Progress', cell: (one) => <Progress replay={one} /> },
          { id: 'staying', label: 'Staying here', cell: (one) => one.staying.map(({ origin, messages, obstacle }) => <div key={obstacle + origin} class="wraps">{count(messages)}{origin && ` from ${origin}`}: {kObstacles[obstacle]}</div>) },
        ]} />
    </Panel>
  );
}
