// What needs attention now, the worst first, each with its reason and what helps.

import { type Attention, useAttention } from '../attention/attention';
import { MuteButton, MutedFindings } from '../attention/muting';
import type { Part, Row } from '../attention/rows';
import { link } from '../route/route';
import { Age, Badge, Empty, Failure, Heading } from '../ui/status';
import { count, duration, plural, time } from '../ui/value';

const kWords = { bad: 'urgent', warn: 'warning' } as const;
const kFirst = 5; // lines of a row that are always shown

function Since({ at }: { at: number | undefined }) {
  if (at === undefined) return null;
  return <time class="muted" dateTime={new Date(at).toISOString()}>Reported since {time(at)} ({duration(Date.now() - at)}).</time>;
}

function PartLine(props: { part: Part }) {
  const { name, reason, href, isOver } = props.part;
  return (
    <li>
      <a href={href}>{name}</a> {isOver ? <span class="muted">is resolved</span> : <>{reason} <Since at={props.part.finding.since} /> <MuteButton finding={props.part.finding} /></>}
    </li>
  );
}

function Lines(props: { lines: preact.JSX.Element[] }) {
  const { lines } = props;
  if (!lines.length) return null;
  return (
    <div class="lines">
      <ul>{lines.slice(0, kFirst)}</ul>
      {lines.length > kFirst && (
        <details>
          <summary>{count(lines.length - kFirst)} more</summary>
          <ul>{lines.slice(kFirst)}</ul>
        </details>
      )}
    </div>
  );
}

function Item(props: { row: Row }) {
  const { row } = props;
  const tone = row.isOver ? 'quiet' : row.tone;
  return (
    <li class={`finding ${tone}`}>
      <span>
        <Badge tone={tone}>{row.isOver ? 'resolved' : kWords[row.tone]}</Badge>
      </span>
      <h2>{row.href ? <a href={row.href}>{row.title}</a> : row.title}</h2>
      {row.reason && <p>{row.reason} {!row.isOver && <Since at={row.finding.since} />}</p>}
      <Lines lines={[...row.parts.map((part) => <PartLine key={part.name} part={part} />), ...(row.details ?? []).map((detail) => <li key={detail}>{detail}</li>)]} />
      <div class="fix">{row.fix} {!row.isOver && !row.parts.length && <MuteButton finding={row.finding} />}</div>
    </li>
  );
}

function Found(props: { attention: Attention }) {
  const { rows, queues } = props.attention;
  if (rows.length > 0) {
    return (
      <ol class="findings" aria-label="What needs attention">
        {rows.map((row) => (
          <Item key={row.id} row={row} />
        ))}
      </ol>
    );
  }
  if (!props.attention.isComplete) return null;
  if (props.attention.muted.length > 0) return <Empty>All findings are muted.</Empty>;
  return (
    <Empty>
      Nothing needs attention: there are no alarms, blocked publishers or dead letters, and no queue is building up a backlog. <br />
      See the <a href={link(['overview'])}>statistics</a> for {plural(queues, 'queue')}.
    </Empty>
  );
}

export function Now() {
  const attention = useAttention();
  const { readAt, error, isKnown } = attention;
  return (
    <>
      <Heading title="Now">
        <Age readAt={readAt} error={error} />
      </Heading>
      {readAt === undefined && <Failure error={error} />}
      {isKnown ? readAt !== undefined && <Found attention={attention} /> : <p class="muted">Checking …</p>}
      {!attention.isComplete && <p class="note">Some checks have no result yet, for example because a node is restarting, so findings may be missing.</p>}
      <MutedFindings findings={attention.muted} />
    </>
  );
}
