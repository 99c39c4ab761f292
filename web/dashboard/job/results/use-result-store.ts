// Connects the cards of a job's page to its store of results.
import { useEffect, useEffectEvent, useMemo, useRef, useState, useSyncExternalStore } from 'react';
import type { Job, Overview } from '../../../client/api/types.ts';
import { useJobSummary } from '../../shell/deps.ts';
import { runInSlices, type Steps } from '../../shell/time-slices.ts';
import { ResultStore, type Demand } from './result-store.ts';
import { layoutOf } from './table-layout.ts';

/** `checks` must change whenever checks may have replaced results. */
export function useResultStore(
  job: Job,
  overview: Overview | null,
  checks: string | undefined,
): ResultStore {
  const summary = useJobSummary(job.id);
  const columns = JSON.stringify(summary?.manifest.columns ?? null);
  const store = useMemo(
    () => new ResultStore(job, layoutOf((JSON.parse(columns) as string[] | null) ?? undefined)),
    [job, columns],
  );
  const { items, committed, failed } = job.progress;
  const isDone = job.state === 'done';
  const released = summary?.release?.received;
  useEffect(() => {
    const progress = { items, committed, failed };
    store.update({ spans: overview?.spans ?? [], progress, isDone, released, checks });
  }, [store, overview, items, committed, failed, isDone, released, checks]);
  return store;
}

/** Renders again whenever the store changes. */
export const useStoreVersion = (store: ResultStore): number =>
  useSyncExternalStore(store.subscribe, () => store.version);

export function useDemand(store: ResultStore, demand: Demand): void {
  const key = JSON.stringify(demand);
  useEffect(() => store.demand(JSON.parse(key) as Demand), [store, key]);
}

export interface Derived<T> {
  /** The latest value, which may answer an earlier question; undefined before the first. */
  readonly value: T | undefined;
  /** Whether the value answers the present question, for the present data. */
  readonly isCurrent: boolean;
}

/**
 * Computes a value without blocking the page. A new `question` abandons the computation. New `data`
 * waits for it to end, or a running job might never let one finish.
 */
export function useDerived<T>(
  compute: () => Steps<T>,
  question: string,
  data: unknown,
): Derived<T> {
  const [done, setDone] = useState<{ value: T; question: string; data: unknown }>();
  const running = useRef<AbortController | null>(null);
  const isCurrent = done?.question === question && done.data === data;
  const start = useEffectEvent(() => {
    const controller = (running.current = new AbortController());
    runInSlices(compute(), controller.signal).then(
      (value) => {
        if (controller.signal.aborted) return;
        running.current = null;
        setDone({ value, question, data });
      },
      (error: unknown) => controller.signal.aborted || reportError(error),
    );
  });
  useEffect(
    () => () => {
      running.current?.abort();
      running.current = null;
    },
    // oxlint-disable-next-line react/exhaustive-deps -- the cleanup is what a new question is for
    [question],
  );
  useEffect(() => {
    if (!isCurrent && running.current === null) start();
  });
  return { value: done?.value, isCurrent };
}
