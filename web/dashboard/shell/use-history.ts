import { useEffect } from 'react';
import { archiveAfterMs } from '../../protocol/limits.ts';
import type { JobSelection } from '../../protocol/contracts/ledger.ts';
import { useDeps } from './deps.ts';

/** Keeps these jobs in the snapshot, which otherwise lacks most finished ones. */
export function useHistory(selection: Pick<JobSelection, 'job' | 'submitter'> | null): void {
  const { lull, loadHistory } = useDeps();
  const isWanted = selection !== null;
  const { job, submitter } = selection ?? {};
  useEffect(() => {
    if (!isWanted) return;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isActive = true;
    const load = async () => {
      await loadHistory({ ...(job && { job }), ...(submitter && { submitter }) });
      if (isActive) timer = setTimeout(() => void load(), archiveAfterMs / 2);
    };
    lull.ready.then(load).catch(() => undefined);
    return () => {
      isActive = false;
      clearTimeout(timer);
    };
  }, [lull, loadHistory, isWanted, job, submitter]);
}
