// The schedule of backups, and how the latest backups went.

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import type { Action } from '../api/client';
import { useLive } from '../api/live';
import { isAdministrator } from '../session/session';
import '../style/backups.css';
import { ActionButton, ConfirmButton, DialogButton } from '../ui/dialog';
import { ActionForm, ChoiceField, TextField } from '../ui/form';
import { Badge, Empty, Facts, Failure, Heading, Panel } from '../ui/status';
import { bytes, duration, plural, time } from '../ui/value';

// The durations are seconds.
interface Schedule extends Record<'interval' | 'offset' | 'keep' | 'max_age', number> {
  directory: string;
}

const kTones = { completed: 'good', incomplete: 'warn', failed: 'bad' } as const;

interface Run extends Record<'started' | 'finished' | 'bytes' | 'queues' | 'messages', number> {
  result: keyof typeof kTones;
  scope: 'cluster' | 'node';
  scheduled: boolean;
  deleted: boolean;
  directory: string;
  node: string;
  error: string;
  gaps: string[];
}

interface Status {
  schedule: Schedule | null;
  schedule_error: string | null;
  next: number | null;
  running: Run | null;
  last_complete: Run | null;
  runs: Run[];
}

const kSchedulePath = '/coney/backups/schedule';
const kUnits = [[86_400, 'day'], [3600, 'hour'], [60, 'minute'], [1, 'second']] as const;

function inUnit(seconds: number): [number, string] {
  const [size, name] = kUnits.find(([each]) => seconds % each === 0) ?? kUnits[3];
  return [seconds / size, name];
}

function asOption(seconds: number): string {
  const [amount, unit] = inUnit(seconds);
  return `${amount}${unit.charAt(0)}`;
}

const asWords = (seconds: number): string => plural(...inUnit(seconds));
const timeOfDay = (seconds: number): string => new Date(1000 * seconds).toISOString().slice(11, 16);

function SecondsField(props: { label: string; value: number; usual: number[]; set: (value: number) => void; words: (value: number) => string }): JSX.Element {
  const choices = [...new Set([...props.usual, props.value])].sort((a, b) => a - b).map((each): [string, string] => [String(each), props.words(each)]);
  return <ChoiceField label={props.label} value={String(props.value)} set={(value) => props.set(Number(value))} choices={choices} />;
}

function ScheduleForm(props: { schedule: Schedule | null; close: () => void }): JSX.Element {
  const [schedule, setSchedule] = useState(props.schedule ?? { directory: '', interval: 86_400, offset: 0, keep: 7, max_age: 172_800 });
  const [keep, setKeep] = useState(String(schedule.keep));
  const change = (fields: Partial<Schedule>): void => setSchedule({ ...schedule, ...fields });
  const { directory, interval, offset, max_age } = schedule;
  const action = (): Action => ({
    method: 'PUT',
    path: kSchedulePath,
    body: { directory, interval, offset, max_age, keep: Number(keep) },
    cli: coneyctl('set_backup_schedule', [directory], { every: asOption(interval), at: timeOfDay(offset), keep, max_age: asOption(max_age) }),
  });
  return (
    <ActionForm submit="Save" cancel={props.close} done={props.close} action={action}>
      <TextField label="Directory" value={directory} set={(value) => change({ directory: value })} required wide hint="An absolute path that every node can write to, best on another disk. The first backup begins at once." />
      <SecondsField label="Every" value={interval} usual={[900, 3600, 21_600, 43_200, 86_400, 604_800]} words={asWords} set={(value) => change({ interval: value, max_age: 2 * value })} />
      <SecondsField label="Counted from (UTC)" value={offset} usual={Array.from({ length: 24 }, (_, hour) => 3600 * hour)} words={timeOfDay} set={(value) => change({ offset: value })} />
      <TextField label="Backups to keep" type="number" value={keep} set={setKeep} required />
      <SecondsField label="Too old after" value={max_age} usual={[2, 3, 7].map((times) => times * interval)} words={asWords} set={(value) => change({ max_age: value })} />
    </ActionForm>
  );
}

function Actions({ schedule }: Pick<Status, 'schedule'>): JSX.Element {
  return (
    <>
      {schedule && (
        <ActionButton
          label="Back up now"
          title="Back up the cluster now?"
          action={{ method: 'POST', path: '/coney/backups', cli: ['start_backup'] }}
          what={<p class="backups">One node writes a backup to {schedule.directory}, and then keeps {plural(schedule.keep, 'backup')} there.</p>}
          said="The backup has begun."
        />
      )}
      <DialogButton label={schedule ? 'Change the schedule' : 'Set a schedule'} title="Schedule backups">
        {(close) => <ScheduleForm schedule={schedule} close={close} />}
      </DialogButton>
      {schedule && (
        <ConfirmButton
          label="End the schedule"
          title="End the scheduled backups?"
          action={{ method: 'DELETE', path: kSchedulePath, cli: ['clear_backup_schedule'] }}
          what={<p>No further backups would be taken. The existing backups stay.</p>}
        />
      )}
    </>
  );
}

function factsOf({ schedule, schedule_error, last_complete, running, next }: Status): [string, string][] {
  const last: [string, string] = ['Last complete backup', last_complete ? time(last_complete.started) : 'none'];
  if (!schedule) return [last, ['Schedule', schedule_error ? `invalid: ${schedule_error}` : 'none']];
  return [
    last,
    running ? ['Running', `on ${running.node} since ${time(running.started)}`] : ['Next backup', time(next)],
    ['Interval', asWords(schedule.interval)],
    ['Directory', schedule.directory],
    ['Retention', plural(schedule.keep, 'backup')],
    ['Too old after', asWords(schedule.max_age)],
  ];
}

function RunItem({ run }: { run: Run }): JSX.Element {
  const isCounted = run.scope === 'cluster' && !run.error;
  const facts = [
    run.scope === 'cluster' ? 'The cluster' : `Only ${run.node}`,
    run.scheduled ? `on ${run.node}` : 'by coneyctl',
    isCounted && `${plural(run.messages, 'message')} in ${plural(run.queues, 'queue')}`,
    !run.error && bytes(run.bytes),
    duration(run.finished - run.started),
  ];
  return (
    <li>
      {run.deleted ? <Badge tone="quiet">deleted by retention</Badge> : <Badge tone={kTones[run.result]}>{run.result}</Badge>} {time(run.started)} <code>{run.directory}</code>
      <div class="muted">{facts.filter(Boolean).join(', ')}</div>
      {(run.error ? [run.error] : run.gaps).map((line) => <div key={line}>{line}</div>)}
    </li>
  );
}

export function Backups(): JSX.Element {
  const { data: status, error } = useLive<Status>('/coney/backups');
  return (
    <>
      <Heading title="Backups">{status && isAdministrator() && <Actions schedule={status.schedule} />}</Heading>
      <Failure error={error} />
      {status && (
        <>
          <Panel title="The cluster">
            <div class="backups"><Facts facts={factsOf(status)} /></div>
          </Panel>
          <Panel title="Latest backups">
            {status.runs.length === 0 ? (
              <Empty>No backup has been recorded. Set a schedule, or run <code>coneyctl backup --cluster DIRECTORY</code>.</Empty>
            ) : (
              <ul class="backups">{status.runs.map((run) => <RunItem key={`${run.node} ${run.finished}`} run={run} />)}</ul>
            )}
          </Panel>
        </>
      )}
    </>
  );
}
