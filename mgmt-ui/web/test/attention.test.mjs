// Findings are grouped into rows, which stay where they are. Without a page.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { source } from './support/source.mjs';

const { findingOf } = await source('/src/attention/finding.ts');
const { steady, kLinger } = await source('/src/attention/steady.ts');
const { rowsOf } = await source('/src/attention/rows.ts');

const found = (name, kind, weight, title) => findingOf({ name, vhost: '/', kind, weight, title, fix: '', page: [], shared_title: '{} queues have no consumers' });
const silent = [found('mails', 'not_acknowledging', 380, 'Consumers of mails (/) are not acknowledging messages')];
const unread = (names, growth = 0) => names.map((name) => found(name, 'no_consumers', growth ? 600 : 300, `${name} (/) has no consumers`));

test('queues of an application that has stopped are one row', () => {
  const [row, ...others] = rowsOf(steady([], [...unread(['b', 'a', 'c']), ...silent], 0), 0).reverse();
  assert.equal(row.title, '3 queues have no consumers');
  assert.deepEqual(row.parts.map((part) => part.name), ['a (/)', 'b (/)', 'c (/)']);
  assert.deepEqual(others.map((one) => one.title), ['Consumers of mails (/) are not acknowledging messages']);
});

test('rows keep their places while rates rise and fall', () => {
  const other = silent;
  const titles = (kept, now) => rowsOf(kept, now).map((row) => `${row.title}${row.isOver ? ', over' : ''}`);
  let kept = steady([], [...unread(['a'], 50), ...other], 0);
  const first = titles(kept, 0);
  assert.equal(first[0], 'a (/) has no consumers');
  for (let now = 1_000; now < kLinger; now += 1_000) {
    kept = steady(kept, [...unread(['a'], now % 2_000 ? 0 : 50), ...other], now);
    assert.deepEqual(titles(kept, now), first);
  }
  const end = kLinger;
  kept = steady(kept, other, end);
  assert.deepEqual(titles(kept, end), ['a (/) has no consumers, over', first[1]]);
  kept = steady(kept, other, end + kLinger);
  assert.deepEqual(titles(kept, end + kLinger), [first[1]]);
});
