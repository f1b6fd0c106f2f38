// A local date and time. The value is milliseconds since 1970 as text, and empty if there is none.

import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { Field } from './form';
import { time } from './value';

export function TimeField(props: { label: string; value: string; set: (value: string) => void }): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  // The field is left alone while somebody types in it.
  useEffect(() => {
    if (document.activeElement !== input.current) input.current!.value = props.value && time(Number(props.value)).replace(' ', 'T');
  }, [props.value]);
  const changed = (text: string): void => {
    const at = new Date(text).getTime();
    if (!text || at > 0) props.set(text && String(at));
  };
  return <Field label={props.label}>{(id) => <input ref={input} id={id} type="datetime-local" step={1} onChange={(event) => changed(event.currentTarget.value)} />}</Field>;
}
