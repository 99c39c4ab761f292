import { useCallback } from 'react';
import type { Job } from '../../client/api/types.ts';
import { percent } from '../../data/text/format.ts';
import { sumOf, timeUses } from '../../data/timing/time-uses.ts';
import { usePolled } from '../shell/use-polled.ts';
import { stateLabels } from './state-labels.ts';

const refreshMs = 1_500;

/** The shares of the donors' time, which are also the timeline's legend, and the job's advice. */
export function TimeBreakdown({
  job,
  isReleased,
}: {
  job: Pick<Job, 'timing'>;
  isReleased: boolean;
}) {
  const load = useCallback(() => job.timing(), [job]);
  const timing = usePolled(load, refreshMs).value;
  if (timing === null || sumOf(timing.ms) === 0) return null;
  // What remains of a sharded pool is mostly its first seconds, which are not typical of it.
  if (isReleased && !timing.complete) return null;
  const { ms, advice } = timing;
  const shares = timeUses
    .map((use) => ({ use, share: ms[use] / sumOf(ms) }))
    .filter(({ share }) => share >= 0.001);
  return (
    <>
      {advice === '' ? null : <p>{advice}</p>}
      <div className="time-shares" aria-hidden="true">
        {shares.map(({ use, share }) => (
          <span key={use} className={`task-${use}`} style={{ flexGrow: 100 * share }} />
        ))}
      </div>
      <div className="legend sm mute">
        {shares.map(({ use, share }) => (
          <span key={use}>
            <i className={`task-${use}`} />
            {stateLabels[use]} <b>{percent(share)}</b>
          </span>
        ))}
      </div>
    </>
  );
}
