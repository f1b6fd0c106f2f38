// Chooses a period, and keeps it in the address. `age` counts unless a start or an end is set.

import type { JSX } from 'preact';
import { setQuery } from '../route/route';
import { ChoiceField } from './form';
import { TimeField } from './time_field';

const kAges: [string, string][] = [['600', 'last 10 minutes'], ['3600', 'last hour'], ['28800', 'last 8 hours'], ['86400', 'last day'], ['604800', 'last 7 days'], ['2592000', 'last 30 days']];

export function PeriodFields({ from, to, age }: Record<'from' | 'to' | 'age', string>): JSX.Element {
  const isChosen = !!(from || to);
  return (
    <>
      <ChoiceField label="Period" value={isChosen ? '' : age} choices={isChosen ? [['', 'as chosen'], ...kAges] : kAges} set={(chosen) => setQuery({ age: chosen, from: undefined, to: undefined })} />
      <TimeField label="From" value={from} set={(value) => setQuery({ from: value })} />
      <TimeField label="To" value={to} set={(value) => setQuery({ to: value })} />
    </>
  );
}
