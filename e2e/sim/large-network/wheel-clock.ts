// The virtual clock with the millisecond slots of a timing wheel, so that the times that threads
// exchange are exact.
import type { Cancel } from '../../../web/platform/ports.ts';
import { VirtualClock } from '../../../web/kernel/testing/virtual-clock.ts';

export class WheelClock extends VirtualClock {
  override after(ms: number, run: () => void): Cancel {
    return super.after(Math.ceil(ms), run);
  }

  override at(time: number, run: () => void): Cancel {
    return super.at(Math.ceil(time), run);
  }

  override advance(ms: number): Promise<void> {
    return super.advance(Math.ceil(ms));
  }

  /** For external drivers, which have tabs of their own instead of a `TabClock`. */
  afterWhileAlive(ms: number, run: () => void, of: { readonly alive: boolean }): Cancel {
    return this.after(ms, () => void (of.alive && run()));
  }

  /** Calls `run` at every multiple of `everyMs`. */
  setBarrier(everyMs: number, run: () => void): void {
    this.after(everyMs - (this.now() % everyMs), () => {
      this.setBarrier(everyMs, run);
      run();
    });
  }
}
