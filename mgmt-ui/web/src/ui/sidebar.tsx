// Parts of the sidebar: the names of the cluster and of the node that answers.

import type { JSX } from 'preact';
import { useLive } from '../api/live';
import type { Overview } from '../api/types';

// The node that sends the live updates. It changes when a load balancer replaces a node that has died.
export function AnsweringNode(): JSX.Element {
  const { data, error } = useLive<{ name: string; product_version: string }>('/coney/node');
  return (
    <div class="version muted">
      {error ? 'No node answers' : data && <><div>Coney {data.product_version}</div><div class="wraps">Answered by {data.name}</div></>}
    </div>
  );
}

// A cluster without a name of its own has that of its first node, which may be down.
export function ClusterName(): JSX.Element | null {
  const overview = useLive<Overview>('/overview?disable_stats=true', { once: true }).data;
  if (!overview?.cluster_name || overview.cluster_name.includes('@')) return null;
  return <span class="muted" title={`Cluster ${overview.cluster_name}`}>{overview.cluster_name}</span>;
}
