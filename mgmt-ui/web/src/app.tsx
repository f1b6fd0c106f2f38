// The frame around the pages.

import { useEffect, useRef, useState } from 'preact/hooks';
import { kIntervals, refreshAll, useInterval, useLive } from './api/live';
import { AlarmBar } from './attention/alarm_bar';
import { AttentionProvider, useAttention } from './attention/attention';
import { type AuditFilter, AuditOfObject } from './pages/audit';
import { kEntries, kFirstPlace, type Place } from './places';
import { link, type Route, useRoute } from './route/route';
import { Login } from './session/login';
import { logOut, type Permission, resume, setPermissions, useSession } from './session/session';
import { useKeptFocus } from './ui/focus';
import { AnsweringNode, ClusterName } from './ui/sidebar';
import { Empty } from './ui/status';
import { type Theme, useTheme } from './ui/theme';
import { Toasts } from './ui/toast';
import { plural } from './ui/value';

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

function Navigation(props: { entries: Place[][]; current: Place[] | undefined; vhost: string | undefined; chosen: () => void }) {
  const hasMqtt = useLive<{ serves_mqtt?: boolean }>('/coney/node').data?.serves_mqtt;
  return (
    <nav aria-label="Pages">
      <ul class="entries">
        {props.entries.map((entry) => {
          const [first] = entry;
          if (!first || (first.id === 'mqtt' && !hasMqtt && entry !== props.current)) return null;
          return (
            <li key={first.id}>
              <a href={link([first.id], { vhost: props.vhost })} aria-current={entry === props.current || undefined} onClick={props.chosen}>
                {first.label}
                {first.id === kFirstPlace && <NowCount />}
              </a>
            </li>
          );
        })}
      </ul>
    </nav>
  );
}

// The page of a single object has tabs of its own.
function EntryTabs({ entry, current, route }: { entry: Place[]; current: Place; route: Route }) {
  if (entry.length < 2 || route.path.length > 1) return null;
  return (
    <nav class="entry-tabs" aria-label="Tabs of this section">
      {entry.map((place) => (
        <a key={place.id} href={link([place.id], { vhost: route.query['vhost'] })} aria-current={place === current ? 'page' : undefined}>
          {place.label}
        </a>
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
  const entries = kEntries.map((all) => all.filter((one) => one.allowed?.() ?? true));
  const place = entries.flat().find((one) => one.id === (route.path[0] ?? kFirstPlace));
  const entry = place && entries.find((one) => one.includes(place));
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
            <Navigation entries={entries} current={entry} vhost={route.query['vhost']} chosen={leaveMenu} />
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
          {place && entry && <EntryTabs entry={entry} current={place} route={route} />}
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
