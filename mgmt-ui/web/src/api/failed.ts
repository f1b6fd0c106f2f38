// The inbox of failed messages, which the server hands out a page at a time.

import { useEffect, useState } from 'preact/hooks';
import { type ApiError, get, path, withQuery } from './client';
import type { GotMessage } from './types';

interface Failed {
  origin: string;
  reason: string;
  framework: string;
  cause: string;
  error: string;
  failed_at: number | null;
  selection: string;
}

export interface FailedGroup extends Failed {
  vhost: string;
  queue: string;
  messages: number;
  obstacle: string;
}

export interface FailedMessage extends Failed, GotMessage {
  cursor: string;
  payload_truncated: boolean;
}

export interface PartialQueue {
  vhost: string;
  queue: string;
  why: 'limit' | 'sampled' | 'unavailable' | 'unreadable';
  scanned: number;
  before: string | null;
}

export interface Inbox {
  groups: FailedGroup[];
  partial: PartialQueue[];
  state: 'reading' | 'read' | 'cut';
  error?: ApiError;
}

export interface Scope {
  vhost: string;
  queue?: string | undefined;
  before?: string;
}

const kMostGroups = 1000;
const kMostPages = 50;

export const failedPath = (...segments: string[]): string => '/coney/failed-messages' + path(...segments.filter(Boolean));

async function readPages({ vhost, ...query }: Scope, signal: AbortSignal, show: (inbox: Inbox) => void): Promise<void> {
  let inbox: Inbox = { groups: [], partial: [], state: 'reading' };
  for (let after = '', pages = 1; inbox.state === 'reading'; ++pages) {
    const page: Pick<Inbox, 'groups' | 'partial'> & { next: string | null } = await get(withQuery(failedPath(vhost), { ...query, after }), signal);
    const groups = [...inbox.groups, ...page.groups].sort((a, b) => b.messages - a.messages);
    const isFull = groups.length >= kMostGroups || pages === kMostPages;
    after = page.next ?? '';
    inbox = { groups, partial: [...inbox.partial, ...page.partial], state: after ? (isFull ? 'cut' : 'reading') : 'read' };
    show(inbox);
  }
}

// The queues are read again only when `version` changes, so that an action means what the user sees.
export function useInbox(scope: Scope, version = 0): Inbox {
  const [inbox, setInbox] = useState<Inbox>({ groups: [], partial: [], state: 'reading' });
  useEffect(() => {
    const controller = new AbortController();
    setInbox((old) => ({ ...old, state: 'reading' }));
    readPages(scope, controller.signal, setInbox).catch((error: unknown) => {
      if (!controller.signal.aborted) setInbox({ groups: [], partial: [], state: 'read', error: error as ApiError });
    });
    return () => controller.abort();
  }, [scope.vhost, scope.queue, scope.before, version]);
  return inbox;
}
