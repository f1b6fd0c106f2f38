// The thresholds that say when the queues of a pattern raise a finding.

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import { type Action, path } from '../api/client';
import { useLive } from '../api/live';
import { ConfirmButton, DialogButton } from '../ui/dialog';
import { ActionForm, ChoiceField, TextField } from '../ui/form';
import { Failure, Heading, Panel } from '../ui/status';
import { RowTable } from '../ui/table';
import { count, duration, plural } from '../ui/value';
import { useVhosts } from './links';

const kBase = '/parameters/threshold';

const kLimits = [
  { key: 'max-length', label: 'Maximum length', hint: 'Ready messages.', words: (most: number) => `more than ${plural(most, 'message')}` },
  { key: 'max-age', label: 'Maximum age', hint: 'Seconds that a ready message may wait.', words: (most: number) => `a wait over ${duration(most * 1000)}` },
  {
    key: 'min-consumers', label: 'Minimum consumers', hint: 'With 0, the queues need no consumers.',
    words: (least: number) => (least ? `fewer than ${plural(least, 'consumer')}` : 'never missing consumers'),
  },
  {
    key: 'max-ack-pause', label: 'Maximum pause', hint: 'Seconds without an acknowledgement. The default is 50.',
    words: (most: number) => `no ack for ${duration(most * 1000)}`,
  },
] as const;
const kNumbers = [...kLimits, { key: 'priority', label: 'Priority', hint: 'Only the highest matching threshold applies.' }] as const;

interface Threshold {
  vhost: string;
  name: string;
  value: { pattern: string } & Partial<Record<(typeof kNumbers)[number]['key'], number>>;
}

function setting({ vhost, name, value }: Threshold): Action {
  const { pattern, ...numbers } = value;
  return { method: 'PUT', path: kBase + path(vhost, name), body: { value }, cli: coneyctl('set_threshold', [name, pattern], { p: vhost, ...numbers }) };
}

function ThresholdForm({ given, close }: { given?: Threshold; close: () => void }): JSX.Element {
  const vhosts = useVhosts();
  const [chosen, choose] = useState(given?.vhost);
  const [name, setName] = useState(given?.name ?? '');
  const [pattern, setPattern] = useState(given?.value.pattern ?? '');
  const [texts, setTexts] = useState(Object.fromEntries(kNumbers.map(({ key }) => [key, String(given?.value[key] ?? '')])));
  const vhost = chosen ?? vhosts[0] ?? '/';
  const numbers = Object.fromEntries(Object.entries(texts).filter(([, text]) => text !== '').map(([key, text]) => [key, Number(text)]));
  return (
    <ActionForm submit="Set" cancel={close} done={close} action={() => setting({ vhost, name, value: { pattern, ...numbers } })}>
      {!given && <ChoiceField label="Virtual host" value={vhost} set={choose} choices={vhosts} />}
      {!given && <TextField label="Name" value={name} set={setName} required />}
      <TextField label="Pattern" value={pattern} set={setPattern} required mono hint="A regular expression, as in a policy." />
      {kNumbers.map(({ key, label, hint }) => (
        <TextField key={key} type="number" label={label} hint={hint} value={texts[key] ?? ''} set={(text) => setTexts((before) => ({ ...before, [key]: text }))} />
      ))}
    </ActionForm>
  );
}

function Actions({ threshold }: { threshold: Threshold }): JSX.Element {
  const { vhost, name } = threshold;
  return (
    <>
      <DialogButton label="Edit" title={`Edit the threshold ${name}`} tone="small">
        {(close) => <ThresholdForm given={threshold} close={close} />}
      </DialogButton>{' '}
      <ConfirmButton small label="Clear" title="Clear the threshold?"
        action={{ method: 'DELETE', path: kBase + path(vhost, name), cli: coneyctl('clear_threshold', [name], { p: vhost }) }}
        what={<p><strong>1 threshold</strong> would be cleared: {name}.</p>} />
    </>
  );
}

const conditions = ({ value }: Threshold): string => kLimits.flatMap(({ key, words }) => (value[key] === undefined ? [] : words(value[key]))).join(', ');

export function Thresholds(): JSX.Element {
  const live = useLive<Threshold[]>(kBase);
  const add = <DialogButton label="Set a threshold" tone="primary">{(close) => <ThresholdForm close={close} />}</DialogButton>;
  return (
    <>
      <Heading title="Thresholds" />
      <Panel title="When queues need attention" aside={add}>
        {!live.data && <Failure error={live.error} />}
        <RowTable<Threshold> label="Thresholds" rows={live.data} rowKey={(one) => path(one.vhost, one.name)}
          empty="There are no thresholds, so the built-in rules apply to all queues."
          columns={[
            { id: 'name', label: 'Name', key: (one) => one.name, cell: (one) => `${one.name} (${one.vhost})` },
            { id: 'rule', label: 'Reports', cell: (one) => <><code>{one.value.pattern}</code>: {conditions(one)} (priority {count(one.value.priority ?? 0)})</> },
            { id: 'actions', label: '', cell: (one) => <Actions threshold={one} /> },
          ]} />
      </Panel>
    </>
  );
}
