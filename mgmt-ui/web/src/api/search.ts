// A search through the queues of a vhost. The server keeps no state: each page names the cursor of
// the next one, so any node can answer, and a search is cancelled by not asking again.

import { useEffect, useRef, useState } from 'preact/hooks';
import { ApiError, get } from './client';
import type { BrowsedMessage } from './types';

export type FoundMessage = BrowsedMessage & { queue: string };

export interface Gap {
  queue: string;
  reason: 'unavailable' | 'unreadable' | 'partly_unpacked';
}

// One page, or the sum of several.
export interface Searched {
  messages: FoundMessage[];
  next: string | null;
  next_queue: string | null;
  scanned: number;
  queues_done: number;
  queues_total: number;
  queues_refused: number;
  gaps: Gap[];
  cut_off: boolean;
}

export interface Search {
  searched: Searched;
  state: 'running' | 'finished' | 'limited' | 'cancelled' | ApiError;
  cancel: () => void;
  resume: () => void;
}

const kNothing: Searched = { messages: [], next: '', next_queue: null, scanned: 0, queues_done: 0, queues_total: 0, queues_refused: 0, gaps: [], cut_off: false };
const kRetries = 3;

function joined(sum: Searched, page: Searched): Searched {
  const isNew = (gap: Gap): boolean => !sum.gaps.some((known) => known.queue === gap.queue && known.reason === gap.reason);
  return {
    ...page,
    messages: [...sum.messages, ...page.messages],
    scanned: sum.scanned + page.scanned,
    queues_refused: sum.queues_refused + page.queues_refused,
    gaps: [...sum.gaps, ...page.gaps.filter(isNew)],
    cut_off: sum.cut_off || page.cut_off,
  };
}

// A load balancer may pick a node that has failed, or an older one that answers 404.
async function fetchPage(where: string, signal: AbortSignal): Promise<Searched> {
  for (let retries = kRetries; ; --retries) {
    try {
      return await get<Searched>(where, signal);
    } catch (failure) {
      const isFinal = failure instanceof ApiError && [400, 401].includes(failure.status);
      if (isFinal || signal.aborted || retries === 0) throw failure;
      await new Promise((resolve) => setTimeout(resolve, 1000));
    }
  }
}

// Starts when the component appears, and pauses after every `limit` matches. `where` has a query.
export function useSearch(where: string, limit: number): Search {
  const [searched, setSearched] = useState(kNothing);
  const [state, setState] = useState<Search['state']>('running');
  const running = useRef<AbortController>(undefined);
  const run = async (signal: AbortSignal): Promise<Search['state']> => {
    const most = searched.messages.length + limit;
    let sum = searched;
    while (sum.next !== null && sum.messages.length < most) {
      sum = joined(sum, await fetchPage(`${where}&limit=${most - sum.messages.length}&from=${sum.next}`, signal));
      signal.throwIfAborted();
      setSearched(sum);
    }
    return sum.next === null ? 'finished' : 'limited';
  };
  const resume = (): void => {
    const { signal } = (running.current = new AbortController());
    setState('running');
    run(signal).then(setState, (failure: unknown) => {
      if (!signal.aborted) setState(failure instanceof ApiError ? failure : new ApiError(0, String(failure)));
    });
  };
  const cancel = (): void => {
    running.current?.abort();
    setState('cancelled');
  };
  useEffect(() => {
    resume();
    return () => running.current?.abort();
  }, []);
  return { searched, state, cancel, resume };
}
