// What scouts measure on a processor that Lull shares with other programs.
import type { Machine } from '../../platform/ports.ts';
import type { VirtualClock } from './virtual-clock.ts';

export interface ProcessorOptions {
  readonly cores: number;
  /** Linux shares it by program if autogroups or control groups are on. */
  readonly sharing: 'by thread' | 'by program';
  /** The browser's busy threads, other than scouts. */
  ownThreads(): number;
}

export class SimulatedProcessor {
  foreignThreads = 0;
  /** The processor time of all scouts so far. */
  scoutedMs = 0;
  #scouts = 0;

  constructor(
    private readonly clock: VirtualClock,
    private readonly options: ProcessorOptions,
  ) {}

  readonly scout: NonNullable<Machine['scout']> = async (ms) => {
    this.#scouts++;
    this.scoutedMs += ms;
    await this.clock.sleep(ms);
    const lostMs = ms * this.#rivals();
    await this.clock.sleep(lostMs + 1);
    this.#scouts--;
    return { ranMs: ms + lostMs, lostMs, gaps: Math.ceil(lostMs / 3) };
  };

  /** A scout runs too briefly to be moved, so it stays on the core that had the fewest threads. */
  #rivals(): number {
    const { cores, sharing } = this.options;
    const own = this.options.ownThreads() + this.#scouts;
    const rivalsAmong = (threads: number) => Math.ceil(threads / cores) - 1;
    return sharing === 'by program' && this.foreignThreads >= cores
      ? rivalsAmong(own) + own / cores
      : rivalsAmong(own + this.foreignThreads);
  }
}
