// Findings as rows: those of one kind, which mostly have one cause, in one. Pure.

import { link } from '../route/route';
import type { Finding } from './finding';
import { isOver, type Kept } from './steady';

export interface Part {
  finding: Finding;
  name: string;
  reason: string;
  href?: string | undefined;
  isOver: boolean;
}

export interface Row extends Pick<Finding, 'id' | 'tone' | 'title' | 'fix' | 'reason' | 'details'> {
  href?: string | undefined;
  finding: Finding; // the first one
  parts: Part[]; // of several findings; `reason` is empty then
  isOver: boolean;
}

function rowOf(id: string, members: Kept[], now: number): Row {
  const present = members.filter((one) => !isOver(one, now));
  const [first] = present.length ? present : members;
  const { finding } = first!;
  const row = { ...finding, id, finding, parts: [], isOver: present.length === 0 };
  if (members.length === 1) return row;
  const parts = members.map((one) => ({ ...one.finding, finding: one.finding, name: `${one.finding.name} (${one.finding.vhost})`, isOver: isOver(one, now) }));
  const title = present.length > 1 ? finding.shared_title.replace('{}', String(present.length)) : finding.title;
  return { ...row, title, href: finding.page[0] === 'failed' ? link(['failed']) : undefined, reason: '', parts };
}

export function rowsOf(kept: Kept[], now: number): Row[] {
  const rows = new Map<string, Kept[]>();
  for (const one of kept) {
    const id = one.finding.shared_title ? one.finding.kind + one.finding.fix : one.finding.id;
    rows.set(id, [...(rows.get(id) ?? []), one]);
  }
  return [...rows].map(([id, members]) => rowOf(id, members, now));
}
