// From the answer of /api/coney/history to lines and marks. Pure.

import type { Series } from '../ui/chart';

export interface Mark {
  time: number;
  kind: string;
  action: string;
  name: string;
  node: string;
}

export interface StoredHistory {
  from: number;
  to: number;
  columns: string[];
  points: [from: number, to: number, ...values: (number | null)[]][];
  marks: Mark[];
}

const kLongestDelay = 70_000; // milliseconds until the present has its sample

// A null ends the line wherever nothing was recorded.
export function pointsOf(history: StoredHistory, column: string): Series['points'] {
  const at = history.columns.indexOf(column);
  const line: Series['points'] = [];
  let end: number | undefined;
  for (const point of history.points) {
    const [from, to] = point;
    if (end !== undefined && from > end) line.push([end + 1, null]);
    if (from !== end) line.push([from, point[at] ?? null]);
    line.push([(end = to), point[at] ?? null]);
  }
  if (end !== undefined && history.to - end > kLongestDelay) line.push([history.to, null]);
  return line;
}

export function describeMark({ kind, action, name, node }: Mark): { color: number; text: string } {
  if (kind === 'alarm') return { color: 5, text: `The ${name} alarm on ${node} was ${action}` };
  if (kind === 'node') return { color: 7, text: action === 'unreachable' ? `${node} lost its link to ${name}` : `${name} ${action}` };
  if (action === 'leader_elected') return { color: 4, text: `${node} became the leader` };
  if (kind === 'queue') return { color: 6, text: `Queue ${name}: ${action.replaceAll('_', ' ')}` };
  return { color: 3, text: `The ${kind.replace('_', ' ')} ${name} was ${action}` };
}
