// A new shovel from a queue or an address of AMQP 1.0 to another one.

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
const kAddressHint = 'RabbitMQ and Coney call a queue /queues/NAME.';
const kProtocols: [string, string][] = [['amqp091', 'AMQP 0-9-1'], ['amqp10', 'AMQP 1.0']];

const place = (end: 'src' | 'dest', protocol: string, name: string) =>
  protocol === 'amqp10' ? { [`${end}-protocol`]: protocol, [`${end}-address`]: name } : { [`${end}-queue`]: name };

function PlaceField({ end, protocol, value, set }: { end: string; protocol: string; value: string; set: (value: string) => void }) {
  const isAddress = protocol === 'amqp10';
  return <TextField label={`${end} ${isAddress ? 'address' : 'queue'}`} value={value} set={set} required hint={isAddress ? kAddressHint : undefined} />;
}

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
  const [fromProtocol, setFromProtocol] = useState('amqp091');
  const [toProtocol, setToProtocol] = useState('amqp091');
  const [isOnce, setOnce] = useState(false);
  const vhost = chosen ?? vhosts[0] ?? '/';
  const here = `amqp://${path(vhost)}`;
  const knowsLength = fromProtocol !== 'amqp10';
  const value = {
    'src-uri': from.trim() || here,
    ...place('src', fromProtocol, source),
    'dest-uri': to.trim() || here,
    ...place('dest', toProtocol, destination),
    ...(isOnce && knowsLength && { 'src-delete-after': 'queue-length' }),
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
      <ChoiceField label="From protocol" value={fromProtocol} set={setFromProtocol} choices={kProtocols} />
      <PlaceField end="From" protocol={fromProtocol} value={source} set={setSource} />
      <TextField label="To broker" value={to} set={setTo} hint={kUriHint} />
      <ChoiceField label="To protocol" value={toProtocol} set={setToProtocol} choices={kProtocols} />
      <PlaceField end="To" protocol={toProtocol} value={destination} set={setDestination} />
      {knowsLength && <CheckField label="Move existing messages only" value={isOnce} set={setOnce} hint="The shovel deletes itself after it has moved them." />}
    </ActionForm>
  );
}
