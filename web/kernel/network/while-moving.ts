// A timeout for transfers that fires only when they stall, because a megabyte legitimately takes half a minute on some connections. Any traffic on the link in the same direction counts as progress, since transfers share the link fairly.
import type { Cancel, Clock } from '../platform.ts';

/** A slower transfer counts as stalled. */
export const movingBytesPerMsMin = 1;

/**
 * Calls `onTimeout` once, unless cancelled: when the rate over `stallMs` falls below `progressBytesPerMsMin`, and at `endsAt` in any case. It checks once every `stallMs`, so detection may take twice that long.
 * @param transferred the number of bytes so far
 */
export function whileMoving(clock: Clock, silenceMs: number, endsAt: number, moved: () => number, over: () => void): Cancel {
  let seen = moved();
  const look = () => {
    const now = moved();
    const leftMs = endsAt - clock.now();
    if (now - seen < silenceMs * movingBytesPerMsMin || leftMs <= 0) return over();
    seen = now;
    cancel = clock.after(Math.min(silenceMs, leftMs), look);
  };
  let cancel = clock.after(Math.min(silenceMs, Math.max(0, endsAt - clock.now())), look);
  return () => cancel();
}
