// Plans, starts, follows and finishes the move of a whole RabbitMQ.

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import { type Action, path } from '../api/client';
import { useLive } from '../api/live';
import { DialogButton } from '../ui/dialog';
import { ActionForm, TextField } from '../ui/form';
import { Failure, Panel } from '../ui/status';
import { RowTable } from '../ui/table';
import { count, plural } from '../ui/value';
import { QueueLink } from './links';
import { hidden } from './shovel_form';

interface Plan {
  vhosts: number;
  queues: number;
  streams: number;
  messages: number;
  addresses: string[];
  notes: { kind: string; text: string; subjects: string[] }[];
}

const kStates = { done: 'done', moving: 'moving', has_consumers: 'has consumers on RabbitMQ', blocked: 'blocked' };

interface Compared {
  vhost: string;
  name: string;
  at_start: number;
  at_rabbitmq: number;
  at_coney: number;
  state: keyof typeof kStates;
  reason: string;
  publishers_wait: boolean;
}

interface Comparison {
  url: string;
  can_switch_off: boolean;
  obstacles: string[];
  differences: string[];
  queues: Compared[];
}

const kNamed = 20;
const kRows = 200;

function PlanNotes({ plan }: { plan: Plan }): JSX.Element {
  const listed = (names: string[]) => names.slice(0, kNamed).join(', ') + (names.length > kNamed ? `, and ${names.length - kNamed} more` : '');
  return (
    <div class="wide wraps">
      <p>
        Coney will fetch about {plural(plan.messages, 'message')} from {plural(plan.queues, 'queue')} and {plural(plan.streams, 'stream')} in{' '}
        {plural(plan.vhosts, 'virtual host')}, through {plan.addresses.join(' and ')}.
      </p>
      <ul>{plan.notes.map((note) => <li key={note.kind}>{note.text} <strong>{listed(note.subjects)}</strong></li>)}</ul>
    </div>
  );
}

function StartForm({ close }: { close: () => void }): JSX.Element {
  const [url, setUrl] = useState('');
  const [user, setUser] = useState('');
  const [password, setPassword] = useState('');
  const [amqp, setAmqp] = useState('');
  const [stream, setStream] = useState('');
  const [plan, setPlan] = useState<Plan>();
  const action = (): Action => {
    const address = url.trim().replace('://', `://${encodeURIComponent(user)}:${encodeURIComponent(password)}@`);
    const body = { url: address, ...(amqp && { amqp_uri: amqp }), ...(stream && { stream_uri: stream }), dry_run: !plan };
    const cli = coneyctl('move_from_rabbitmq', [hidden(address)], { amqp_uri: hidden(amqp), stream_uri: hidden(stream), dry_run: !plan });
    return { method: 'POST', path: '/coney/move', body, shown: hidden(JSON.stringify(body)), cli };
  };
  if (plan) return <ActionForm key="start" submit="Start the move" action={action} cancel={close} done={close}><PlanNotes plan={plan} /></ActionForm>;
  return (
    <ActionForm<Plan> key="plan" submit="Dry run" action={action} cancel={close} done={setPlan}>
      <TextField label="Management address" value={url} set={setUrl} hint="http://host:15672" required wide />
      <TextField label="Administrator" value={user} set={setUser} autoComplete="off" required />
      <TextField label="Password" type="password" value={password} set={setPassword} autoComplete="new-password" required />
      <TextField label="AMQP address" value={amqp} set={setAmqp} hint="Only if the port is mapped: amqp://host:5672" />
      <TextField label="Stream address" value={stream} set={setStream} hint="Only if the port is mapped: amqp://host:5552" />
    </ActionForm>
  );
}

function Step({ label, text, action, tone }: { label: string; text: string; action: Action; tone: 'primary' | 'small' }): JSX.Element {
  return (
    <DialogButton label={label} tone={tone}>
      {(close) => <ActionForm submit={label} action={() => action} cancel={close} done={close}><p class="wide">{text}</p></ActionForm>}
    </DialogButton>
  );
}

const ending = (cancel: boolean): Action => ({ method: 'POST', path: '/coney/move/finish', body: { cancel }, cli: coneyctl('finish_move', [], { cancel }) });

function OpenStream({ queue: { vhost, name } }: { queue: Compared }): JSX.Element {
  const action: Action = { method: 'POST', path: '/coney/move/streams' + path(vhost, name, 'open'), body: {}, cli: coneyctl('open_moved_stream', [name], { p: vhost }) };
  return <Step label="Open for publishers" tone="small" action={action} text="Do this when all publishers of the stream have left RabbitMQ. Messages that arrive there later can no longer be copied." />;
}

function Progress({ move }: { move: Comparison }): JSX.Element {
  const open = move.queues.filter((queue) => queue.state !== 'done');
  const rows = [...open, ...move.queues.filter((queue) => queue.state === 'done')];
  return (
    <>
      <p class="wraps move-verdict" role="status">
        <strong>{move.can_switch_off ? 'Everything has arrived. Finish the move, and then switch RabbitMQ off.' : 'RabbitMQ cannot be switched off yet.'}</strong>{' '}
        {[...move.obstacles, ...move.differences.slice(0, kRows)].join(' ')}
      </p>
      <RowTable<Compared> label="compared queues" rows={rows.slice(0, kRows)} rowKey={(queue) => `${queue.vhost}\n${queue.name}`} empty="RabbitMQ lists no queues."
        columns={[
          { id: 'vhost', label: 'Virtual host', cell: (queue) => queue.vhost },
          { id: 'name', label: 'Queue', cell: (queue) => <QueueLink vhost={queue.vhost} name={queue.name} /> },
          { id: 'start', label: 'At the start', number: true, cell: (queue) => count(queue.at_start) },
          { id: 'there', label: 'On RabbitMQ', number: true, cell: (queue) => count(queue.at_rabbitmq) },
          { id: 'here', label: 'On Coney', number: true, cell: (queue) => count(queue.at_coney) },
          { id: 'state', label: 'State', cell: (queue) => queue.reason || kStates[queue.state] },
          { id: 'actions', label: '', cell: (queue) => queue.publishers_wait && <OpenStream queue={queue} /> },
        ]} />
      {rows.length > kRows && <p class="muted"><code>coneyctl move_status</code> also lists the other {plural(rows.length - kRows, 'queue')}.</p>}
    </>
  );
}

export function WholeMove(): JSX.Element {
  const { data, error } = useLive<Comparison | { url: null }>('/coney/move', { every: 5 });
  const move = data?.url === null ? undefined : data;
  const actions = (
    <div class="move-actions">
      <DialogButton label={move ? 'Include new queues' : 'Move everything'} tone={move ? 'small' : 'primary'}>{(close) => <StartForm close={close} />}</DialogButton>
      {move && <Step label="Give up" tone="small" action={ending(true)} text="Coney stops fetching. The definitions and messages that have arrived stay here." />}
      {move?.can_switch_off && <Step label="Finish the move" tone="primary" action={ending(false)} text="Coney stops fetching, opens its streams for publishers, and starts the shovels and federation links." />}
    </div>
  );
  return (
    <Panel title={move ? `Moving from ${move.url}` : 'The whole broker'} aside={actions}>
      <Failure error={error} />
      {move ? <Progress move={move} /> : <p>Coney takes over the definitions, queues and streams of all virtual hosts while your applications run. To move single queues instead, follow the steps below.</p>}
    </Panel>
  );
}
