// Leads through the move from a RabbitMQ, as docs/moving.md does. A queue has one shovel at most: two
// that face each other would pass the same messages round.

import { useState } from 'preact/hooks';
import { path } from '../api/client';
import { useLive } from '../api/live';
import { isOfExchange, type Queue, type Shovel } from '../api/types';
import { link } from '../route/route';
import { DialogButton } from '../ui/dialog';
import { TextField } from '../ui/form';
import { Heading, Panel } from '../ui/status';
import { ServerTable } from '../ui/table';
import { count, plural } from '../ui/value';
import { QueueLink } from './links';
import { MoveManyForm } from './move_many';
import { ShovelForm } from './shovel_form';
import { ShovelActions, shovelState } from './shovels';
import { WholeMove } from './whole_move';

const nameOf = (queue: Queue) => `move ${queue.name}`;
const kBroker = /^(amqps?:\/\/[^/?]+)[^?]*(.*)$/;

function Start({ queue, broker }: { queue: Queue; broker: string }) {
  const parts = kBroker.exec(broker.trim());
  if (!parts || queue.exclusive || queue.type === 'stream' || isOfExchange(queue)) return null;
  const uri = `${parts[1]}${path(queue.vhost)}${parts[2]}`;
  const draft = { vhost: queue.vhost, name: nameOf(queue), queue: queue.name };
  return (
    <>
      <DialogButton label="Fetch" title="Fetch from RabbitMQ" tone="small">{(close) => <ShovelForm draft={{ ...draft, from: uri }} close={close} />}</DialogButton>
      <DialogButton label="Send back" title="Send to RabbitMQ" tone="small">{(close) => <ShovelForm draft={{ ...draft, to: uri }} close={close} />}</DialogButton>
    </>
  );
}

// Messages on their way are still at RabbitMQ, unacknowledged.
const leftAtRabbit = (one: Shovel) => (kBroker.test(one.src_uri ?? '') && one.src_messages !== undefined ? one.src_messages + (one.pending ?? 0) : undefined);

function Remainder({ shovels }: { shovels: Shovel[] }) {
  const left = shovels.flatMap((one) => leftAtRabbit(one) ?? []);
  const silent = shovels.filter((one) => one.name.startsWith('move ') && one.state !== 'running').length;
  if (!left.length && !silent) return null;
  return (
    <p class="note">
      Left at RabbitMQ: {plural(left.reduce((sum, one) => sum + one, 0), 'message')} in the {plural(left.length, 'queue')} being fetched, counted every ten seconds.
      {silent > 0 && ` This leaves out ${plural(silent, 'shovel')} without a connection.`}
    </p>
  );
}

function QueuesToMove({ broker, shovels }: { broker: string; shovels: Shovel[] }) {
  const ofShovel = (cell: (shovel: Shovel) => preact.ComponentChildren) => (queue: Queue) => {
    const shovel = shovels.find((one) => one.vhost === queue.vhost && one.name === nameOf(queue));
    return shovel && cell(shovel);
  };
  const actions = ofShovel((shovel) => <ShovelActions shovel={shovel} />);
  return (
    <ServerTable<Queue> name="moving" label="queues" path="/queues" sort="name" rowKey={(queue) => `${queue.vhost}\n${queue.name}`}
      empty="There are no queues yet: import the definitions first."
      columns={[
        { id: 'vhost', label: 'Virtual host', sort: 'vhost', cell: (queue) => queue.vhost },
        { id: 'name', label: 'Queue', sort: 'name', cell: (queue) => <QueueLink vhost={queue.vhost} name={queue.name} /> },
        { id: 'consumers', label: 'Consumers here', sort: 'consumers', number: true, cell: (queue) => count(queue.consumers) },
        { id: 'shovel', label: 'Shovel', cell: ofShovel(shovelState) },
        { id: 'way', label: 'Direction', cell: ofShovel((one) => one.src_uri && (kBroker.test(one.src_uri) ? 'from RabbitMQ' : 'to RabbitMQ')) },
        { id: 'moved', label: 'Moved', number: true, cell: ofShovel((one) => count(one.forwarded)) },
        { id: 'left', label: 'Left at RabbitMQ', number: true, cell: ofShovel((one) => count(leftAtRabbit(one))) },
        { id: 'actions', label: '', cell: (queue) => actions(queue) ?? <Start queue={queue} broker={broker} /> },
      ]} />
  );
}

export function MovingIn() {
  const [broker, setBroker] = useState('');
  const shovels = useLive<Shovel[]>('/shovels').data ?? [];
  const many = kBroker.test(broker.trim()) && <DialogButton label="Move many queues" tone="primary">{(close) => <MoveManyForm uri={broker.trim()} close={close} />}</DialogButton>;
  return (
    <>
      <Heading title="Move from RabbitMQ" />
      <WholeMove />
      <h2 class="move-alternative">Or move single queues</h2>
      <Panel title="1. Definitions">
        <p>
          Run <code>rabbitmqctl export_definitions definitions.json</code> on RabbitMQ. Shovels and federation links in that file start
          as soon as it is imported, so remove any that should not run on Coney. Then import the file.
        </p>
        <a href={link(['definitions'])}>Import definitions</a>
      </Panel>
      <Panel title="2. Shovels" aside={many}>
        <p>
          Move each queue&apos;s messages to the broker that has its consumers. Choose Fetch if the consumers are on Coney, or Send back while
          they are still on RabbitMQ.
        </p>
        <div class="fields">
          <TextField label="Address of RabbitMQ" value={broker} set={setBroker} hint="amqp://user:password@host:5672" wide />
        </div>
        <Remainder shovels={shovels} />
        <QueuesToMove broker={broker} shovels={shovels} />
      </Panel>
      <Panel title="3. Clients">
        <p>
          Point the clients at Coney, one application at a time. When a queue&apos;s consumers have moved, delete its shovel and choose Fetch.
          When RabbitMQ has no clients and no messages left, delete all shovels and stop RabbitMQ.
        </p>
      </Panel>
    </>
  );
}
