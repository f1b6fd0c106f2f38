// The dead letters in a queue, grouped by origin, reason and time.

import type { ComponentProps, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { type ApiError, get, path, withQuery } from '../api/client';
import { useLive } from '../api/live';
import type { Queue } from '../api/types';
import { useQuery } from '../route/route';
import { may } from '../session/session';
import { DialogButton } from '../ui/dialog';
import { ChoiceField } from '../ui/form';
import { Failure } from '../ui/status';
import { type Column, RowTable } from '../ui/table';
import { count, plural, time } from '../ui/value';
import { FailuresOfQueue } from './failed';
import { QueueLink } from './links';
import { MessageView } from './message_view';
import { isActive, kObstacles, type Replay, ReplayForm, Replays, replaysPath, type Selected } from './replays';

interface Group extends Selected {
  messages: number;
  obstacle: string;
  samples: ComponentProps<typeof MessageView>['message'][];
}

interface Survey {
  groups?: Group[];
  isComplete?: boolean;
  error?: ApiError;
}

const kMostGroups = 1000;
const kRetryMilliseconds = 2000;
const kPeriods: [string, string][] = [['60', 'minute'], ['3600', 'hour'], ['86400', 'day (UTC)']];

const keyOf = (group: Group): string => JSON.stringify([group.origin, group.reason, group.from]);
const sum = (groups: Group[]): number => groups.reduce((total, group) => total + group.messages, 0);

async function readGroups(where: string, signal: AbortSignal, show: (survey: Survey) => void): Promise<void> {
  const groups = new Map<string, Group>();
  for (let from: string | null = ''; from !== null && groups.size < kMostGroups; ) {
    const page: { groups: Group[]; next: string | null } = await get(where + (from && `&from=${from}`), signal);
    for (const group of page.groups) {
      const known = groups.get(keyOf(group));
      groups.set(keyOf(group), known ? { ...known, messages: known.messages + group.messages } : group);
    }
    from = page.next;
    show({ groups: [...groups.values()].sort((a, b) => b.from - a.from || b.messages - a.messages), isComplete: from === null });
  }
}

// The queue is read again whenever `version` changes, and for as long as it or the node does not answer.
function useSurvey(queue: Queue, period: string, version: string): Survey {
  const [survey, setSurvey] = useState<Survey>({});
  const where = withQuery('/coney/queues' + path(queue.vhost, queue.name, 'dead-letters'), { period, scan: 50_000 });
  useEffect(() => {
    const controller = new AbortController();
    let retry: ReturnType<typeof setTimeout> | undefined;
    const read = (): void => {
      readGroups(where, controller.signal, setSurvey).catch((failure: unknown) => {
        if (controller.signal.aborted) return;
        const error = failure as ApiError;
        setSurvey({ error });
        if (error.status === 0 || error.status === 503) retry = setTimeout(read, kRetryMilliseconds);
      });
    };
    read();
    return () => {
      controller.abort();
      clearTimeout(retry);
    };
  }, [where, version]);
  return survey;
}

function columnsFor(vhost: string): Column<Group>[] {
  const samples = (group: Group): JSX.Element[] => group.samples.map((message, n) => <MessageView key={n} message={message} title={`Sample ${n + 1}`} />);
  return [
    { id: 'origin', label: 'Origin', key: (group) => group.origin, cell: (group) => (group.origin ? <QueueLink vhost={vhost} name={group.origin} /> : '–') },
    { id: 'reason', label: 'Reason', key: (group) => group.reason, cell: (group) => group.reason.replace('_', ' ') },
    { id: 'time', label: 'Died from', key: (group) => group.from, cell: (group) => time(group.from || undefined) },
    { id: 'messages', label: 'Messages', number: true, key: (group) => group.messages, cell: (group) => count(group.messages) },
    { id: 'obstacle', label: 'Can go back', cell: (group) => (group.obstacle ? `no: ${kObstacles[group.obstacle] ?? ''}` : 'yes') },
    { id: 'samples', label: '', cell: (group) => <DialogButton label="Samples" tone="small" wide>{() => samples(group)}</DialogButton> },
  ];
}

export function DeadLetterWorkbench({ queue }: { queue: Queue }): JSX.Element {
  const [period, setPeriod] = useQuery('period', '3600');
  const [keys, setKeys] = useState<string[]>([]);
  const [readings, setReadings] = useState(0);
  const replays = useLive<Replay[]>(replaysPath(queue)).data ?? [];
  const { groups, isComplete, error } = useSurvey(queue, period, `${readings} ${replays.find((one) => !one.dry_run && !isActive(one))?.id ?? ''}`);
  const chosen = (groups ?? []).filter((group) => keys.includes(keyOf(group)));
  const toggle = (key: string): void => setKeys(keys.includes(key) ? keys.filter((other) => other !== key) : [...keys, key]);
  const box = (group: Group): JSX.Element => (
    <input type="checkbox" aria-label={`Select ${group.origin}, ${group.reason}, ${time(group.from)}`} disabled={!!group.obstacle} checked={chosen.includes(group)} onChange={() => toggle(keyOf(group))} />
  );
  const label = chosen.length ? `Send back ${plural(sum(chosen), 'message')}` : 'Send back all';
  return (
    <>
      <FailuresOfQueue queue={queue} />
      <Replays queue={queue} replays={replays} />
      <div class="fields in-line">
        <ChoiceField label="Group by" value={period} choices={kPeriods} set={(value) => { setKeys([]); setPeriod(value); }} />
        <button type="button" onClick={() => setReadings(readings + 1)}>Count again</button>
        {may('configure', queue.vhost, queue.name) && groups?.some((group) => !group.obstacle) && (
          <DialogButton key={chosen.length ? 'some' : 'all'} label={label} tone="primary">{(close) => <ReplayForm queue={queue} {...(chosen.length > 0 && { groups: chosen })} close={close} />}</DialogButton>
        )}
      </div>
      <Failure error={error} />
      {groups && !isComplete && <p class="note">These are the newest {plural(sum(groups), 'message')}. {groups.length < kMostGroups ? 'Counting goes on …' : 'Group by a longer time to see the rest.'}</p>}
      <RowTable<Group> label="Groups of dead letters" rows={groups} rowKey={keyOf} empty="The queue has no ready messages." columns={[{ id: 'chosen', label: '', cell: box }, ...columnsFor(queue.vhost)]} />
    </>
  );
}
