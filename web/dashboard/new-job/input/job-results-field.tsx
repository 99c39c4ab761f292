import { useCallback } from 'react';
import { plural } from '../../../data/text/format.ts';
import { useDeps, useJobSummary } from '../../shell/deps.ts';
import { Link } from '../../shell/router.tsx';
import { useLoaded } from '../../shell/use-loaded.ts';
import { firstResults, notesOnSkipped } from './earlier-results.ts';
import { ResultsPreview } from './results-preview.tsx';

/**
 * Shows the results that the new job takes as input: their number, the first ones, and what is
 * skipped.
 */
export function JobResultsField({ id, job }: { id: string; job: string }) {
  const { lull } = useDeps();
  const state = useJobSummary(job)?.state;
  const load = useCallback(async () => {
    const found = await lull.find(job);
    const [first, notes] = await Promise.all([firstResults(found), notesOnSkipped(found)]);
    return { name: found.name, results: found.progress.committed, first, notes };
    // oxlint-disable-next-line react/exhaustive-deps -- a retry changes the state, and then the results
  }, [lull, job, state]);
  const { value: earlier, error } = useLoaded(load);
  return (
    <>
      <output id={id} className="table-file">
        <span>
          {earlier === null ? 'The results' : plural(earlier.results, 'result')} of{' '}
          <Link to={`/jobs/${job}`}>{earlier?.name ?? 'an earlier job'}</Link>
        </span>
      </output>
      {error === '' ? null : <p className="sm wrong">{error}</p>}
      {earlier === null ? null : <ResultsPreview results={earlier.first} notes={earlier.notes} />}
    </>
  );
}
