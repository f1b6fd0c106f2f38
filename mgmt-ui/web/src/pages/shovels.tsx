// Shovels and federation links of all nodes: how they are, and why one stands.

import { coneyctl } from '../api/cli';
import { path } from '../api/client';
import { useLive } from '../api/live';
import type { FederationLink, Shovel } from '../api/types';
import { isPolicymaker } from '../session/session';
import { ActionButton, ConfirmButton, DialogButton } from '../ui/dialog';
import { Failure, Heading, State } from '../ui/status';
import { type Column, RowTable, ServerTable } from '../ui/table';
import { Tabs } from '../ui/tabs';
import { count } from '../ui/value';
import { ExchangeLink, QueueLink } from './links';
import { ShovelForm } from './shovel_form';

const kAgain = <p>The connections would be reopened. Messages in flight may arrive twice.</p>;

const withDetail = (main: preact.ComponentChildren, detail: string | undefined) => (
  <div class="name">
    {main}
    <div class="muted">{detail}</div>
  </div>
);

export const shovelState = (shovel: Shovel) =>
  withDetail(<State state={shovel.blocked_status ?? shovel.state} />, shovel.reason);

export function ShovelActions({ shovel: { vhost, name } }: { shovel: Shovel }) {
  if (vhost === undefined || !isPolicymaker()) return null;
  const base = '/shovels/vhost' + path(vhost, name);
  return (
    <>
      <ActionButton small label="Restart" title={`Restart ${name}?`} what={kAgain}
        action={{ method: 'DELETE', path: base + '/restart', cli: coneyctl('restart_shovel', [name], { p: vhost }) }} />
      <ConfirmButton small label="Delete" title={`Delete ${name}?`} what={<p>Messages that the shovel has not moved stay in the source queue.</p>}
        action={{ method: 'DELETE', path: base, cli: coneyctl('delete_shovel', [name], { p: vhost }) }} />
    </>
  );
}

const broker = (uri?: string, protocol?: string) => (protocol === 'amqp10' ? `${uri} (AMQP 1.0)` : uri);

const kShovelColumns: Column<Shovel>[] = [
  { id: 'vhost', label: 'Virtual host', sort: 'vhost', cell: (one) => one.vhost ?? <span class="muted">static</span> },
  { id: 'name', label: 'Name', sort: 'name', narrow: true, cell: (one) => one.name },
  { id: 'state', label: 'State', sort: 'state', narrow: true, cell: shovelState },
  { id: 'from', label: 'From', cell: (one) => withDetail(one.src_queue ?? one.src_exchange ?? one.src_address, broker(one.src_uri, one.src_protocol)) },
  { id: 'to', label: 'To', cell: (one) => withDetail(one.dest_queue ?? one.dest_exchange ?? one.dest_address, broker(one.dest_uri, one.dest_protocol)) },
  { id: 'forwarded', label: 'Moved', sort: 'forwarded', number: true, cell: (one) => count(one.forwarded) },
  { id: 'pending', label: 'In flight', sort: 'pending', number: true, cell: (one) => count(one.pending) },
  { id: 'node', label: 'Node', sort: 'node', shown: false, cell: (one) => one.node },
  { id: 'actions', label: '', narrow: true, cell: (one) => <ShovelActions shovel={one} /> },
];

const kLinkColumns: Column<FederationLink>[] = [
  { id: 'vhost', label: 'Virtual host', key: (one) => one.vhost, cell: (one) => one.vhost },
  {
    id: 'here',
    label: 'Downstream',
    narrow: true,
    cell: ({ vhost, queue, exchange = '', type }) =>
      withDetail(queue ? <QueueLink vhost={vhost} name={queue} /> : <ExchangeLink vhost={vhost} name={exchange} />, type),
  },
  { id: 'upstream', label: 'Upstream', key: (one) => one.upstream, cell: (one) => withDetail(one.upstream, one.uri) },
  { id: 'status', label: 'State', key: (one) => one.status, narrow: true, cell: (one) => withDetail(<State state={one.status} />, one.error) },
  { id: 'forwarded', label: 'Moved', key: (one) => one.forwarded, number: true, cell: (one) => count(one.forwarded) },
  { id: 'node', label: 'Node', key: (one) => one.node, cell: (one) => one.node },
  {
    id: 'actions',
    label: '',
    narrow: true,
    cell: ({ vhost, id, node }) =>
      isPolicymaker() && (
        <ActionButton small label="Restart" title="Restart the link?" what={kAgain}
          action={{ method: 'DELETE', path: '/federation-links/vhost' + path(vhost, id, node, 'restart'), cli: coneyctl('restart_federation_link', [id]) }} />
      ),
  },
];

const shovels = () => (
  <ServerTable key="shovels" name="shovels" label="shovels" path="/shovels" sort="name" columns={kShovelColumns}
    rowKey={(one) => [one.vhost, one.name, one.node].join('\n')} empty="There are no shovels."
    actions={isPolicymaker() && <DialogButton label="Add a shovel" tone="primary">{(close) => <ShovelForm draft={{}} close={close} />}</DialogButton>} />
);

function Links() {
  const { data, error } = useLive<FederationLink[]>('/federation-links');
  return (
    <>
      <Failure error={error} />
      <RowTable label="federation links" rows={data} columns={kLinkColumns} rowKey={(one) => one.id + one.node}
        empty="There are no federation links. To create one, set a federation-upstream parameter and a policy that names that upstream." />
    </>
  );
}

export function Shovels() {
  return (
    <>
      <Heading title="Shovels and federation" />
      <Tabs label="Kinds of links" tabs={[{ id: 'shovels', label: 'Shovels', body: shovels }, { id: 'federation', label: 'Federation links', body: () => <Links /> }]} />
    </>
  );
}
