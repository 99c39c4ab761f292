import type { Job, ItemHistory, JobStatus } from '../../../client/api/types.ts';
import { useCommand } from '../../shell/deps.ts';
import { Notice } from '../../shell/shell.tsx';
import { plural } from '../../../data/text/format.ts';
import { formatItemHistory, formatCurrentRun } from './group-status-format.ts';

const shownMax = 8;

const computedMs = ({ runs }: ItemHistory) => runs.reduce((sum, { ms }) => sum + ms, 0);

/**
 * The longest unfinished items that have a checkpoint: their donors so far, and the work at risk if
 * the current donor vanishes.
 */
export function LongItemsCard({
  job,
  status,
  mayMove,
}: {
  job: Job;
  status: JobStatus | null;
  mayMove: boolean;
}) {
  const { run, busy, error } = useCommand();
  const histories = (status?.histories ?? []).toSorted((a, b) => computedMs(b) - computedMs(a));
  if (histories.length === 0) return null;
  // Sorted by index, so that rows do not swap under the pointer.
  const shown = histories.slice(0, shownMax).toSorted((a, b) => a.item - b.item);
  const move = async (item: number) => {
    if (!(await job.move(item)))
      throw new Error(`Item ${item} was not moved: it has just ended, or its donor has left.`);
  };
  return (
    <section className="card stack" aria-label="Long items">
      <h2>Long items</h2>
      {shown.map((history) => (
        <div className="between" key={history.item}>
          <div>
            <p className="sm">{formatItemHistory(history)}</p>
            <p className="sm mute">{formatCurrentRun(history)}</p>
          </div>
          {mayMove && history.now !== undefined ? (
            <button
              type="button"
              className="btn ghost small"
              aria-label={`Move item ${history.item}`}
              title="Moves the item to the fastest donor with a free core, if there is one. No work is lost."
              disabled={busy || history.now.moving}
              onClick={() => run(() => move(history.item))}
            >
              Move
            </button>
          ) : null}
        </div>
      ))}
      {histories.length > shownMax ? (
        <p className="sm mute">And {plural(histories.length - shownMax, 'shorter one')}.</p>
      ) : null}
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
    </section>
  );
}
