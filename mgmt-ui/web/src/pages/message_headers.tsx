// The headers of a message, one below the other. A long value, such as a stack trace, has the full width.

import type { JSX } from 'preact';
import { indentJson } from '../api/exact_json';
import type { ExactHeader } from '../api/types';
import { text } from '../ui/value';

const kShortValue = 60; // characters

function Header({ header }: { header: ExactHeader }): JSX.Element {
  const isLong = header.text.length > kShortValue || header.text.includes('\n');
  const isNested = header.type === 'table' || header.type === 'array';
  return (
    <div class={isLong ? 'long' : ''}>
      <dt>{header.name}</dt>
      <dd>{isLong ? <pre tabIndex={0}>{(isNested && indentJson(header.text)) || header.text}</pre> : <code>{header.text}</code>}</dd>
    </div>
  );
}

// The server sends `exact` only if `plain` has lost something.
export function MessageHeaders(props: { plain: Record<string, unknown> | undefined; exact: ExactHeader[] | undefined }): JSX.Element | null {
  const headers = props.exact ?? Object.entries(props.plain ?? {}).map(([name, value]) => ({ name, type: typeof value === 'object' ? 'table' : '', text: text(value) }));
  if (headers.length === 0) return null;
  return (
    <div class="message-headers">
      <strong>Headers</strong>
      <dl>{headers.map((header, at) => <Header key={at} header={header} />)}</dl>
    </div>
  );
}
