// The audit log: a page for all of it, and a part for the page of each object.

import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { coneyctl, timeOption } from '../api/cli';
import { type Action, type ApiError, get, withQuery } from '../api/client';
import { useLive } from '../api/live';
import { link, setQuery, useRoute } from '../route/route';
import { Commands } from '../ui/command';
import { CheckField, ChoiceField, TextField } from '../ui/form';
import { Badge, Failure, Heading } from '../ui/status';
import { type Column, RowTable } from '../ui/table';
import { TimeField } from '../ui/time_field';
import { plural, text, time } from '../ui/value';
import { VhostChoice } from './links';
import { saveBody } from './message_view';

interface Entry extends Record<'node' | 'user' | 'address' | 'client' | 'route' | 'kind' | 'action' | 'vhost' | 'name' | 'related' | 'reason', string> {
  time: number;
  details: { before?: unknown; after?: unknown; request?: unknown; messages?: number; unconfirmed?: boolean };
}

export type AuditFilter = Record<string, string | undefined>;

const kKinds = ['queue', 'exchange', 'binding', 'policy', 'operator_policy', 'parameter', 'vhost', 'user', 'permission', 'access', 'connection', 'retained_message', 'node', 'backup', 'alarm', 'finding'];
const kMostExportedPages = 100;

const words = (name: string): string => name.replaceAll('_', ' ');
const below = (more: string): ComponentChildren => more && <div class="muted wraps">{more}</div>;

// Nested fields get names such as "definition.max-length".
function fieldsOf(value: unknown, name = ''): [string, string][] {
  if (value === undefined) return [];
  if (!value || typeof value !== 'object' || Array.isArray(value)) return [[name, text(value)]];
  return Object.entries(value).flatMap(([key, each]) => fieldsOf(each, name ? `${name}.${key}` : key));
}

function Values({ details }: Pick<Entry, 'details'>): JSX.Element | null {
  const before = new Map(fieldsOf(details.before));
  const after = new Map(fieldsOf(details.after ?? details.request));
  const keys = [...new Set([...before.keys(), ...after.keys()])].filter((key) => before.get(key) !== after.get(key));
  if (before.size && after.size) return <>{keys.map((key) => <div key={key}>{key}: {before.get(key) ?? 'none'} → {after.get(key) ?? 'none'}</div>)}</>;
  if (!keys.length) return null;
  return <details><summary>Values</summary>{keys.map((key) => <div key={key}>{key}: {before.get(key) ?? after.get(key)}</div>)}</details>;
}

function Details({ entry: { reason, details } }: { entry: Entry }): JSX.Element {
  return (
    <div class="wraps">
      {details.unconfirmed && <Badge tone="warn" title="The request has failed, but the change may have taken effect later.">unconfirmed</Badge>}
      {[reason, 'edit' in Object(details.request) && 'edited', details.messages !== undefined && plural(details.messages, 'message')].filter(Boolean).join('; ')}
      <Values details={details} />
    </div>
  );
}

// The history of a queue outlives the queue.
function ObjectName({ entry: { kind, vhost, name, related } }: { entry: Entry }): JSX.Element {
  return <div class="wraps">{kind === 'queue' ? <a href={link(['history', 'queues', vhost, name])}>{name}</a> : name}{below([related, vhost && `in ${vhost}`].filter(Boolean).join(' '))}</div>;
}

const kColumns: Column<Entry>[] = [
  { id: 'time', label: 'Time', cell: (entry) => <>{time(entry.time)}{below(entry.node)}</> },
  { id: 'who', label: 'Who', cell: (entry) => (entry.route === 'broker' ? <span class="muted">the broker</span> : <>{entry.user}{below(`by ${entry.route}`)}</>) },
  { id: 'what', label: 'What', cell: (entry) => words(entry.kind === 'access' ? entry.action : `${entry.kind} ${entry.action}`) },
  { id: 'object', label: 'Object', cell: (entry) => <ObjectName entry={entry} /> },
  { id: 'details', label: 'Details', cell: (entry) => <Details entry={entry} /> },
  { id: 'from', label: 'Address and client', cell: (entry) => <>{entry.address}<div class="muted clipped" title={entry.client}>{entry.client}</div></> },
];

function exportOf(filter: AuditFilter): Action {
  const { vhost, kind, name, user, search, from, to, routine } = filter;
  const cli = coneyctl('export_audit', [], { p: vhost, kind, name, by: user, search, since: timeOption(from), until: timeOption(to), no_routine: routine === 'false' });
  return { method: 'GET', path: withQuery('/coney/audit', { ...filter, format: 'csv', limit: 2000 }), cli };
}

function ExportButton({ filter }: { filter: AuditFilter }): JSX.Element {
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState('');
  const save = async (): Promise<string> => {
    const parts: string[] = [];
    for (let cursor: string | null = ''; cursor !== null; ) {
      if (parts.length === kMostExportedPages) return 'There are more than 200,000 entries. Narrow the search, or use coneyctl export_audit.';
      const page: { csv: string; next: string | null } = await get(withQuery('/coney/audit', { ...filter, format: 'csv', limit: 2000, cursor }));
      parts.push(page.csv);
      cursor = page.next;
    }
    saveBody({ payload: parts.join(''), payload_encoding: 'string' }, 'audit.csv');
    return '';
  };
  const start = (): void => {
    setBusy(true);
    void save().catch((error: unknown) => (error as ApiError).message).then(setFailure).finally(() => setBusy(false));
  };
  return <><span role="status">{failure}</span><button type="button" disabled={isBusy} onClick={start}>Export as CSV</button></>;
}

// A search may read the whole log, so it is not repeated by itself.
function Entries({ filter }: { filter: AuditFilter }): JSX.Element {
  const [cursors, setCursors] = useState<string[]>([]);
  const pace = cursors.length || filter['search'] || filter['user'] ? { once: true } : { every: 5 };
  const { data, error } = useLive<{ entries: Entry[]; next: string | null }>(withQuery('/coney/audit', { ...filter, limit: 50, cursor: cursors.at(-1) }), pace);
  return (
    <>
      <Failure error={error} />
      <RowTable<Entry> label="Audit entries" columns={kColumns} rows={data?.entries} rowKey={(entry) => JSON.stringify(entry)} empty="The audit log has no such entries." />
      <div class="toolbar">
        <button type="button" disabled={!cursors.length} onClick={() => setCursors(cursors.slice(0, -1))}>Newer</button>
        <button type="button" disabled={!data?.next} onClick={() => setCursors([...cursors, data!.next!])}>Older</button>
        <span class="grow" />
        <ExportButton filter={filter} />
      </div>
      <Commands action={exportOf(filter)} />
    </>
  );
}

// It is there for a deleted object, too.
export function AuditOfObject({ filter }: { filter: AuditFilter }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  return (
    <details class="audit-of-object" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>Audit log: who has changed this</summary>
      {isOpen && <Entries key={JSON.stringify(filter)} filter={filter} />}
    </details>
  );
}

export function AuditPage(): JSX.Element {
  const { vhost, kind = '', from = '', to = '', routine = 'false', search = '', user = '' } = useRoute().query;
  const [typed, setTyped] = useState({ search, user });
  const filter = { vhost, kind, from, to, routine, search, user };
  const submit = (event: Event): void => {
    event.preventDefault();
    setQuery(typed);
  };
  return (
    <>
      <Heading title="Audit log"><VhostChoice /></Heading>
      <form class="fields in-line" onSubmit={submit}>
        <TextField label="Text" value={typed.search} set={(value) => setTyped({ ...typed, search: value })} />
        <TextField label="By user" value={typed.user} set={(value) => setTyped({ ...typed, user: value })} />
        <ChoiceField label="Kind" value={kind} set={(value) => setQuery({ kind: value })} choices={[['', 'all'], ...kKinds.map((one): [string, string] => [one, words(one)])]} />
        <TimeField label="From" value={from} set={(value) => setQuery({ from: value })} />
        <TimeField label="To" value={to} set={(value) => setQuery({ to: value })} />
        <button type="submit">Search</button>
        <CheckField label="Include temporary queues and elections" value={routine === 'true'} set={(on) => setQuery({ routine: on ? 'true' : undefined })} />
      </form>
      <Entries key={JSON.stringify(filter)} filter={filter} />
    </>
  );
}
