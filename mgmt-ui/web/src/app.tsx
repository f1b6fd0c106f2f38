// The frame around the pages, and which address leads to which page.

import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { kIntervals, refreshAll, useInterval, useLive } from './api/live';
import { AlarmBar } from './attention/alarm_bar';
import { AttentionProvider, useAttention } from './attention/attention';
import { Alerts } from './pages/alerts';
import { type AuditFilter, AuditOfObject, AuditPage } from './pages/audit';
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
import { link, type Route, useRoute } from './route/route';
import { Login } from './session/login';
import { isAdministrator, isMonitoring, isPolicymaker, logOut, type Permission, resume, setPermissions, useSession } from './session/session';
import { useKeptFocus } from './ui/focus';
import { AnsweringNode, ClusterName, NavGroup } from './ui/sidebar';
import { Empty } from './ui/status';
import { type Theme, useTheme } from './ui/theme';
import { Toasts } from './ui/toast';
import { plural } from './ui/value';

interface Place {
  id: string; // first segment of its address
  label: string;
  group: string;
  allowed?: () => boolean;
  page: (route: Route) => ComponentChildren;
}

const kFirstPlace = 'now';

const kPlaces: Place[] = [
  { id: 'now', label: 'Now', group: '', page: () => <Now /> },
  { id: 'overview', label: 'Overview', group: '', page: () => <Overview /> },
  { id: 'history', label: 'History', group: '', page: () => <HistoryPage /> },
  { id: 'past-findings', label: 'Past findings', group: '', page: () => <PastFindings /> },
  { id: 'audit', label: 'Audit log', group: '', page: () => <AuditPage /> },
  {
    id: 'connections',
    label: 'Connections',
    group: 'Clients',
    page: ({ path }) => (path[1] ? <ConnectionPage key={path[1]} name={path[1]} /> : <Connections />),
  },
  {
    id: 'channels',
    label: 'Channels',
    group: 'Clients',
    page: ({ path }) => (path[1] ? <ChannelPage key={path[1]} name={path[1]} /> : <Channels />),
  },
  { id: 'consumers', label: 'Consumers', group: 'Clients', page: () => <Consumers /> },
  {
    id: 'mqtt',
    label: 'MQTT clients',
    group: 'Clients',
    page: ({ path }) => (path[1] && path[2] ? <MqttClientPage key={path.join('/')} vhost={path[1]} id={path[2]} /> : <MqttClients />),
  },
  {
    id: 'exchanges',
    label: 'Exchanges',
    group: 'Messages',
    page: ({ path }) =>
      path[1] && path[2] ? <ExchangePage key={path.join('/')} vhost={path[1]} name={path[2]} /> : <Exchanges />,
  },
  {
    id: 'queues',
    label: 'Queues',
    group: 'Messages',
    page: ({ path }) =>
      path[1] && path[2] ? <QueuePage key={path.join('/')} vhost={path[1]} name={path[2]} /> : <Queues />,
  },
  { id: 'failed', label: 'Failed messages', group: 'Messages', page: ({ path }) => <FailedMessages key={path.join('/')} vhost={path[1]} queue={path[2]} /> },
  {
    id: 'streams',
    label: 'Streams',
    group: 'Messages',
    page: ({ path }) =>
      path[1] && path[2] ? <QueuePage key={path.join('/')} vhost={path[1]} name={path[2]} /> : <Streams />,
  },
  {
    id: 'watch',
    label: 'Watch live',
    group: 'Messages',
    page: ({ path }) => (path[1] && path[2] ? <WatchPage key={path.join('/')} vhost={path[1]} id={path[2]} /> : <Watches />),
  },
  {
    id: 'messages',
    label: 'Messages',
    group: 'Messages',
    page: ({ path }) =>
      path[1] && path[2] ? <MessagesPage key={path.join('/')} vhost={path[1]} name={path[2]} /> : <Messages />,
  },
  { id: 'search', label: 'Search', group: 'Messages', page: () => <SearchPage /> },
  { id: 'retained', label: 'Retained', group: 'Messages', page: () => <Retained /> },
  { id: 'shovels', label: 'Shovels', group: 'Messages', allowed: isMonitoring, page: () => <Shovels /> },
  {
    id: 'nodes',
    label: 'Nodes',
    group: 'Server',
    allowed: isMonitoring,
    page: ({ path }) => (path[1] ? <NodePage key={path[1]} name={path[1]} /> : <Nodes />),
  },
  { id: 'backups', label: 'Backups', group: 'Server', allowed: isMonitoring, page: () => <Backups /> },
  {
    id: 'configuration',
    label: 'Configuration',
    group: 'Server',
    allowed: isAdministrator,
    page: () => <Configuration />,
  },
  { id: 'alerts', label: 'Alerts', group: 'Server', allowed: isAdministrator, page: () => <Alerts /> },
  { id: 'logs', label: 'Logs', group: 'Server', allowed: isAdministrator, page: () => <Logs /> },
  {
    id: 'vhosts',
    label: 'Virtual hosts',
    group: 'Admin',
    allowed: isMonitoring,
    page: ({ path }) => (path[1] ? <VhostPage key={path[1]} name={path[1]} /> : <Vhosts />),
  },
  {
    id: 'users',
    label: 'Users',
    group: 'Admin',
    allowed: isAdministrator,
    page: ({ path }) => (path[1] ? <UserPage key={path[1]} name={path[1]} /> : <Users />),
  },
  { id: 'logins', label: 'Logins', group: 'Admin', allowed: isMonitoring, page: () => <Logins /> },
  { id: 'policies', label: 'Policies', group: 'Admin', allowed: isPolicymaker, page: () => <Policies /> },
  { id: 'thresholds', label: 'Thresholds', group: 'Admin', allowed: isPolicymaker, page: () => <Thresholds /> },
  { id: 'limits', label: 'Limits', group: 'Admin', allowed: isAdministrator, page: () => <Limits /> },
  { id: 'parameters', label: 'Parameters', group: 'Admin', allowed: isPolicymaker, page: () => <Parameters /> },
  { id: 'definitions', label: 'Definitions', group: 'Admin', allowed: isAdministrator, page: () => <Definitions /> },
  { id: 'moving', label: 'Move in', group: 'Admin', allowed: isAdministrator, page: () => <MovingIn /> },
];

// The entries of the audit log that a page shows at its end.
function auditOf({ path: [place, first, second], query }: Route): AuditFilter | undefined {
  if (place === 'policies') return { kind: 'policy,operator_policy', vhost: query['vhost'] };
  if (place === 'parameters' || place === 'shovels' || place === 'thresholds') return { kind: 'parameter', vhost: query['vhost'] };
  if (place === 'retained') return { kind: 'retained_message', vhost: query['vhost'] };
  if (!first) return undefined;
  if (place === 'vhosts') return { vhost: first, routine: 'false' };
  if (place === 'users') return { kind: 'user,permission,access', name: first };
  if (place === 'nodes') return { kind: 'node,alarm', name: first };
  if (place === 'exchanges') return { kind: 'exchange,binding', vhost: first, name: second };
  return place === 'queues' || place === 'streams' ? { kind: 'queue,binding', vhost: first, name: second } : undefined;
}

// How many things need attention, beside the page that shows them.
function NowCount() {
  const { rows, isKnown } = useAttention();
  const present = rows.filter((row) => !row.isOver);
  if (!isKnown || !present.length) return null;
  const tone = present.some((row) => row.tone === 'bad') ? 'bad' : 'warn';
  return (
    <span class={`count ${tone}`} title={`${plural(present.length, 'problem needs', 'problems need')} attention`}>
      {present.length}
    </span>
  );
}

function Navigation(props: { current: string; vhost: string | undefined; chosen: () => void }) {
  const places = kPlaces.filter((place) => place.allowed?.() ?? true);
  const groups = [...new Set(places.map((place) => place.group))];
  const current = places.find((place) => place.id === props.current);
  return (
    <nav aria-label="Pages">
      {groups.map((group) => (
        <NavGroup key={group} name={group} current={current?.group === group ? current.id : undefined}>
          {places
            .filter((place) => place.group === group)
            .map((place) => (
              <li key={place.id}>
                <a href={link([place.id], { vhost: props.vhost })} aria-current={place === current ? 'page' : undefined} onClick={props.chosen}>
                  {place.label}
                  {place.id === kFirstPlace && <NowCount />}
                </a>
              </li>
            ))}
        </NavGroup>
      ))}
    </nav>
  );
}

function Preferences() {
  const [interval, setInterval] = useInterval();
  const [theme, setTheme] = useTheme();
  return (
    <div class="preferences">
      <label>
        Refresh
        <select value={String(interval)} onChange={(event) => setInterval(Number(event.currentTarget.value))}>
          {kIntervals.map((seconds) => (
            <option key={seconds} value={String(seconds)}>
              {seconds ? `every ${seconds}s` : 'manually'}
            </option>
          ))}
        </select>
      </label>
      {interval === 0 && (
        <button type="button" class="small" onClick={refreshAll}>
          Refresh now
        </button>
      )}
      <label>
        Theme
        <select value={theme} onChange={(event) => setTheme(event.currentTarget.value as Theme)}>
          <option value="auto">system</option>
          <option value="light">light</option>
          <option value="dark">dark</option>
        </select>
      </label>
    </div>
  );
}

function Frame(props: { user: string; tags: string[] }) {
  const route = useRoute();
  const [isOpen, setOpen] = useState(false);
  const main = useRef<HTMLElement>(null);
  const place = kPlaces.find((one) => one.id === (route.path[0] ?? kFirstPlace) && (one.allowed?.() ?? true));
  const where = route.path.slice(1).join(' / ');
  const isFirst = useRef(true);
  useEffect(() => {
    document.title = [where, place?.label, 'Coney'].filter(Boolean).join(' · ');
    window.scrollTo(0, 0);
    // The keyboard goes on in the page that was chosen, not behind the link that led to it.
    if (!isFirst.current) main.current?.focus({ preventScroll: true });
    isFirst.current = false;
  }, [place, where]);
  useKeptFocus();
  useShortcuts();
  const permissions = useLive<Permission[]>('/whoami/permissions').data;
  useEffect(() => setPermissions(permissions), [permissions]);
  const menu = useRef<HTMLButtonElement>(null);
  const closeMenu = (event: KeyboardEvent) => {
    if (event.key !== 'Escape' || !isOpen) return;
    setOpen(false);
    menu.current?.focus();
  };
  const leaveMenu = () => {
    setOpen(false);
    main.current?.focus();
  };
  return (
    <AttentionProvider isLive={place?.id === kFirstPlace}>
      <div class={isOpen ? 'frame open' : 'frame'}>
        <a class="skip" href="#main" onClick={(event) => { event.preventDefault(); main.current?.focus(); }}>
          Skip to the page
        </a>
        <aside onKeyDown={closeMenu}>
          <div class="brand">
            <button ref={menu} type="button" class="menu-button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
              Menu
              <NowCount />
            </button>
            <strong>Coney</strong>
            <ClusterName />
          </div>
          <div class="side">
            <Navigation current={place?.id ?? ''} vhost={route.query['vhost']} chosen={leaveMenu} />
            <Preferences />
            <AnsweringNode />
            <div class="me">
              <span>
                <strong>{props.user}</strong>
                <span class="muted">{props.tags.join(', ')}</span>
              </span>
              <button type="button" class="small" onClick={() => void logOut()}>
                Log out
              </button>
            </div>
          </div>
        </aside>
        <main ref={main} id="main" tabIndex={-1}>
          <AlarmBar />
          {place ? place.page(route) : <Empty>This page does not exist, or you do not have access to it.</Empty>}
          {place && auditOf(route) && <AuditOfObject key={route.path.join('/')} filter={auditOf(route)!} />}
        </main>
        <Toasts />
      </div>
    </AttentionProvider>
  );
}

// "/" goes to the filter of a list.
function useShortcuts(): void {
  useEffect(() => {
    const pressed = (event: KeyboardEvent) => {
      const target = event.target as HTMLElement;
      if (event.key !== '/' || /^(INPUT|TEXTAREA|SELECT)$/.test(target.tagName)) return;
      const filter = document.querySelector<HTMLInputElement>('[data-filter]');
      if (!filter) return;
      event.preventDefault();
      filter.focus();
    };
    document.addEventListener('keydown', pressed);
    return () => document.removeEventListener('keydown', pressed);
  }, []);
}

export function App() {
  const session = useSession();
  useEffect(() => void resume(), []);
  if (session.user === undefined) return null;
  if (session.user === null) return <Login notice={session.notice} />;
  return <Frame key={session.user.name} user={session.user.name} tags={session.user.tags} />;
}
