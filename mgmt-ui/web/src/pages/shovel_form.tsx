// A new shovel from a queue to a queue.

import { useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import { path } from '../api/client';
import { ActionForm, CheckField, ChoiceField, TextField } from '../ui/form';
import { useVhosts } from './links';

export interface ShovelDraft {
  vhost?: string;
  name?: string;
  queue?: string;
  from?: string;
  to?: string;
}

const kUriHint = 'amqp://user:password@host/vhost. Leave empty for this broker.';

// Commands are on the screen, and are copied into chats.
export const hidden = (json: string) => json.replace(/(:\/\/[^:/@"]*:)[^"]*@/g, '$1PASSWORD@');

export function ShovelForm({ draft, close }: { draft: ShovelDraft; close: () => void }) {
  const vhosts = useVhosts();
  const [chosen, setVhost] = useState(draft.vhost);
  const [name, setName] = useState(draft.name ?? '');
  const [from, setFrom] = useState(draft.from ?? '');
  const [to, setTo] = useState(draft.to ?? '');
  const [source, setSource] = useState(draft.queue ?? '');
  const [destination, setDestination] = useState(draft.queue ?? '');
  const [isOnce, setOnce] = useState(false);
  const vhost = chosen ?? vhosts[0] ?? '/';
  const here = `amqp://${path(vhost)}`;
  const value = {
    'src-uri': from.trim() || here,
    'src-queue': source,
    'dest-uri': to.trim() || here,
    'dest-queue': destination,
    ...(isOnce && { 'src-delete-after': 'queue-length' }),
  };
  return (
    <ActionForm
      submit="Start"
      cancel={close}
      done={close}
      action={() => ({
        method: 'PUT',
        path: '/parameters/shovel' + path(vhost, name),
        body: { value },
        shown: hidden(JSON.stringify({ value })),
        cli: coneyctl('set_parameter', ['shovel', name, hidden(JSON.stringify(value))], { p: vhost }),
      })}
    >
      <ChoiceField label="Virtual host" value={vhost} set={setVhost} choices={vhosts} />
      <TextField label="Name" value={name} set={setName} required />
      <TextField label="From broker" value={from} set={setFrom} hint={kUriHint} />
      <TextField label="From queue" value={source} set={setSource} required />
      <TextField label="To broker" value={to} set={setTo} hint={kUriHint} />
      <TextField label="To queue" value={destination} set={setDestination} required />
      <CheckField label="Move existing messages only" value={isOnce} set={setOnce} hint="The shovel deletes itself after it has moved them." />
    </ActionForm>
  );
}
