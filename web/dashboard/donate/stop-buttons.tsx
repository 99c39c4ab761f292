import type { ResourceState } from '../../protocol/contracts/resources.ts';
import { useDeps } from '../shell/deps.ts';

const pauseMs = 3_600_000;

/** Which buttons there are depends only on the donor's settings, so that a status moves none. */
export function StopButtons({
  resources: { reason, limits, finishing },
  run,
}: {
  resources: ResourceState;
  run: (command: () => Promise<unknown>) => void;
}) {
  const { lull, donor } = useDeps();
  const isPaused = reason.code === 'paused';
  // Otherwise reaching for the button has already interrupted the parts that it would finish.
  const runsWhileInUse = limits.coresInUse > 0 || limits.whenBusy === 'ignore';
  return (
    <div className="stop">
      <button
        className="btn ghost"
        type="button"
        disabled={finishing}
        onClick={() => run(() => donor.pause(isPaused ? 0 : pauseMs))}
      >
        {isPaused ? 'Resume now' : 'Pause for an hour'}
      </button>
      <button className="btn ghost" type="button" onClick={() => run(() => lull.donate(false))}>
        Stop donating
      </button>
      {runsWhileInUse ? (
        <button
          className="link sm"
          type="button"
          disabled={finishing}
          onClick={() => run(() => lull.donate(false, undefined, { finish: true }))}
        >
          Finish current parts, then stop
        </button>
      ) : null}
    </div>
  );
}
