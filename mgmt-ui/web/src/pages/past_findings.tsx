// The findings of a period, each with its start and its end. The period is in the address.

import type { JSX } from 'preact';
import { coneyctl, timeOption } from '../api/cli';
import { withQuery } from '../api/client';
import { useLive } from '../api/live';
import { link, useRoute } from '../route/route';
import { Commands } from '../ui/command';
import { PeriodFields } from '../ui/period_fields';
import { Badge, Empty, Failure, Heading } from '../ui/status';
import { duration, time } from '../ui/value';
import { VhostChoice } from './links';

interface PastFinding extends Record<'id' | 'kind' | 'vhost' | 'name' | 'severity' | 'title' | 'reason' | 'link', string> {
  began_at: number;
  ended_at: number | null;
}

const kMargin = 600_000;

function historyOf({ kind, vhost, name }: PastFinding): string[] {
  if (vhost) return kind === 'unroutable' ? ['vhosts', vhost] : ['queues', vhost, name];
  return name.includes('@') ? ['nodes', name] : ['cluster'];
}

function Item({ finding }: { finding: PastFinding }): JSX.Element {
  const { began_at, ended_at } = finding;
  const tone = finding.severity === 'critical' ? 'bad' : 'warn';
  const around = { from: String(began_at - kMargin), to: ended_at ? String(ended_at + kMargin) : undefined };
  return (
    <li class={`finding ${ended_at ? 'quiet' : tone}`}>
      <span><Badge tone={tone}>{tone === 'bad' ? 'urgent' : 'warning'}</Badge></span>
      <h2><a href={finding.link}>{finding.title}</a></h2>
      <p>{ended_at ? `From ${time(began_at)} to ${time(ended_at)} (${duration(ended_at - began_at)}).` : <>Since {time(began_at)}, and <strong>still open</strong>.</>}</p>
      <div class="fix">
        {finding.reason && `When it was reported: ${finding.reason}`} <a href={link(['history', ...historyOf(finding)], around)}>Charts</a> · <a href={link(['audit'], around)}>Audit log</a>
      </div>
    </li>
  );
}

// `filter` is the query of /api/coney/findings/history.
export function FindingsOfPeriod({ filter }: { filter: Record<string, string | undefined> }): JSX.Element {
  const { data, error } = useLive<{ findings: PastFinding[]; complete: boolean }>(withQuery('/coney/findings/history', filter), { every: 5 });
  return (
    <>
      <Failure error={error} />
      {data?.complete === false && <p class="note">Some findings are not shown. Choose a shorter period.</p>}
      {data?.findings.length === 0 && <Empty>There were no findings in this period.</Empty>}
      {!!data?.findings.length && <ol class="findings" aria-label="Past findings">{data.findings.map((finding) => <Item key={finding.id} finding={finding} />)}</ol>}
    </>
  );
}

export function PastFindings(): JSX.Element {
  const { vhost, from = '', to = '', age = '86400' } = useRoute().query;
  return (
    <>
      <Heading title="Past findings"><VhostChoice /></Heading>
      <div class="fields in-line"><PeriodFields from={from} to={to} age={age} /></div>
      <FindingsOfPeriod filter={{ vhost, from, to, age }} />
      <Commands action={{ method: 'GET', path: withQuery('/coney/findings/history', { vhost, from, to, age }), cli: coneyctl('list_past_findings', [], { p: vhost, since: from || to ? timeOption(from) : `${age}s`, until: timeOption(to) }) }} />
    </>
  );
}
