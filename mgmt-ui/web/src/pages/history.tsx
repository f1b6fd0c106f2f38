// The stored history of a queue, a vhost, a node or the cluster. The period is in the address.

import type { ComponentChildren, JSX } from 'preact';
import { coneyctl, timeOption } from '../api/cli';
import { path, withQuery } from '../api/client';
import { useLive } from '../api/live';
import { go, link, setQuery, useRoute } from '../route/route';
import { isMonitoring } from '../session/session';
import { Commands } from '../ui/command';
import { ChoiceField } from '../ui/form';
import { PeriodFields } from '../ui/period_fields';
import { Empty, Failure, Heading, Panel } from '../ui/status';
import { RowTable } from '../ui/table';
import { time } from '../ui/value';
import { describeMark, pointsOf, type StoredHistory } from './history_series';
import { useVhosts } from './links';
import { FindingsOfPeriod } from './past_findings';
import { ChartPanel, type Unit } from './rates';

// An answer has the columns for some of these.
const kCharts: [title: string, unit: Unit, lines: [column: string, label: string, color: number][]][] = [
  ['Messages', 'count', [['messages_ready', 'ready', 2], ['messages_unacknowledged', 'unacked', 1]]],
  ['Rates', 'rate', [['publish_rate', 'in', 2], ['deliver_rate', 'out', 1], ['ack_rate', 'ack', 3], ['redeliver_rate', 'redelivered', 4], ['dead_letter_rate', 'dead-lettered', 5]]],
  ['Age of the oldest message', 'seconds', [['oldest_ready_age', 'age', 4]]],
  ['Consumers', 'count', [['consumers', 'consumers', 3]]],
  ['Unavailable queues, which the sums lack', 'count', [['unavailable_queues', 'queues', 5]]],
  ['Memory', 'bytes', [['mem_used', 'used', 1]]],
  ['Disk free', 'bytes', [['disk_free', 'free', 3], ['disk_free_limit', 'limit', 5]]],
  ['Alarms', 'count', [['mem_alarm', 'memory', 5], ['disk_free_alarm', 'disk', 2]]],
  ['Connections', 'count', [['connections', 'connections', 6]]],
];

// The messages of a stream are recorded as ready, but they do not wait for a consumer.
const kStreamCharts: typeof kCharts = [['Messages', 'count', [['messages_ready', 'total', 6]]], ...kCharts.filter(([title]) => title === 'Rates' || title === 'Consumers')];

const zoom = (from: number, to: number): void => setQuery({ from: String(Math.max(1, Math.round(from))), to: String(Math.round(to)), age: undefined });

function zoomOut({ from, to }: StoredHistory): void {
  zoom(from - (to - from), Math.min(to + (to - from), Math.max(to, Date.now())));
}

function Charts({ history, isStream }: { history: StoredHistory; isStream: boolean }): JSX.Element {
  const marks = history.marks.map((mark, key) => ({ key, time: mark.time, ...describeMark(mark) }));
  const timeline = { from: history.from, to: history.to, marks, zoom };
  const charts = (isStream ? kStreamCharts : kCharts).filter(([, , lines]) => history.points.length > 0 && lines.every(([column]) => history.columns.includes(column)));
  return (
    <>
      {!charts.length && <Empty>Nothing was recorded in this period.</Empty>}
      <div class="charts history">
        {charts.map(([title, unit, lines]) => (
          <ChartPanel key={title} title={title} unit={unit} timeline={timeline} series={lines.map(([column, label, color]) => ({ label, color, points: pointsOf(history, column) }))} />
        ))}
      </div>
      <Panel title="Marked events">
        <RowTable label="Events" rows={[...marks].reverse()} rowKey={(mark) => String(mark.key)} empty="There are no events in this period."
          columns={[
            { id: 'time', label: 'Time', cell: (mark) => time(mark.time) },
            { id: 'event', label: 'Event', cell: (mark) => <><span class={`swatch series-${mark.color}`} aria-hidden="true" /> {mark.text}</> },
          ]} />
      </Panel>
    </>
  );
}

function objectOf(historyPath: string): Record<string, string | undefined> {
  const [, kind, first, second] = historyPath.split('/').map(decodeURIComponent);
  return kind === 'nodes' ? { name: first } : { vhost: first, name: second };
}

function commandOf(of: string, since: string | undefined, until: string | undefined): string[] {
  const [, kind = '', ...names] = of.split('/').map(decodeURIComponent);
  const vhost = kind === 'nodes' ? undefined : names.shift();
  return coneyctl('history', [kind.replace(/s$/, ''), ...names], { p: vhost, since, until });
}

// `of` is the path below /api/coney/history. The children are further fields.
export function History(props: { of: string; isStream?: boolean; children?: ComponentChildren }): JSX.Element {
  const { from = '', to = '', age = '3600' } = useRoute().query;
  const where = withQuery('/coney/history' + props.of, { from, to, age });
  const { data, error } = useLive<StoredHistory>(where, to ? { once: true } : { every: 5 });
  const isChosen = !!(from || to);
  return (
    <>
      <div class="fields in-line">
        {props.children}
        <PeriodFields from={from} to={to} age={age} />
        <button type="button" disabled={!data} onClick={() => data && zoomOut(data)}>Zoom out</button>
        <span class="hint">Drag across a chart to zoom in.</span>
      </div>
      <Failure error={error} />
      {data && <Charts history={data} isStream={!!props.isStream} />}
      <Commands action={{ method: 'GET', path: where, cli: commandOf(props.of, isChosen ? timeOption(from || String(data?.from)) : `${age}s`, timeOption(to)) }} />
      {data && <Panel title="Findings"><FindingsOfPeriod filter={{ ...objectOf(props.of), from, to, age }} /></Panel>}
    </>
  );
}

export function HistoryLink(props: { of: string[] }): JSX.Element {
  return <a href={link(['history', ...props.of])}>Stored history</a>;
}

export function HistoryPage(): JSX.Element {
  const route = useRoute();
  const nodes = useLive<{ name: string }[]>(isMonitoring() ? '/nodes?columns=name' : undefined, { once: true }).data ?? [];
  const choices = new Map<string, string>(isMonitoring() ? [['/cluster', 'All queues']] : []);
  for (const vhost of useVhosts()) choices.set(path('vhosts', vhost), `Virtual host ${vhost}`);
  for (const { name } of nodes) choices.set(path('nodes', name), `Node ${name}`);
  const chosen = path(...route.path.slice(1)) || [...choices.keys()][0];
  if (chosen && !choices.has(chosen)) choices.set(chosen, route.path.at(-1)!);
  const choose = (of: string): void => go(link(['history'], route.query).replace('history', () => 'history' + of));
  return (
    <>
      <Heading title="History" />
      {chosen ? <History of={chosen}><ChoiceField label="History of" value={chosen} choices={[...choices]} set={choose} /></History> : <Empty>You have access to no virtual host.</Empty>}
    </>
  );
}
