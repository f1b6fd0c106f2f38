import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import { path } from '../api/client';
import { useLive } from '../api/live';
import type { Channel, Connection } from '../api/types';
import { go, link } from '../route/route';
import { isAdministrator, whoami } from '../session/session';
import { DialogButton } from '../ui/dialog';
import { ActionForm, TextField } from '../ui/form';
import { Badge, Facts, Panel, State, Table } from '../ui/status';
import type { Column } from '../ui/table';
import { say } from '../ui/toast';
import { bytes, count, duration, plural, time } from '../ui/value';
import { ChannelRows } from './channels';
import { type Figure, Figures } from './figures';
import { ClientName } from './links';
import { ObjectPage } from './object_page';
import { ChartPanel, rateSeries, since, useRange, withHistory } from './rates';
import { Sessions } from './sessions';
import { ClientsOfStreamConnection } from './stream_clients';
import { VhostList } from './vhost_list';

const client = (connection: Connection) => {
  const { product, version, platform } = connection.client_properties ?? {};
  return [product, version, platform && `(${String(platform)})`].filter(Boolean).join(' ');
};

const isMqtt = (connection: Connection): boolean => connection.protocol?.includes('MQTT') ?? false;
const isStream = (connection: Connection): boolean => connection.protocol === 'stream';
const isAmqp = (connection: Connection): boolean => !/MQTT|STOMP|stream/.test(connection.protocol ?? '');
const hasSessions = (connection: Connection): boolean => connection.container_id !== undefined;

const kColumns: Column<Connection>[] = [
  { id: 'vhost', label: 'Virtual host', sort: 'vhost', cell: (one) => one.vhost },
  {
    id: 'name',
    label: 'Name',
    sort: 'name',
    narrow: true,
    cell: (one) => <ClientName page="connections" name={one.name} client={one.user_provided_name} />,
  },
  { id: 'user', label: 'User', sort: 'user', cell: (one) => one.user },
  { id: 'state', label: 'State', sort: 'state', narrow: true, cell: (one) => <State state={one.state} /> },
  { id: 'tls', label: 'TLS', sort: 'ssl', cell: (one) => (one.ssl ? <Badge tone="good">TLS</Badge> : <span class="muted">no</span>) },
  { id: 'protocol', label: 'Protocol', sort: 'protocol', cell: (one) => one.protocol },
  { id: 'client', label: 'Client', cell: (one) => client(one) },
  { id: 'container', label: 'Container id', sort: 'container_id', shown: false, cell: (one) => one.container_id ?? '–' },
  { id: 'node', label: 'Node', sort: 'node', shown: false, cell: (one) => one.node ?? '–' },
  { id: 'login', label: 'Auth mechanism', sort: 'auth_mechanism', shown: false, cell: (one) => one.auth_mechanism ?? '–' },
  { id: 'channels', label: 'Channels', sort: 'channels', number: true, cell: (one) => (isMqtt(one) || isStream(one) ? '–' : count(one.channels)) },
  { id: 'in', label: 'From client', sort: 'recv_oct_details.rate', number: true, cell: (one) => bytes(one.recv_oct_details?.rate ?? 0) + '/s' },
  { id: 'out', label: 'To client', sort: 'send_oct_details.rate', number: true, cell: (one) => bytes(one.send_oct_details?.rate ?? 0) + '/s' },
  { id: 'received', label: 'Total from client', sort: 'recv_oct', number: true, shown: false, cell: (one) => bytes(one.recv_oct) },
  { id: 'sent', label: 'Total to client', sort: 'send_oct', number: true, shown: false, cell: (one) => bytes(one.send_oct) },
  { id: 'heartbeat', label: 'Heartbeat', sort: 'timeout', number: true, shown: false, cell: (one) => (one.timeout ? `${one.timeout}s` : 'none') },
  { id: 'frame', label: 'Frame max', sort: 'frame_max', number: true, shown: false, cell: (one) => bytes(one.frame_max) },
  { id: 'most', label: 'Channel max', sort: 'channel_max', number: true, shown: false, cell: (one) => count(one.channel_max) },
  { id: 'connected', label: 'Connected', sort: 'connected_at', shown: false, cell: (one) => time(one.connected_at) },
];

export function Connections() {
  return (
    <VhostList
      title="Connections"
      base="/connections"
      ofVhost={(vhost) => '/vhosts' + path(vhost) + '/connections'}
      columns={kColumns}
      rowKey={(one: Connection) => one.name}
      empty="There are no connections."
    />
  );
}

function CloseForm(props: { connection: Connection; close: () => void }) {
  const { connection, close } = props;
  const [reason, setReason] = useState('');
  return (
    <ActionForm
      submit="Close"
      tone="danger"
      cancel={close}
      action={() => ({
        method: 'DELETE',
        path: '/connections' + path(connection.name),
        ...(reason && { headers: { 'x-reason': reason } }),
        cli: coneyctl('close_connection', [connection.name, reason || 'closed by an operator']),
      })}
      done={() => {
        close();
        say('The connection is closed.');
        go(link(['connections']));
      }}
    >
      {isMqtt(connection) ? (
        <p class="wide">The client's will would be published, if it has one. Most clients reconnect.</p>
      ) : isStream(connection) ? (
        <p class="wide">Its publishers and subscriptions would end, and other members of its consumer groups would take over. Most clients reconnect.</p>
      ) : (
        <p class="wide">
          <strong>{plural(connection.channels ?? 0, hasSessions(connection) ? 'session' : 'channel')}</strong> would be closed with the connection. Most clients reconnect.
        </p>
      )}
      <TextField label="Reason (sent to the client)" value={reason} set={setReason} wide />
    </ActionForm>
  );
}

function Close(props: { connection: Connection }) {
  const { connection } = props;
  if (!isAdministrator() && connection.user !== whoami()?.name) return null;
  return (
    <DialogButton label="Close" title="Close the connection?" tone="danger">
      {(close) => <CloseForm connection={connection} close={close} />}
    </DialogButton>
  );
}

function Details(props: { connection: Connection }) {
  const { connection } = props;
  const { capabilities, ...properties } = connection.client_properties ?? {};
  const connectedAt = connection.connected_at;
  const limits: [string, string][] = [['Frame max', bytes(connection.frame_max)], ['Channel max', count(connection.channel_max)]];
  return (
    <div class="panels">
      <Panel title="Details">
        <Facts
          facts={[
            ['Name', connection.name],
            ['User', connection.user ?? '–'],
            ['Virtual host', connection.vhost ?? '–'],
            ['Protocol', connection.protocol ?? '–'],
            ...(hasSessions(connection) ? [['Container id', connection.container_id] as [string, string]] : []),
            ['TLS', connection.ssl ? [connection.ssl_protocol, connection.ssl_cipher].filter(Boolean).join(', ') : 'no'],
            ['Auth mechanism', connection.auth_mechanism ?? '–'],
            ['Connected', connectedAt ? `${time(connectedAt)} (${duration(Date.now() - connectedAt)})` : '–'],
            [isMqtt(connection) ? 'Keep-alive' : hasSessions(connection) ? 'Idle timeout' : 'Heartbeat', connection.timeout ? `${connection.timeout}s` : 'none'],
            ...(isAmqp(connection) ? limits : isStream(connection) ? limits.slice(0, 1) : []),
            ['Node', connection.node ?? '–'],
          ]}
        />
      </Panel>
      <Panel title="Client properties">
        <Facts
          facts={[
            ...Object.entries(properties).map(([name, value]): [string, string] => [name, typeof value === 'string' ? value : JSON.stringify(value)]),
            ...(isAmqp(connection) && !hasSessions(connection) ? [['capabilities', <Table value={capabilities as Record<string, unknown>} />] as [string, JSX.Element]] : []),
            ...(connection.session_id ? [['session', connection.session_id] as [string, string]] : []),
          ]}
        />
      </Panel>
    </div>
  );
}

function figuresOfProtocol(connection: Connection): Figure[] {
  if (isStream(connection)) return [{ name: 'Publishers', value: count(connection.publishers) }, { name: 'Subscriptions', value: count(connection.subscriptions) }];
  if (isMqtt(connection)) {
    return [{ name: 'Unacked', value: count(connection.messages_unacknowledged), more: 'Open the session', href: link(['mqtt', connection.vhost ?? '/', connection.user_provided_name ?? '']) }];
  }
  return [{ name: hasSessions(connection) ? 'Sessions' : 'Channels', value: count(connection.channels) }];
}

export function ConnectionPage(props: { name: string }) {
  const range = useRange();
  const base = '/connections' + path(props.name);
  const live = useLive<Connection>(withHistory(base, ['data_rates'], range));
  const channels = useLive<Channel[]>(base + '/channels');
  return (
    <ObjectPage
      kind="Connection"
      name={props.name}
      title={(connection) => connection.user_provided_name || connection.name}
      live={live}
      aside={(connection) => (
        <>
          <State state={connection.state} />
          {range.choice}
          <Close connection={connection} />
        </>
      )}
    >
      {(connection) => (
        <>
          <Figures
            label="Now"
            figures={[
              ...figuresOfProtocol(connection),
              { name: 'From client', value: `${bytes(connection.recv_oct_details?.rate ?? 0)}/s`, more: `${bytes(connection.recv_oct)} in total` },
              { name: 'To client', value: `${bytes(connection.send_oct_details?.rate ?? 0)}/s`, more: `${bytes(connection.send_oct)} in total` },
            ]}
          />
          {hasSessions(connection) && <Sessions connection={connection.name} vhost={connection.vhost ?? '/'} />}
          {isStream(connection) && <ClientsOfStreamConnection connection={connection.name} vhost={connection.vhost ?? '/'} />}
          <div class="charts">
            <ChartPanel
              title="Traffic"
              unit="byte rate"
              series={since(connection.connected_at ?? 0, rateSeries(connection as never, [['recv_oct', 'from client', 2], ['send_oct', 'to client', 1]]))}
            />
          </div>
          <Details connection={connection} />
          {!isMqtt(connection) && !isStream(connection) && !hasSessions(connection) && (
            <Panel title="Channels">
              <ChannelRows channels={channels.data} />
            </Panel>
          )}
        </>
      )}
    </ObjectPage>
  );
}
