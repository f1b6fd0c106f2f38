// The form that moves or forgets the stored offset of a stream's consumer.

import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { coneyctl, type Options } from '../api/cli';
import { type Action, ApiError, path } from '../api/client';
import type { OffsetChange, OffsetChanged, StoredOffset, StreamDetails } from '../api/stream_types';
import { ActionForm, ChoiceField, TextField } from '../ui/form';
import { TimeField } from '../ui/time_field';
import { say } from '../ui/toast';
import { count, plural } from '../ui/value';

type Target = 'first' | 'last' | 'next' | 'offset' | 'time' | 'forget';

const kTargets: [Target, string][] = [
  ['first', 'the first message'],
  ['last', 'the last message'],
  ['next', 'the end of the stream'],
  ['offset', 'an offset'],
  ['time', 'a time'],
  ['forget', 'nothing: forget the offset'],
];

interface Choice {
  target: Target;
  offset: string;
  time: string;
}

const offsetIn = (text: string): number | undefined => (/^\d+$/.test(text.trim()) && Number.isSafeInteger(Number(text)) ? Number(text) : undefined);

// Returns the body of the request and the options of the command.
function changeOf({ target, offset, time }: Choice): [OffsetChange | undefined, Options] {
  if (target === 'forget') return [undefined, {}];
  if (target === 'offset') {
    const value = offsetIn(offset);
    if (value === undefined) throw new ApiError(400, 'The offset must be a whole number, 0 or more.');
    return [{ offset: value }, { offset: value }];
  }
  if (target === 'time') {
    if (!time) throw new ApiError(400, 'Choose a date and a time.');
    return [{ timestamp: Number(time) }, { time: new Date(Number(time)).toISOString().replace(/\.\d+/, '') }];
  }
  return [{ to: target }, { to: target }];
}

function actionOf(stream: StreamDetails, name: string, choice: Choice): Action {
  const [body, options] = changeOf(choice);
  return {
    method: body ? 'PUT' : 'DELETE',
    path: '/coney/streams' + path(stream.vhost, stream.name, 'offsets', name),
    body,
    cli: coneyctl(body ? 'set_stream_offset' : 'forget_stream_offset', [], { p: stream.vhost, stream: stream.name, reference: name, ...options }),
  };
}

// The offset with which the consumer would resume, if the page can know it.
function resumption({ first_offset: first, next_offset: end }: StreamDetails, choice: Choice): number | undefined {
  const typed = offsetIn(choice.offset);
  const wanted = { first, last: end - 1, next: end, offset: typed === undefined ? undefined : typed + 1, time: undefined, forget: undefined }[choice.target];
  return wanted === undefined ? undefined : Math.max(wanted, first);
}

function consequence(stream: StreamDetails, stored: StoredOffset, choice: Choice): string {
  if (choice.target === 'forget') return 'The consumer would begin where its own settings say, as if it had never run.';
  if (choice.target === 'time') return 'The consumer would resume with the first message that arrived at this time or later.';
  const next = resumption(stream, choice);
  if (next === undefined) return 'The consumer would resume with the message after this offset.';
  if (next === 0) return 'No stored offset makes a consumer resume at offset 0. Forget the offset instead, and let the consumer start at first.';
  if (next > Math.max(stream.next_offset, 1)) return 'This offset is beyond the end of the stream.';
  const within = (offset: number): number => Math.min(Math.max(offset, stream.first_offset), stream.next_offset);
  const moved = within(next) - within(stored.offset + 1);
  const effect = moved > 0 ? `, and skip ${plural(moved, 'message')}` : moved < 0 ? `, and read ${plural(-moved, 'message')} again` : '';
  return `The consumer would resume at offset ${count(next)}${effect}.`;
}

export function ResetOffset(props: { stream: StreamDetails; stored: StoredOffset; isRunning: boolean; close: () => void }): JSX.Element {
  const { stream, stored, close } = props;
  const [choice, setChoice] = useState<Choice>({ target: 'first', offset: String(stored.offset), time: '' });
  const change = (part: Partial<Choice>): void => setChoice({ ...choice, ...part });
  const nameless = stream.consumers.filter((one) => !one.properties['name']).length;
  return (
    <ActionForm<OffsetChanged | undefined>
      submit={choice.target === 'forget' ? 'Forget' : 'Reset'}
      tone="danger"
      cancel={close}
      action={() => actionOf(stream, stored.name, choice)}
      done={(changed) => {
        close();
        say(changed ? `The stored offset is now ${count(changed.offset)}.` : 'The offset is forgotten.');
      }}
    >
      {props.isRunning && (
        <p class="wide note warn" role="alert">
          <strong>A consumer with this name is running.</strong> It will not move, and will overwrite the change when it next stores its offset. Stop it first.
        </p>
      )}
      {!props.isRunning && nameless > 0 && (
        <p class="wide note">{plural(nameless, 'subscription')} of this stream {nameless === 1 ? 'has' : 'have'} no name. If this consumer is among them, stop it first.</p>
      )}
      <p class="wide">
        The stored offset is {count(stored.offset)}.{' '}
        {stream.next_offset > stream.first_offset ? `The stream holds the offsets ${count(stream.first_offset)} to ${count(stream.next_offset - 1)}.` : 'The stream is empty.'}
      </p>
      <ChoiceField label="Reset to" value={choice.target} set={(target) => change({ target: target as Target })} choices={kTargets} />
      {choice.target === 'offset' && <TextField label="Offset" value={choice.offset} set={(offset) => change({ offset })} required />}
      {choice.target === 'time' && <TimeField label="Time" value={choice.time} set={(time) => change({ time })} />}
      <p class="wide" role="status">{consequence(stream, stored, choice)}</p>
    </ActionForm>
  );
}
