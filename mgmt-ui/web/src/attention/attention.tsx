// What needs attention, watched from every page: the menu counts it, the page Now shows it, and there
// it is told what changes. Elsewhere it is asked now and then: a browser has few connections, and a
// stream for it would keep one.

import { createContext, type ComponentChildren } from 'preact';
import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import type { ApiError } from '../api/client';
import { useLive } from '../api/live';
import { type Finding, findingOf, type ServerFinding } from './finding';
import { type Row, rowsOf } from './rows';
import { isOver, type Kept, kLinger, steady } from './steady';

export interface Attention {
  rows: Row[];
  muted: Finding[];
  isKnown: boolean; // the server has answered once
  isComplete: boolean; // none of its checks has timed out
  queues: number;
  readAt: number | undefined;
  error: ApiError | undefined;
}

const kNothing: Attention = { rows: [], muted: [], isKnown: false, isComplete: true, queues: 0, readAt: undefined, error: undefined };
const Context = createContext<Attention>(kNothing);
export const useAttention = (): Attention => useContext(Context);

const kElsewhere = 10; // seconds between two looks

// A finding that is muted goes at once, because it is not resolved.
function useRows(findings: Finding[]): Row[] {
  const kept = useRef<Kept[]>([]);
  const [, redraw] = useState(0);
  const now = Date.now();
  kept.current = steady(kept.current, findings, now).filter((one) => !one.finding.muted);
  // Where nothing else changes, what is over has to go all the same.
  const lingers = kept.current.some((one) => isOver(one, now));
  useEffect(() => {
    if (!lingers) return;
    const timer = setInterval(() => redraw((n) => n + 1), kLinger / 3);
    return () => clearInterval(timer);
  }, [lingers]);
  return rowsOf(kept.current, now);
}

export function AttentionProvider(props: { isLive: boolean; children: ComponentChildren }) {
  const { data, readAt, error } = useLive<{ findings: ServerFinding[]; queues: number; complete: boolean }>('/coney/findings', props.isLive ? {} : { every: kElsewhere });
  const findings = (data?.findings ?? []).map(findingOf);
  const muted = findings.filter((one) => one.muted);
  const attention = { rows: useRows(findings), muted, isKnown: !!(data ?? error), isComplete: data?.complete ?? true, queues: data?.queues ?? 0, readAt, error };
  return <Context.Provider value={attention}>{props.children}</Context.Provider>;
}
