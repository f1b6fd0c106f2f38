// A watch, and the reading of its events.

import { useEffect, useState } from 'preact/hooks';
import { type ApiError, get, path } from './client';

export interface Watch {
  id: string;
  vhost: string;
  user: string;
  filter: Record<string, string>;
  started_at: number;
  remaining_ms: number;
  state: 'running' | 'full' | 'stopped' | 'finished';
  gaps: string[];
}

export interface WatchEvent extends Record<'kind' | 'node' | 'queue' | 'reason' | 'routing_key' | 'text', string> {
  time_us: number;
  once?: string;
  queues?: number;
  unreachable?: boolean;
  message: { fingerprint: string; bytes: number; preview: string; message_id?: string; correlation_id?: string };
}

type Page = Watch & { events: WatchEvent[]; next: string; more: boolean };

interface Reading {
  watch?: Watch;
  events: WatchEvent[]; // In the order of time.
  error?: ApiError;
}

export const watchesPath = (...names: string[]): string => '/coney/watches' + path(...names);

// Reads on until the watch has ended. A failed request is repeated, because another node may answer it.
export function useWatch(vhost: string, id: string): Reading {
  const [reading, setReading] = useState<Reading>({ events: [] });
  useEffect(() => {
    const abort = new AbortController();
    const seen = new Set<string>();
    let timer: number | undefined;
    const read = async (cursor: string): Promise<void> => {
      try {
        const page = await get<Page>(`${watchesPath(vhost, id)}?${cursor}`, abort.signal);
        const fresh = page.events.filter(({ once }) => !once || (!seen.has(once) && seen.add(once)));
        setReading(({ events }) => ({ watch: page, events: fresh.length ? [...events, ...fresh].sort((a, b) => a.time_us - b.time_us) : events }));
        if (page.more || page.state === 'running') timer = window.setTimeout(() => void read(page.next), page.more ? 0 : 1000);
      } catch (error) {
        if (abort.signal.aborted) return;
        setReading((before) => ({ ...before, error: error as ApiError }));
        timer = window.setTimeout(() => void read(cursor), 3000);
      }
    };
    void read('');
    return () => {
      abort.abort();
      clearTimeout(timer);
    };
  }, [vhost, id]);
  return reading;
}
