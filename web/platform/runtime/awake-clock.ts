import { withoutSleep } from '../../lib/async/without-sleep.ts';
import type { Cancel, Clock } from '../ports.ts';
import { Timer } from './timer.ts';

const readEveryMs = 1_000;

/** Times work, which a sleeping machine does not do. Read it whenever work begins. */
export class AwakeClock implements Clock {
  readonly #now: () => number;
  readonly #timer: Timer;

  constructor(
    private readonly clock: Clock,
    private readonly hasWork: () => boolean,
  ) {
    this.#now = withoutSleep(() => clock.now());
    this.#timer = new Timer(clock, () => this.now());
  }

  now(): number {
    if (this.hasWork()) this.#timer.start(readEveryMs);
    return this.#now();
  }

  wall(): number {
    return this.clock.wall();
  }

  after(ms: number, run: () => void): Cancel {
    return this.clock.after(ms, run);
  }
}
