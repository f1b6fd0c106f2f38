// Starts the shovels of a move for all queues that match a pattern.

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { useAnswer } from '../api/ask';
import { coneyctl } from '../api/cli';
import { type Action, path } from '../api/client';
import { ActionForm, ChoiceField, TextField } from '../ui/form';
import { plural } from '../ui/value';
import { useVhosts } from './links';
import { hidden } from './shovel_form';

const kNamed = 20;

export function MoveManyForm({ uri, close }: { uri: string; close: () => void }): JSX.Element {
  const vhosts = useVhosts();
  const [chosen, setVhost] = useState<string>();
  const [pattern, setPattern] = useState('.*');
  const [direction, setDirection] = useState('fetch');
  const vhost = chosen ?? vhosts[0] ?? '/';
  const body = { uri, pattern, send_back: direction === 'back' };
  const cli = coneyctl('move_in', [hidden(uri), pattern], { p: vhost, send_back: body.send_back });
  const action: Action = { method: 'POST', path: '/coney/move-in' + path(vhost), body, shown: hidden(JSON.stringify(body)), cli };
  const { data, error, isBusy } = useAnswer<{ queues: string[] }>({ ...action, body: { ...body, dry_run: true } });
  const queues = data?.queues ?? [];
  return (
    <ActionForm submit={`Start ${plural(queues.length, 'shovel')}`} disabled={isBusy || !queues.length} cancel={close} done={close} action={() => action}>
      <ChoiceField label="Virtual host" value={vhost} set={setVhost} choices={vhosts} />
      <ChoiceField label="Direction" value={direction} set={setDirection} choices={[['fetch', 'Fetch from RabbitMQ'], ['back', 'Send to RabbitMQ']]} />
      <TextField label="Pattern" value={pattern} set={setPattern} mono hint="Queues that already have a shovel are left out." />
      <p class="wide wraps" role="status">{error?.message ?? queues.slice(0, kNamed).join(', ') + (queues.length > kNamed ? ' …' : '')}</p>
    </ActionForm>
  );
}
