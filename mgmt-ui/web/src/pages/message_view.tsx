// One message: where it came from, its properties and its body as text, JSON or hex.

import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { indentJson } from '../api/exact_json';
import type { GotMessage } from '../api/types';
import { Badge, Facts } from '../ui/status';
import { bytes, text } from '../ui/value';
import { exchangeTitle } from './links';
import { MessageHeaders } from './message_headers';
import '../style/message.css';

type Body = Pick<GotMessage, 'payload' | 'payload_encoding'>;
type Shown = Omit<GotMessage, 'message_count' | 'properties'> & { properties: Record<string, unknown> | unknown[]; payload_truncated?: boolean };

export function bytesOf(body: Body): Uint8Array {
  if (body.payload_encoding !== 'base64') return new TextEncoder().encode(body.payload);
  try {
    return Uint8Array.from(atob(body.payload), (character) => character.charCodeAt(0));
  } catch {
    return new TextEncoder().encode(body.payload);
  }
}

export function hexOf(body: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < body.length; at += 16) {
    const row = [...body.subarray(at, at + 16)];
    const hex = row.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
    const shown = row.map((byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '.')).join('');
    lines.push(`${at.toString(16).padStart(8, '0')}  ${hex.padEnd(47)}  ${shown}`);
  }
  return lines.join('\n');
}

function jsonOf(body: Body): string | undefined {
  if (body.payload_encoding !== 'string' || !/^\s*[[{"]/.test(body.payload)) return undefined;
  return indentJson(body.payload);
}

// The body as people read it: unpacked, or the string value of AMQP 1.0.
export function readableBody(message: Shown): Body & Pick<Shown, 'payload_truncated'> {
  const { value, value_truncated } = message.amqp10 ?? {};
  if (value !== undefined) return { payload: value, payload_encoding: 'string', payload_truncated: value_truncated };
  return message.unpacked?.damaged && !message.unpacked.payload ? message : (message.unpacked ?? message);
}

// The ways to show the body, the most readable one first.
function viewsOf(message: Shown): { name: string; isCut: boolean | undefined; text: () => string }[] {
  const readable = readableBody(message);
  const isCut = readable.payload_truncated;
  const json = jsonOf(readable);
  return [
    ...(json ? [{ name: 'JSON', isCut, text: () => json }] : []),
    ...(readable.payload_encoding === 'string' ? [{ name: 'text', isCut, text: () => readable.payload }] : []),
    ...(readable === message.unpacked ? [{ name: 'unpacked hex', isCut, text: () => hexOf(bytesOf(readable)) }] : []),
    { name: 'hex', isCut: message.payload_truncated, text: () => hexOf(bytesOf(message)) },
  ];
}

export function saveBody(body: Body, name: string): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([bytesOf(body) as BlobPart]));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 1000);
}

export function MessageView(props: {
  message: Shown;
  title: string;
  badges?: ComponentChildren;
  facts?: [string, ComponentChildren][];
  save?: () => void; // where what is here is not the whole body
}) {
  const { message } = props;
  const { unpacked } = message;
  const amqp10 = Object.fromEntries(Object.entries(message.amqp10 ?? {}).filter(([name]) => !name.startsWith('value')));
  const views = useMemo(() => viewsOf(message), [message]);
  const [chosen, choose] = useState<string>();
  const view = views.find((one) => one.name === chosen) ?? views[0]!;
  const { headers, ...properties } = message.properties as { headers?: Record<string, unknown> };
  const body = useMemo(view.text, [view]);
  const savesAll = props.save !== undefined || !message.payload_truncated;
  const save = props.save ?? (() => saveBody(message, `${props.title.replaceAll(' ', '-').toLowerCase()}.bin`));
  return (
    <article class="message" aria-label={props.title}>
      <header>
        <strong>{props.title.replace(/^Message /, '')}</strong>
        <span>
          {exchangeTitle(message.exchange)} → <code>{message.routing_key}</code>
        </span>
        {props.badges}
        {message.redelivered && <Badge tone="warn">redelivered</Badge>}
        {unpacked && <Badge tone={unpacked.damaged ? 'bad' : 'info'}>{unpacked.damaged ? 'damaged' : 'compressed with'} {unpacked.compression}</Badge>}
        <span class="grow" />
        <span class="muted">{bytes(message.payload_bytes)}</span>
        <select aria-label="Show the body as" value={view.name} onChange={(event) => choose(event.currentTarget.value)}>
          {views.map((one) => (
            <option key={one.name}>{one.name}</option>
          ))}
        </select>
        <button type="button" class="small" onClick={save}>
          {savesAll ? 'Download' : 'Download the beginning'}
        </button>
      </header>
      <Facts
        facts={[
          ...(props.facts ?? []),
          ...Object.entries({ ...amqp10, ...properties }).map(([name, value]): [string, string] => [name, text(value)]),
        ]}
      />
      <MessageHeaders plain={headers} exact={message.exact_headers} />
      <pre class="payload" tabIndex={0} aria-label="Body">
        {body}
      </pre>
      {view.isCut && <p class="message-end muted">Only the beginning of the body is shown{savesAll && '; the download has all of it'}.</p>}
    </article>
  );
}
