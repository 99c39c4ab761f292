import type { Job } from '../../../client/api/types.ts';
import { jobLifeMsDefault, jobLifeMsMax } from '../../../protocol/limits.ts';
import { useCommand } from '../../shell/deps.ts';
import { useWallClock } from '../../shell/use-wall-clock.ts';

export function ExtendButton({ job }: { job: Job }) {
  const { run, busy, error } = useCommand();
  const now = useWallClock();
  const until = Math.max(now, job.expiresAt) + jobLifeMsDefault;
  if (until > now + jobLifeMsMax) return null;
  return (
    <>
      <button
        type="button"
        className="link"
        disabled={busy}
        onClick={() => run(() => job.extend(until))}
      >
        Keep two weeks longer
      </button>
      {error === '' ? null : <span className="wrong"> {error}</span>}
    </>
  );
}
