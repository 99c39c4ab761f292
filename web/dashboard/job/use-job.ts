import { useEffect, useReducer, useRef, useState } from 'react';
import { jobId } from '../../lib/ids.ts';
import type { Job, Overview } from '../../client/api/types.ts';
import { userMessageOf, useDeps, useSnapshot } from '../shell/deps.ts';
import { useStayOnline } from '../shell/use-stay-online.ts';
import { useHistory } from '../shell/use-history.ts';

export type JobLookup =
  | { readonly kind: 'looking' }
  | { readonly kind: 'found'; readonly job: Job }
  | { readonly kind: 'missing'; readonly message: string };

/** Finds a job locally or in the network, and re-renders when it changes. */
export function useJob(id: string): JobLookup {
  const { lull } = useDeps();
  const [found, setFound] = useState<JobLookup>({ kind: 'looking' });
  const [, redraw] = useReducer((n: number) => n + 1, 0);
  // Retry when the job appears in the ledger: a new member may have brought it.
  const isInLedger = useSnapshot(
    (snapshot) => snapshot.jobs?.some((job) => job.id === id) ?? false,
  );
  useEffect(() => {
    let isActive = true;
    lull.ready
      .then(() => lull.job(id) ?? lull.find(id))
      .then((job) => isActive && setFound({ kind: 'found', job }))
      .catch(
        (error: unknown) =>
          isActive && setFound({ kind: 'missing', message: userMessageOf(error) }),
      );
    return () => {
      isActive = false;
    };
  }, [lull, id, isInLedger]);
  const job = found.kind === 'found' ? found.job : null;
  useEffect(() => job?.subscribe(redraw), [job]);
  useStayOnline(job?.state === 'queued' || job?.state === 'running');
  useHistory(job?.id ? { job: jobId(job.id) } : null);
  return found;
}

const refetchMs = 700;
/**
 * The kernel shares the page's thread, so wait this many times as long as the last request took.
 */
const refetchFactor = 12;
/** A slower request was waiting for other groups, which costs the page nothing. */
const refetchMsMax = 4_000;

/**
 * The job's overview; null until first loaded. Refetched as the job progresses, at most every
 * `refetchMs`, and less often if requests are slow. The first result does not wait for that.
 */
export function useOverview(job: Job): Overview | null {
  const [overview, setOverview] = useState<Overview | null>(null);
  const { items, committed, failed, withdrawn, running } = job.progress;
  const stamp = `${job.state}/${items}/${committed}/${failed}/${withdrawn}/${running}/${job.reason}`;
  const lastRequest = useRef({
    stamp: '',
    atMs: Number.NEGATIVE_INFINITY,
    tookMs: 0,
    busy: false,
    hadResults: false,
  });
  const hasResults = committed > 0;
  const [ticks, tick] = useReducer((n: number) => n + 1, 0);
  useEffect(() => {
    const last = lastRequest.current;
    if (last.stamp === stamp || last.busy) return;
    if (hasResults && !last.hadResults) last.atMs = Number.NEGATIVE_INFINITY;
    last.hadResults = hasResults;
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
      Math.max(
        0,
        last.atMs +
          Math.max(refetchMs, Math.min(refetchMsMax, refetchFactor * last.tookMs)) -
          performance.now(),
      ),
    );
    return () => clearTimeout(timer);
  }, [job, stamp, hasResults, ticks]);
  return overview;
}
