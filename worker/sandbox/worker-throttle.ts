// The relay's side of a throttle. A Worker in a long synchronous item reads no messages, so it is
// sent one request at most, however often the page changes its mind meanwhile.
import type { ThrottleRequest } from '../../web/protocol/sandbox/frame-messages.ts';
import type { PausableClock } from './pausable-clock.ts';

export class WorkerThrottle {
  #isWanted = false;
  #isPending = false;

  /** `clock` stands still while the Worker says that it does. */
  constructor(
    private readonly clock: PausableClock,
    private readonly send: (request: ThrottleRequest) => void,
    private readonly onSuspended: () => void,
  ) {}

  get isWanted(): boolean {
    return this.#isWanted;
  }

  set(on: boolean): void {
    this.#isWanted = on;
    if (this.#isPending || on === this.clock.isPaused) return;
    this.#isPending = on;
    this.clock.resume();
    this.send({ t: 'throttle', on });
  }

  /** Returns whether the Worker's message responds to a pending request. */
  accept(data: unknown): boolean {
    if (!this.#isPending || (data as { t?: unknown } | null)?.t !== 'suspended') return false;
    this.#isPending = false;
    this.clock.pause();
    if (this.#isWanted) this.onSuspended();
    else this.set(false);
    return true;
  }
}
