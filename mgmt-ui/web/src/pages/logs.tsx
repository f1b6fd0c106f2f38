// A node's log as it is written: the last lines, and each new one at once.

import { useEffect, useRef, useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import { ApiError, path, withQuery } from '../api/client';
import { readEvents } from '../api/event_stream';
import { setQuery, useQuery } from '../route/route';
import { Commands } from '../ui/command';
import { Badge, Empty, Failure, Heading, type Tone } from '../ui/status';
import { plural, time } from '../ui/value';
import { NodeChoice, OfChosenNode } from './node_choice';

interface Line {
  number: number;
  time: string;
  level: string;
  category: string;
  message: string;
}

const kLevels = ['debug', 'info', 'notice', 'warning', 'error', 'critical'];
const kTones: Record<string, Tone> = { notice: 'info', warning: 'warn', error: 'bad', critical: 'bad' };
const kKept = 1_000; // lines on the page
const kBacklog = 300;
const kGather = 100; // milliseconds: a burst of lines is drawn once
const kRetry = 3_000;

interface Log {
  lines: Line[];
  dropped: number;
  isOpen: boolean;
  obstacle?: string | undefined; // Why the node that answers gets no lines from the chosen node.
  error: ApiError | undefined;
}
const kNothing: Log = { lines: [], dropped: 0, isOpen: false, error: undefined };

function useLog(where: string, isHeld: boolean): Log {
  const [log, setLog] = useState(kNothing);
  const held = useRef(isHeld);
  const flush = useRef<() => void>(() => undefined);
  held.current = isHeld;
  useEffect(() => {
    setLog(kNothing);
    const controller = new AbortController();
    let waiting: Line[] = [];
    let lost = 0;
    let isRepeated = false; // A new connection begins with the backlog, which replaces the lines.
    let gathering: ReturnType<typeof setTimeout> | undefined;
    flush.current = () => {
      gathering = undefined;
      if (held.current) return;
      const [lines, dropped] = [waiting, lost];
      const replaces = isRepeated && lines.length > 0;
      if (replaces) isRepeated = false;
      waiting = [];
      lost = 0;
      setLog((old) => ({ ...old, lines: [...(replaces ? [] : old.lines), ...lines].slice(-kKept), dropped: old.dropped + dropped }));
    };
    const heard = (event: string, data: string) => {
      if (event === 'log') waiting.push(JSON.parse(data) as Line);
      if (event === 'dropped') lost += (JSON.parse(data) as { count: number }).count;
      if (event === 'interrupted' || event === 'resumed') setLog((old) => ({ ...old, obstacle: (JSON.parse(data) as { reason?: string }).reason }));
      if (waiting.length > kKept) waiting = waiting.slice(-kKept);
      gathering ??= setTimeout(flush.current, kGather);
    };
    const run = async () => {
      while (!controller.signal.aborted) {
        let error: ApiError | undefined;
        try {
          await readEvents(where, controller.signal, heard, () => {
            waiting = [];
            isRepeated = true;
            setLog((old) => ({ ...kNothing, lines: old.lines, isOpen: true }));
          });
        } catch (failure) {
          error = failure instanceof ApiError ? failure : new ApiError(0, 'The server does not answer.');
        }
        if (controller.signal.aborted) return;
        setLog((old) => ({ ...old, isOpen: false, error }));
        await new Promise((later) => setTimeout(later, kRetry));
      }
    };
    void run();
    return () => {
      controller.abort();
      clearTimeout(gathering);
    };
  }, [where]);
  useEffect(() => {
    if (!isHeld) flush.current();
  }, [isHeld]);
  return log;
}

// Without the day where it is today's.
function shortTime(at: string): string {
  const [day, hour] = time(at).split(' ');
  return day === time(Date.now()).slice(0, 10) ? hour! : `${day!.slice(5)} ${hour}`;
}

function Lines(props: { lines: Line[]; follows: boolean }) {
  const place = useRef<HTMLDivElement>(null);
  const last = props.lines.at(-1)?.number;
  useEffect(() => {
    if (props.follows && place.current) place.current.scrollTop = place.current.scrollHeight;
  }, [last, props.follows]);
  return (
    <div ref={place} class="log" role="log" aria-live="off" aria-label="Log" tabIndex={0}>
      {props.lines.map((line) => (
        <div key={`${line.time} ${line.number}`} class="log-line">
          <time title={line.time}>{shortTime(line.time)}</time>
          <span>
            <Badge tone={kTones[line.level] ?? 'quiet'}>{line.level}</Badge>
          </span>
          <span class="muted">{line.category}</span>
          <code>{line.message}</code>
        </div>
      ))}
    </div>
  );
}

function LogOfNode({ node }: { node: string }) {
  const [level] = useQuery('level', 'info');
  const [text] = useQuery('text');
  const [typed, setTyped] = useState(text);
  const [isHeld, setHeld] = useState(false);
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);
  const where = withQuery('/coney/nodes' + path(node, 'log'), { level, text, backlog: kBacklog });
  const log = useLog(where, isHeld);
  const isLive = log.isOpen && !log.obstacle;
  const type = (value: string) => {
    setTyped(value);
    clearTimeout(timer.current);
    timer.current = setTimeout(() => setQuery({ text: value || undefined }), 300);
  };
  return (
    <>
      <Heading title="Logs">
        <span class="muted wraps">of {node}</span>
        {isLive ? <Badge tone={isHeld ? 'warn' : 'good'}>{isHeld ? 'paused' : 'live'}</Badge> : <Badge tone="bad">not connected</Badge>}
      </Heading>
      <div class="toolbar">
        <NodeChoice node={node} />
        <label class="check">
          Minimum level
          <select value={level} onChange={(event) => setQuery({ level: event.currentTarget.value })}>
            {kLevels.map((one) => (
              <option key={one}>{one}</option>
            ))}
          </select>
        </label>
        <label class="unseen" for="log-text">
          Filter lines
        </label>
        <input id="log-text" type="search" placeholder="Filter by text" value={typed} spellcheck={false} data-filter onInput={(event) => type(event.currentTarget.value)} />
        <span class="muted" role="status">
          {plural(log.lines.length, 'line')}
          {log.dropped > 0 && `, ${plural(log.dropped, 'line')} skipped because the log was written too fast`}
        </span>
        <span class="grow" />
        <button type="button" aria-pressed={isHeld} onClick={() => setHeld(!isHeld)}>
          {isHeld ? 'Resume' : 'Pause'}
        </button>
      </div>
      {log.error && <Failure error={log.error} />}
      {log.obstacle && <p class="failure" role="alert">{log.obstacle}</p>}
      {log.lines.length > 0 ? <Lines lines={log.lines} follows={!isHeld} /> : isLive && <Empty>No lines at this level or above{text && ' that contain this text'} have been logged recently.</Empty>}
      <Commands action={{ method: 'GET', path: where, cli: coneyctl('log_tail_stream', [], { n: node, level, text }) }} />
    </>
  );
}

export function Logs() {
  return <OfChosenNode>{(node) => <LogOfNode node={node} />}</OfChosenNode>;
}
