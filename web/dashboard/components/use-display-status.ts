// Gathers what `displayStatusOf` needs to know about the jobs that a page shows.
import { useCallback, useEffect, useMemo, useReducer } from 'react';
import type { Job } from '../../client/api/types.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { usePolled } from '../shell/use-polled.ts';
import { displayStatusOf, type DisplayStatus, type Observations } from './display-state.ts';

/** Each handle polls its job's queue. */
const handlesMax = 25;
/** Looking for a job that is gone asks every group. */
const findEveryMs = 30_000;

export type StatusOf = (job: JobSummary, seen?: Observations) => DisplayStatus;

export function useDisplayStatus(shown: readonly JobSummary[]): StatusOf {
  const view = {
    self: useSnapshot(({ self }) => self),
    phase: useSnapshot(({ phase }) => phase),
    group: useSnapshot(({ group }) => group),
    groups: useSnapshot(({ groups }) => groups),
    running: useSnapshot(({ running }) => running),
    jobs: useSnapshot(({ jobs }) => jobs),
    isJobFound: useSnapshot(({ isJobFound }) => isJobFound),
    unconfirmedBefore: useSnapshot(({ unconfirmedBefore }) => unconfirmedBefore),
    clockAheadMs: useSnapshot(({ clockAheadMs }) => clockAheadMs),
  };
  useEarlierJobs(shown, view.jobs ?? []);
  const handles = useHandles(
    shown.filter((job) => !hasEnded(job) && job.manifest.submitter === view.self?.identity),
  );
  return (job, seen) => displayStatusOf(job, view, { handle: handles.get(job.id), ...seen });
}

/** Only a handle knows whether a job's parts are claimed, and why it stalls. */
function useHandles(jobs: readonly JobSummary[]): ReadonlyMap<string, Job | undefined> {
  const { lull } = useDeps();
  const [, redraw] = useReducer((n: number) => n + 1, 0);
  // The snapshot lists the newest job first, but the oldest runs first.
  const key = keyOf(jobs.slice(-handlesMax).map(({ id }) => id));
  const handles = useMemo(() => new Map(idsOf(key).map((id) => [id, lull.job(id)])), [lull, key]);
  useEffect(() => {
    const cancels = [...handles.values()].map((handle) => {
      let last = '';
      // The snapshot redraws for the counts, at a pace that spares a donor's processor.
      return handle?.subscribe(() => {
        const next = `${handle.reason} ${handle.progress.running > 0}`;
        if (next !== last) redraw();
        last = next;
      });
    });
    return () => cancels.forEach((cancel) => cancel?.());
  }, [handles]);
  return handles;
}

/** Looks for the jobs from which reruns take results, unless the snapshot has them. */
function useEarlierJobs(shown: readonly JobSummary[], all: readonly JobSummary[]): void {
  const { lull, snapshots } = useDeps();
  const byId = new Map(all.map((job) => [job.id, job]));
  const unlistedOf = ({ manifest: { rerun } }: JobSummary): string[] => {
    if (rerun === undefined) return [];
    const earlier = byId.get(rerun.of);
    return earlier === undefined ? [rerun.of] : unlistedOf(earlier);
  };
  const key = keyOf(shown.flatMap(unlistedOf));
  const find = useCallback(async () => {
    for (const id of idsOf(key)) {
      const [{ status }] = await Promise.allSettled([lull.find(id)]);
      snapshots.setState(({ isJobFound }) => ({
        isJobFound: { ...isJobFound, [id]: status === 'fulfilled' },
      }));
    }
  }, [lull, snapshots, key]);
  usePolled(find, findEveryMs);
}

const keyOf = (ids: readonly string[]): string => [...new Set(ids)].toSorted().join(' ');
const idsOf = (key: string): string[] => (key === '' ? [] : key.split(' '));
