import { useCallback } from 'react';
import type { Job, Result } from '../../../client/api/types.ts';
import type { DecidedRows } from '../../../client/api/decided-ranges.ts';
import { toJson } from '../../../data/values/write-json.ts';
import { usePager } from '../../components/pager.tsx';
import { useLoaded } from '../../shell/use-loaded.ts';

const jsonItems = 50;

/** One page of results, in the format of the download. A new `epoch` has them read again. */
export function ResultsJson({
  job,
  items,
  epoch,
}: {
  job: Job;
  items: DecidedRows;
  epoch: number;
}) {
  const { first, end, pager } = usePager(items.count, jsonItems);
  const indices = Array.from({ length: end - first }, (_, i) => items.itemAt(first + i));
  const page = indices.join();
  const read = useCallback(async () => {
    const found: Result[] = [];
    for (let row = 0; row < indices.length;) {
      const from = indices[row]!;
      let more = 1;
      while (indices[row + more] === from + more) more++;
      found.push(...(await job.peek(from, more)));
      row += more;
    }
    return found
      .map((result) => toJson(result, { placeholder: String }).slice(0, 4_000))
      .join('\n');
    // oxlint-disable-next-line react/exhaustive-deps -- the list is new on every render, and `page` says when it differs
  }, [job, page, epoch]);
  const { value: text, error } = useLoaded(read);
  return (
    <div className="stack">
      <pre className="json" tabIndex={0} aria-label="Results as JSON">
        {error !== ''
          ? 'The results cannot be fetched right now: their holders are not responding.'
          : (text ?? 'Fetching the results …')}
      </pre>
      {pager}
    </div>
  );
}
