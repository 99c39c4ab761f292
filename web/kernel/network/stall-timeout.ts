// A timeout for transfers that fires only when they stall, because a megabyte legitimately takes
// half a minute on some connections. Any traffic on the link in the same direction counts as
// progress, since transfers share the link fairly.
import type { Cancel, Clock } from '../../platform/ports.ts';

/** A slower transfer counts as stalled. */
export const progressBytesPerMsMin = 1;

/**
 * Calls `onTimeout` once, unless cancelled: when the rate over `stallMs` falls below
 * `progressBytesPerMsMin`, and at `endsAt` in any case. It checks once every `stallMs`, so
 * detection may take twice that long.
 * @param transferred the number of bytes so far
 */
export function stallTimeout(
  clock: Clock,
  stallMs: number,
  endsAt: number,
  transferred: () => number,
  onTimeout: () => void,
): Cancel {
  let seen = transferred();
  const check = () => {
    const now = transferred();
    const leftMs = endsAt - clock.now();
    if (now - seen < stallMs * progressBytesPerMsMin || leftMs <= 0) return onTimeout();
    seen = now;
    cancel = clock.after(Math.min(stallMs, leftMs), check);
  };
  let cancel = clock.after(Math.min(stallMs, Math.max(0, endsAt - clock.now())), check);
  return () => cancel();
}
