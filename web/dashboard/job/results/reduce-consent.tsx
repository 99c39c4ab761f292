import { useEffect, useState } from 'react';
import type { Job } from '../../../client/api/types.ts';
import { useDeps, useJobSummary } from '../../shell/deps.ts';
import { describeDownload } from './partial-result-text.ts';

/** Says what running the job's reduce step does to this machine. */
export function ReduceConsent({ job, mine }: { job: Job; mine: boolean }) {
  const { reducer } = useDeps();
  const manifest = useJobSummary(job.id)?.manifest;
  const [itemBytes, setItemBytes] = useState(0);
  const { committed } = job.progress;
  // The size is sampled again whenever the number of results has doubled.
  const magnitude = Math.floor(Math.log2(committed));
  useEffect(() => {
    if (magnitude < 0) return undefined;
    let isActive = true;
    reducer.bytesPerResult(job).then(
      (size) => isActive && setItemBytes(size),
      () => undefined,
    );
    return () => {
      isActive = false;
    };
  }, [reducer, job, magnitude]);
  return (
    <p className="mute sm">
      The reduce step combines the results into one value. It runs{' '}
      {mine ? 'your' : 'the submitter’s'} code in this tab’s sandbox.{' '}
      {manifest && describeDownload(manifest, Math.round(itemBytes * committed))}
    </p>
  );
}
