import { useEffect, useReducer, useRef, useState } from 'react';
import type { Job, Overview } from '../../sdk/types.ts';
import { sentenceOf, useDeps, useSnapshot } from '../shell/deps.ts';

export type Found =
  | { readonly kind: 'looking' }
  | { readonly kind: 'found'; readonly job: Job }
  | { readonly kind: 'missing'; readonly sentence: string };

/** Finds a job locally or in the network, and re-renders when it changes. */
export function useJob(id: string): Found {
  const { lull } = useDeps();
  const [found, setFound] = useState<Found>({ kind: 'looking' });
  const [, redraw] = useReducer((n: number) => n + 1, 0);
  // Retry when the job appears in the ledger: a new member may have brought it.
  const known = useSnapshot((snapshot) => snapshot.jobs?.some((job) => job.id === id) ?? false);
  useEffect(() => {
    let wanted = true;
    lull.ready
      .then(() => lull.job(id) ?? lull.find(id))
      .then((job) => wanted && setFound({ kind: 'found', job }))
      .catch((error: unknown) => wanted && setFound({ kind: 'missing', sentence: sentenceOf(error) }));
    return () => {
      wanted = false;
    };
  }, [lull, id, known]);
  const job = found.kind === 'found' ? found.job : null;
  useEffect(() => job?.subscribe(redraw), [job]);
  return found;
}

const refetchMs = 700;
/** The kernel shares the page's thread, so wait this many times as long as the last request took. */
const refetchShare = 12;
/** A slower request was waiting for other groups, which costs the page nothing. */
const refetchMsMax = 4_000;

/** The job's overview; null until first loaded. Refetched as the job progresses, at most every `refetchMs`, and less often if requests are slow. */
export function useOverview(job: Job): Overview | null {
  const [overview, setOverview] = useState<Overview | null>(null);
  const { items, committed, failed, running } = job.progress;
  const stamp = `${job.state}/${items}/${committed}/${failed}/${running}/${job.reason}`;
  const asked = useRef({ stamp: '', atMs: Number.NEGATIVE_INFINITY, tookMs: 0, busy: false });
  const [again, tick] = useReducer((n: number) => n + 1, 0);
  useEffect(() => {
    const last = asked.current;
    if (last.stamp === stamp || last.busy) return;
    const timer = setTimeout(
      () => {
        last.busy = true;
        last.stamp = stamp;
        const begunAt = performance.now();
        job
          .overview()
          .then((latest) => {
            if (latest.unattributed !== undefined) last.stamp = '';
            setOverview(latest);
          })
          // Keep the current overview and retry at the next change.
          .catch(() => {
            last.stamp = '';
          })
          .finally(() => {
            last.busy = false;
            last.atMs = performance.now();
            last.tookMs = last.atMs - begunAt;
            tick();
          });
      },
      Math.max(0, last.atMs + Math.max(refetchMs, Math.min(refetchMsMax, refetchShare * last.tookMs)) - performance.now()),
    );
    return () => clearTimeout(timer);
  }, [job, stamp, again]);
  return overview;
}
