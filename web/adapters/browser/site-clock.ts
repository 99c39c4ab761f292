// Follows the site's time while a page is open: either clock may be set at any moment.
import type { Clock } from '../../platform/ports.ts';
import { clockSkewOf, correctedWallClock, type SiteTime } from './clock-skew.ts';

const checkEveryMs = 10_000;
const measureEveryMs = 600_000;
const retryMs = 60_000;
/** The system clock was set, or the machine slept, if it differs this much from the monotonic one. */
const stepMsMin = 60_000;

export class SiteClock {
  /** The system time, corrected if the site and most of its tabs agree that it is wrong. */
  wall: () => number;
  /** The site's time at monotonic time 0. A sleep only makes it early. */
  #siteOrigin: number | undefined;

  constructor(
    private readonly timers: Pick<Clock, 'now' | 'after'>,
    private readonly systemTime: () => number,
  ) {
    this.wall = systemTime;
  }

  earliestWall(): number | undefined {
    if (this.#siteOrigin === undefined) return undefined;
    return Math.min(this.systemTime(), this.#siteOrigin + this.timers.now());
  }

  /** Resolves after the first measurement. `onSkew` learns how far the system clock is ahead. */
  async follow(
    fetchTime: (here: number) => Promise<SiteTime | undefined>,
    onSkew?: (aheadMs: number) => void,
  ): Promise<void> {
    const { timers, systemTime } = this;
    const here = systemTime();
    const systemOrigin = here - timers.now();
    const site = await fetchTime(here);
    if (site !== undefined) {
      const aheadMs = clockSkewOf(here, site);
      this.#siteOrigin = site.server - timers.now();
      this.wall =
        aheadMs === 0 ? systemTime : correctedWallClock(aheadMs, systemTime, () => timers.now());
      onSkew?.(aheadMs);
    }
    const isInDoubt = site === undefined || this.wall !== systemTime;
    const dueAt = timers.now() + (isInDoubt ? retryMs : measureEveryMs);
    const check = () => {
      const hasStepped = Math.abs(systemTime() - timers.now() - systemOrigin) >= stepMsMin;
      if (hasStepped || timers.now() >= dueAt) void this.follow(fetchTime, onSkew);
      else timers.after(checkEveryMs, check);
    };
    timers.after(checkEveryMs, check);
  }
}
