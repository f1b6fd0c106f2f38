// Parts of the sidebar: its groups of pages, and the names of the cluster and of the node that answers.

import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { useLive } from '../api/live';
import type { Overview } from '../api/types';
import { useSetting } from './setting';

// A group can be folded, and unfolds when one of its pages is opened. `current` is the id of that page.
export function NavGroup({ name, current, children }: { name: string; current: string | undefined; children: ComponentChildren }): JSX.Element {
  const [isOpen, setOpen] = useSetting(`menu.${name}`, true);
  const list = useRef<HTMLUListElement>(null);
  useEffect(() => {
    if (current && !isOpen) setOpen(true);
  }, [current]);
  useEffect(() => reveal(list.current?.querySelector('[aria-current]')), [current, isOpen]);
  return (
    <div class="nav-group">
      {name && <h2><button type="button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>{name}</button></h2>}
      {isOpen && <ul ref={list}>{children}</ul>}
    </div>
  );
}

// scrollIntoView() would also move the place where the Tab key begins.
function reveal(link: Element | null | undefined): void {
  const menu = link?.closest('nav');
  if (!link || !menu) return;
  const [inner, outer] = [link.getBoundingClientRect(), menu.getBoundingClientRect()];
  if (inner.top < outer.top + inner.height || inner.bottom > outer.bottom) menu.scrollTop += inner.top - outer.top - outer.height / 2;
}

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
