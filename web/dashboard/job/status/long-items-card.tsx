import type { Job, Journey, Standing } from '../../../sdk/types.ts';
import { useCommand } from '../../shell/deps.ts';
import { Notice } from '../../shell/shell.tsx';
import { plural } from '../../../text/format.ts';
import { formatItemHistory, formatCurrentRun } from './group-status-format.ts';

const shownMax = 8;

const computedMs = ({ stretches }: Journey) => stretches.reduce((sum, { ms }) => sum + ms, 0);

/**
 * The longest unfinished items that have a checkpoint: their donors so far, and the work at risk if
 * the current donor vanishes.
 */
export function LongItemsCard({
  job,
  standing,
  mayMove,
}: {
  job: Job;
  standing: Standing | null;
  mayMove: boolean;
}) {
  const { run, busy, problem } = useCommand();
  const journeys = (standing?.journeys ?? []).toSorted((a, b) => computedMs(b) - computedMs(a));
  if (journeys.length === 0) return null;
  // Sorted by index, so that rows do not swap under the pointer.
  const shown = journeys.slice(0, shownMax).toSorted((a, b) => a.item - b.item);
  const move = async (item: number) => {
    if (!(await job.move(item)))
      throw new Error(`Item ${item} was not moved: it has just ended, or its donor has left.`);
  };
  return (
    <section className="card stack" aria-label="Long items">
      <h2>Long items</h2>
      {shown.map((journey) => (
        <div className="between" key={journey.item}>
          <div>
            <p className="sm">{formatItemHistory(journey)}</p>
            <p className="sm mute">{formatCurrentRun(journey)}</p>
          </div>
          {mayMove && journey.now !== undefined ? (
            <button
              type="button"
              className="btn ghost small"
              aria-label={`Move item ${journey.item}`}
              title="Moves the item to the fastest donor with a free core, if there is one. No work is lost."
              disabled={busy || journey.now.moving}
              onClick={() => run(() => move(journey.item))}
            >
              Move
            </button>
          ) : null}
        </div>
      ))}
      {journeys.length > shownMax ? (
        <p className="sm mute">And {plural(journeys.length - shownMax, 'shorter one')}.</p>
      ) : null}
      {problem === '' ? null : <Notice tone="coral">{problem}</Notice>}
    </section>
  );
}
