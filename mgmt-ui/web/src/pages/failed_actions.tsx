// Sending back, editing and discarding a group of failed messages, or one of them.

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { coneyctl } from '../api/cli';
import type { Action } from '../api/client';
import { type FailedGroup, type FailedMessage, failedPath } from '../api/failed';
import { may } from '../session/session';
import { DialogButton } from '../ui/dialog';
import { ActionForm, type Argument, ArgumentsField, argumentsOf, CheckField, TextField } from '../ui/form';
import { plural } from '../ui/value';
import type { Replay } from './replays';

export interface Subject {
  group: FailedGroup;
  message?: FailedMessage; // Without it, the whole group is meant.
  started: (replay: Replay) => void;
}

type FormProps = Subject & { close: () => void };

interface Edit {
  headers: Argument[];
  removed: string;
  text: string;
  replacement: string;
  body: string | undefined;
}

// The values are JSON already, because JavaScript would round a 64-bit number. Empty ones are left out.
function objectText(fields: [string, string | false][]): string {
  const given = fields.flatMap(([name, value]) => (value ? [`${JSON.stringify(name)}:${value}`] : []));
  return given.length ? `{${given.join(',')}}` : '';
}

// A text area would change carriage returns.
function editableBody(message: FailedMessage | undefined): string | undefined {
  if (!message || message.payload_truncated) return undefined;
  const body = message.amqp10?.value ?? (message.payload_encoding === 'string' ? message.payload : undefined);
  return body === undefined || /[\r\uFFFD]/.test(body) ? undefined : body;
}

function editText(edit: Edit, oldBody: string | undefined): string {
  argumentsOf(edit.headers); // It throws if a value is malformed.
  const removed = edit.removed.split(',').map((name) => name.trim()).filter(Boolean);
  return objectText([
    ['set_headers', objectText(edit.headers.map(({ key, kind, value }) => [key, key && (kind === 'text' ? JSON.stringify(value) : value)]))],
    ['remove_headers', removed.length > 0 && JSON.stringify(removed)],
    ['replace', (edit.text || edit.replacement) && JSON.stringify({ text: edit.text, with: edit.replacement })],
    ['body', edit.body !== oldBody && JSON.stringify(edit.body)],
  ]);
}

function EditFields({ edit, change }: { edit: Edit; change: (part: Partial<Edit>) => void }): JSX.Element {
  return (
    <>
      {edit.body === undefined ? (
        <>
          <TextField label="Replace in the body" value={edit.text} set={(text) => change({ text })} hint="A message stays here if it lacks this text, or if its body is compressed." />
          <TextField label="Replace with" value={edit.replacement} set={(replacement) => change({ replacement })} />
        </>
      ) : (
        <TextField label="New body" rows={8} mono value={edit.body} set={(body) => change({ body })} />
      )}
      <ArgumentsField label="Set headers" rows={edit.headers} set={(headers) => change({ headers })} />
      <TextField label="Remove headers" wide value={edit.removed} set={(removed) => change({ removed })} hint="Separate the names with commas." />
    </>
  );
}

// An open form keeps its messages, even if the list is read again behind it.
function useSeen({ group, message }: Subject): { selection: string; amount: string } {
  return useState({ selection: (message ?? group).selection, amount: plural(message ? 1 : group.messages, 'message') })[0];
}

function SendBackForm(props: FormProps & { edits?: boolean }): JSX.Element {
  const { group, message, started, close } = props;
  const { selection, amount } = useSeen(props);
  const [edit, setEdit] = useState<Edit>({ headers: [], removed: '', text: '', replacement: '', body: editableBody(message) });
  const [to, setTo] = useState('');
  const [rate, setRate] = useState('');
  const [isDry, setDry] = useState(false);
  const [resets, setResets] = useState(true);
  const action = (): Action => {
    const changes = editText(edit, editableBody(message));
    return {
      method: 'POST',
      path: failedPath(group.vhost, group.queue, 'send-back'),
      body: objectText([['selection', JSON.stringify(selection)], ['edit', changes], ['to', to && JSON.stringify(to)], ['rate', rate && String(Number(rate))], ['reset_retries', resets && 'true'], ['dry_run', isDry && 'true']]),
      cli: coneyctl('send_back_failed_messages', [group.queue, selection], { p: group.vhost, edit: changes, to, rate, reset_retries: resets, dry_run: isDry }),
    };
  };
  return (
    <ActionForm<Replay> submit={`Send back ${amount}`} action={action} cancel={close} done={(replay) => { close(); started(replay); }}>
      <p class="wide">A message leaves <strong>{group.queue}</strong> once <strong>{to || group.origin || 'the target queue'}</strong> has stored it. Messages that have failed since the list was read stay.</p>
      {props.edits && <EditFields edit={edit} change={(part) => setEdit({ ...edit, ...part })} />}
      <TextField label="Target queue" value={to} set={setTo} required={!!group.obstacle} placeholder={group.obstacle ? '' : group.origin} />
      {!message && <TextField label="Messages per second" type="number" value={rate} set={setRate} hint="Leave empty for no limit." />}
      <CheckField label="Reset retries" value={resets} set={setResets} hint="Celery and MassTransit then count their attempts from zero." />
      {!message && <CheckField label="Dry run" value={isDry} set={setDry} hint="Only counts the messages." />}
    </ActionForm>
  );
}

function DiscardForm(props: FormProps): JSX.Element {
  const { group: { vhost, queue, cause, reason, origin }, started, close } = props;
  const { selection, amount } = useSeen(props);
  const action: Action = { method: 'POST', path: failedPath(vhost, queue, 'discard'), body: { selection }, cli: coneyctl('discard_failed_messages', [queue, selection], { p: vhost }) };
  return (
    <ActionForm<Replay> submit={`Discard ${amount}`} tone="danger" action={() => action} cancel={close} done={(replay) => { close(); started(replay); }}>
      <p class="wide">This deletes {amount} from <strong>{queue}</strong>, and cannot be undone. Cause: <strong>{cause || reason}</strong>{origin && <> in <strong>{origin}</strong></>}.</p>
    </ActionForm>
  );
}

export function FailedActions(subject: Subject): JSX.Element | null {
  const { group, message } = subject;
  if (!may('configure', group.vhost, group.queue)) return message ? null : <span class="muted">To act on them, you need the permission to configure this queue.</span>;
  const which = message ? 'this message' : 'all';
  return (
    <>
      <DialogButton label={`Send back ${which}`} tone={message ? 'small' : 'primary'}>{(close) => <SendBackForm {...subject} close={close} />}</DialogButton>
      <DialogButton label={`Edit ${which}`} title="Edit and send back" wide {...(message && { tone: 'small' })}>{(close) => <SendBackForm {...subject} edits close={close} />}</DialogButton>
      <DialogButton label={`Discard ${which}`} tone={message ? 'small' : 'danger'}>{(close) => <DiscardForm {...subject} close={close} />}</DialogButton>
    </>
  );
}
