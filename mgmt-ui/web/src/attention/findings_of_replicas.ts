// Which replicated queues have fewer members than they should, and the node that it is because of. Pure.

import type { AffectedQueues, Replication } from '../api/types';
import { link } from '../route/route';
import { count, plural } from '../ui/value';
import type { Finding } from './finding';

const kNamed = 5;

const nameOf = ({ name, vhost }: { name: string; vhost: string }) => `${name} (${vhost})`;

function names({ first, count: all }: AffectedQueues): string {
  const named = first.slice(0, kNamed);
  const more = all > named.length ? ` and ${count(all - named.length)} more` : '';
  return `${named.map(nameOf).join(', ')}${more}`;
}

export function replicaFindings(found: Replication | undefined): Finding[] {
  if (!found) return [];
  const findings: Finding[] = [];
  const lost = found.without_majority;
  if (lost.count) {
    findings.push({ id: 'queues without majority', tone: 'bad', weight: 950, title: `${plural(lost.count, 'queue')} ${lost.count === 1 ? 'has' : 'have'} no majority`,
      reason: `Messages published to ${names(lost)} wait until a majority of replicas is online.`, fix: 'Start the nodes that are down.', href: link(['nodes']) });
  }
  const short = found.too_few_replicas;
  if (short.count) {
    findings.push({ id: 'queues with too few replicas', tone: 'warn', weight: 510, title: `${plural(short.count, 'queue')} ${short.count === 1 ? 'has' : 'have'} fewer replicas than configured`,
      reason: `Losing one node may make ${names(short)} unavailable.`,
      fix: 'Start or join more nodes, and the queues add replicas automatically. Use grow to restore a replica that was removed with delete_member or shrink.', href: link(['nodes']) });
  }
  for (const { name, being_drained: isDrained, down, behind } of found.lagging_nodes) {
    const href = link(['nodes', name]);
    if (down.count) {
      findings.push({ id: `node ${name} replicas`, tone: 'warn', weight: 500, title: `${plural(down.count, 'queue')} ${down.count === 1 ? 'lacks' : 'lack'} a replica: ${name} is down`,
        reason: `${isDrained ? 'The node is in maintenance mode. ' : ''}This affects ${names(down)}.`,
        fix: 'Start the node; its replicas catch up automatically. If the node is permanently lost, remove it with forget_cluster_node, and another node takes its place.', href });
    }
    if (behind.count) {
      findings.push({ id: `node ${name} behind`, tone: 'warn', weight: 490, title: `${name} is lagging on ${plural(behind.count, 'queue')}`,
        reason: `The node is running, but its replicas of ${names(behind)} have not caught up yet.`, fix: 'Do not stop another node until this one has caught up. If that takes long, check its disk load.', href });
    }
  }
  return findings;
}
