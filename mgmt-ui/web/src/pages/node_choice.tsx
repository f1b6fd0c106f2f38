// The choice of a node, for pages whose content differs between nodes.

import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';
import { useLive } from '../api/live';
import type { Node } from '../api/types';
import { setQuery, useQuery } from '../route/route';
import { Failure } from '../ui/status';

export function NodeChoice(props: { node: string }): JSX.Element | null {
  const nodes = useLive<Node[]>('/nodes?columns=name,running').data ?? [];
  const labels = new Map(nodes.map(({ name, running }) => [name, running ? name : `${name} (not running)`]));
  if (!labels.has(props.node)) labels.set(props.node, props.node);
  if (labels.size < 2) return null;
  return (
    <label class="check">
      Node
      <select value={props.node} onChange={(event) => setQuery({ node: event.currentTarget.value })}>
        {[...labels].sort().map(([name, label]) => (
          <option key={name} value={name}>{label}</option>
        ))}
      </select>
    </label>
  );
}

// Until a node is chosen, the page stays with the first node that has answered.
export function OfChosenNode(props: { children: (node: string) => JSX.Element }): JSX.Element {
  const [chosen] = useQuery('node');
  const first = useRef<string>(undefined);
  const answering = useLive<{ name: string }>(chosen || first.current ? undefined : '/coney/node');
  first.current ??= answering.data?.name;
  const node = chosen || first.current;
  return node ? props.children(node) : <Failure error={answering.error} />;
}
