// The actions around a node's maintenance: drain, revive, and rebalance the leaders afterwards.

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import { type Action, withQuery } from '../api/client';
import { useLive } from '../api/live';
import type { Node } from '../api/types';
import { isAdministrator } from '../session/session';
import { ActionButton, ConfirmButton, DialogButton } from '../ui/dialog';
import { ActionForm, ChoiceField, TextField } from '../ui/form';
import { say } from '../ui/toast';
import { plural } from '../ui/value';
import type { Departure } from './departure';

// The header has the request relayed, whichever node a load balancer gives it to.
function actionOf(verb: 'drain' | 'revive', node: string): Action {
  return { method: 'POST', path: `/coney/${verb}`, headers: { 'x-coney-node': node }, body: { node }, cli: coneyctl(verb, [], { n: node }) };
}

interface Props {
  node: Node;
  departure: Departure | undefined;
}

function DrainEffect({ node, departure }: Props): JSX.Element {
  const nodes = useLive<Node[]>('/nodes?columns=name,running,being_drained').data;
  const isLast = nodes?.every((other) => other.name === node.name || !other.running || other.being_drained);
  return (
    <>
      {isLast && <p class="failure" role="alert">No other node serves clients, so no client could connect.</p>}
      {departure && <p><strong>{plural(departure.connections, 'connection')}</strong> would be closed, and other nodes would take the lead of {plural(departure.handovers, 'queue')}.</p>}
      <p class="muted">The node accepts no clients until it is revived or restarted. It keeps its messages, and still serves the dashboard.</p>
    </>
  );
}

export function MaintenanceButton(props: Props): JSX.Element | null {
  const { name, running, being_drained: isDrained } = props.node;
  if (!isAdministrator() || running === false) return null;
  return isDrained ? (
    <ActionButton label="Revive" title={`Revive ${name}?`} action={actionOf('revive', name)} said={`Node ${name} serves clients again.`}
      what="The node would accept clients again. Rebalance afterwards to give it its share of the queue leaders." />
  ) : (
    <ConfirmButton label="Drain" title={`Drain ${name}?`} action={actionOf('drain', name)} said={`Node ${name} is in maintenance.`} what={<DrainEffect {...props} />} />
  );
}

export function MaintenanceNote({ node, departure }: Props): JSX.Element | null {
  if (!node.being_drained || !departure) return null;
  const left = Math.max(departure.handovers, departure.other_leader.count);
  return <p class="note" role="status">This node is in maintenance and serves no clients. {left ? `It has yet to hand over the lead of ${plural(left, 'queue')}.` : 'It has no more leaders to hand over.'}</p>;
}

function RebalanceForm({ close }: { close: () => void }): JSX.Element {
  const [type, setType] = useState('all');
  const [vhosts, setVhosts] = useState('');
  const [queues, setQueues] = useState('');
  const patterns = { vhost_pattern: vhosts, queue_pattern: queues };
  const done = (): void => {
    close();
    say('The leaders are being rebalanced.');
  };
  return (
    <ActionForm submit="Rebalance" cancel={close} done={done}
      action={() => ({ method: 'POST', path: withQuery('/rebalance/queues', { type, ...patterns }), cli: coneyctl('rebalance', [type], patterns) })}>
      <p class="wide">The leaders of replicated queues would be spread evenly over all running nodes that are not in maintenance. Clients stay connected.</p>
      <ChoiceField label="Queue type" value={type} set={setType} choices={['all', 'quorum', 'stream', 'classic']} />
      <TextField label="Virtual host pattern" value={vhosts} set={setVhosts} hint="A regular expression. Leave empty for all." />
      <TextField label="Queue pattern" value={queues} set={setQueues} hint="A regular expression. Leave empty for all." />
    </ActionForm>
  );
}

export function RebalanceButton(): JSX.Element | null {
  const nodes = useLive<Node[]>(isAdministrator() ? '/nodes?columns=name' : undefined, { once: true }).data ?? [];
  if (nodes.length < 2) return null;
  return <DialogButton label="Rebalance" title="Rebalance the queue leaders?">{(close) => <RebalanceForm close={close} />}</DialogButton>;
}
