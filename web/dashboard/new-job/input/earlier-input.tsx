import { plural } from '../../../data/text/format.ts';
import { useJobSummary } from '../../shell/deps.ts';
import { Link } from '../../shell/router.tsx';

/** The job whose input, or whose `failed` items, the new job takes. */
export function EarlierInput({ id, job, failed }: { id: string; job: string; failed: boolean }) {
  const summary = useJobSummary(job);
  const items =
    summary &&
    (failed ? summary.items - summary.committed : (summary.manifest.rerun?.items ?? summary.items));
  return (
    <output id={id} className="table-file">
      <span>
        {items === undefined ? 'The items' : plural(items, 'item')} of{' '}
        <Link to={`/jobs/${job}`}>{summary?.manifest.name ?? 'an earlier job'}</Link>
      </span>
    </output>
  );
}
