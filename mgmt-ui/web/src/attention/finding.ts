// One thing that is wrong, why, and what helps. The rules are on the server: /api/coney/findings.

import { link } from '../route/route';

export interface ServerFinding {
  kind: string;
  vhost: string;
  name: string;
  severity: 'critical' | 'warning';
  weight: number; // the higher, the earlier; the same as long as nothing but amounts changes
  title: string;
  reason: string;
  fix: string;
  details: string[];
  page: string[];
  tab: string;
  // An application that stops leaves many queues behind: findings of one kind are told in one row.
  shared_title: string;
  since?: number; // milliseconds since 1970
  muted?: { until: number; user: string; reason: string };
}

export interface Finding extends ServerFinding {
  id: string;
  tone: 'bad' | 'warn';
  href: string;
}

export function findingOf(found: ServerFinding): Finding {
  const id = JSON.stringify([found.vhost, found.name, found.kind]);
  return { ...found, id, tone: found.severity === 'critical' ? 'bad' : 'warn', href: link(found.page, { tab: found.tab }) };
}
