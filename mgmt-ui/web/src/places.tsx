// Which address leads to which page, and how the menu groups the pages.

import type { ComponentChildren } from 'preact';
import { Alerts } from './pages/alerts';
import { AuditPage } from './pages/audit';
import { Backups } from './pages/backups';
import { ChannelPage, Channels } from './pages/channels';
import { Configuration } from './pages/configuration';
import { ConnectionPage, Connections } from './pages/connections';
import { Consumers } from './pages/consumers';
import { Definitions } from './pages/definitions';
import { ExchangePage } from './pages/exchange';
import { Exchanges } from './pages/exchanges';
import { FailedMessages } from './pages/failed';
import { HistoryPage } from './pages/history';
import { Limits } from './pages/limits';
import { Logins } from './pages/logins';
import { Logs } from './pages/logs';
import { Messages, MessagesPage } from './pages/messages';
import { MovingIn } from './pages/moving_in';
import { MqttClientPage, MqttClients } from './pages/mqtt_clients';
import { NodePage, Nodes } from './pages/nodes';
import { Now } from './pages/now';
import { Overview } from './pages/overview';
import { Parameters } from './pages/parameters';
import { PastFindings } from './pages/past_findings';
import { Policies } from './pages/policies';
import { QueuePage } from './pages/queue';
import { Queues } from './pages/queues';
import { Retained } from './pages/retained';
import { SearchPage } from './pages/search';
import { Shovels } from './pages/shovels';
import { Streams } from './pages/streams';
import { Thresholds } from './pages/thresholds';
import { UserPage } from './pages/user';
import { Users } from './pages/users';
import { VhostPage } from './pages/vhost';
import { Vhosts } from './pages/vhosts';
import { WatchPage } from './pages/watch';
import { Watches } from './pages/watches';
import type { Route } from './route/route';
import { isAdministrator, isMonitoring, isPolicymaker } from './session/session';

export interface Place {
  id: string; // first segment of its address
  label: string;
  allowed?: () => boolean;
  page: (route: Route) => ComponentChildren;
}

export const kFirstPlace = 'now';

// An entry of the menu has the name of its first page that the user may see, and the pages as tabs.
export const kEntries: Place[][] = [
  [
    { id: 'now', label: 'Now', page: () => <Now /> },
    { id: 'past-findings', label: 'Past findings', page: () => <PastFindings /> },
    { id: 'alerts', label: 'Alerts', allowed: isAdministrator, page: () => <Alerts /> },
    { id: 'thresholds', label: 'Thresholds', allowed: isPolicymaker, page: () => <Thresholds /> },
  ],
  [
    { id: 'overview', label: 'Overview', page: () => <Overview /> },
    { id: 'history', label: 'History', page: () => <HistoryPage /> },
    { id: 'audit', label: 'Audit log', page: () => <AuditPage /> },
  ],
  [
    {
      id: 'connections',
      label: 'Connections',
      page: ({ path }) => (path[1] ? <ConnectionPage key={path[1]} name={path[1]} /> : <Connections />),
    },
    {
      id: 'channels',
      label: 'Channels',
      page: ({ path }) => (path[1] ? <ChannelPage key={path[1]} name={path[1]} /> : <Channels />),
    },
    { id: 'consumers', label: 'Consumers', page: () => <Consumers /> },
  ],
  [
    {
      id: 'mqtt',
      label: 'MQTT clients',
      page: ({ path }) => (path[1] && path[2] ? <MqttClientPage key={path.join('/')} vhost={path[1]} id={path[2]} /> : <MqttClients />),
    },
    { id: 'retained', label: 'Retained', page: () => <Retained /> },
  ],
  [
    {
      id: 'exchanges',
      label: 'Exchanges',
      page: ({ path }) =>
        path[1] && path[2] ? <ExchangePage key={path.join('/')} vhost={path[1]} name={path[2]} /> : <Exchanges />,
    },
  ],
  [
    {
      id: 'queues',
      label: 'Queues',
      page: ({ path }) =>
        path[1] && path[2] ? <QueuePage key={path.join('/')} vhost={path[1]} name={path[2]} /> : <Queues />,
    },
    {
      id: 'streams',
      label: 'Streams',
      page: ({ path }) =>
        path[1] && path[2] ? <QueuePage key={path.join('/')} vhost={path[1]} name={path[2]} /> : <Streams />,
    },
  ],
  [
    {
      id: 'messages',
      label: 'Messages',
      page: ({ path }) =>
        path[1] && path[2] ? <MessagesPage key={path.join('/')} vhost={path[1]} name={path[2]} /> : <Messages />,
    },
    { id: 'failed', label: 'Failed messages', page: ({ path }) => <FailedMessages key={path.join('/')} vhost={path[1]} queue={path[2]} /> },
    { id: 'search', label: 'Search', page: () => <SearchPage /> },
    {
      id: 'watch',
      label: 'Watch live',
      page: ({ path }) => (path[1] && path[2] ? <WatchPage key={path.join('/')} vhost={path[1]} id={path[2]} /> : <Watches />),
    },
  ],
  [
    { id: 'shovels', label: 'Shovels', allowed: isMonitoring, page: () => <Shovels /> },
    { id: 'moving', label: 'Move in', allowed: isAdministrator, page: () => <MovingIn /> },
  ],
  [
    { id: 'policies', label: 'Policies', allowed: isPolicymaker, page: () => <Policies /> },
    { id: 'parameters', label: 'Parameters', allowed: isPolicymaker, page: () => <Parameters /> },
  ],
  [
    {
      id: 'users',
      label: 'Users',
      allowed: isAdministrator,
      page: ({ path }) => (path[1] ? <UserPage key={path[1]} name={path[1]} /> : <Users />),
    },
    { id: 'logins', label: 'Logins', allowed: isMonitoring, page: () => <Logins /> },
  ],
  [
    {
      id: 'vhosts',
      label: 'Virtual hosts',
      allowed: isMonitoring,
      page: ({ path }) => (path[1] ? <VhostPage key={path[1]} name={path[1]} /> : <Vhosts />),
    },
    { id: 'limits', label: 'Limits', allowed: isAdministrator, page: () => <Limits /> },
  ],
  [
    {
      id: 'nodes',
      label: 'Nodes',
      allowed: isMonitoring,
      page: ({ path }) => (path[1] ? <NodePage key={path[1]} name={path[1]} /> : <Nodes />),
    },
    {
      id: 'configuration',
      label: 'Configuration',
      allowed: isAdministrator,
      page: () => <Configuration />,
    },
    { id: 'logs', label: 'Logs', allowed: isAdministrator, page: () => <Logs /> },
  ],
  [
    { id: 'backups', label: 'Backups', allowed: isMonitoring, page: () => <Backups /> },
    { id: 'definitions', label: 'Definitions', allowed: isAdministrator, page: () => <Definitions /> },
  ],
];
