// Paces claim attempts. A failed claim costs the holders work, so a pause follows. If the queue was
// empty the pause is longer, but ends when a part becomes claimable. If no holder was contacted,
// a claimable part ends any pause immediately.
import type { Clock } from '../../../../platform/ports.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';

/** The minimum pause after a failed claim. */
export const failedClaimPauseMs = 60;
/** The pause if the queue was empty and stays so. */
export const emptyQueuePauseMs = 250;

export class ClaimPacer {
  #notBefore = -Infinity;
  #until = -Infinity;
  /**
   * Whether an update may end the pause. If holders were contacted, the queue must have been empty,
   * and the previous pause must not have ended early too: the new parts may not be for this tab.
   */
  #mayEndEarly = false;
  #endedEarly = false;
  readonly #timer: Timer;

  /** `onReady` is called at the end of a pause during which `ready` returned false. */
  constructor(
    private readonly clock: Clock,
    onReady: () => void,
  ) {
    this.#timer = new Timer(clock, onReady);
  }

  /**
   * `waiting`: how many parts were claimable. `tried`: whether any holder was contacted. `found` is
   * undefined if the request failed.
   */
  onClaimFailed(found: { readonly waiting: number; readonly tried: boolean } | undefined): void {
    const now = this.clock.now();
    const isLocalMiss = found?.tried === false;
    if (!isLocalMiss) this.#notBefore = now + failedClaimPauseMs;
    this.#until =
      now + (found !== undefined && found.waiting > 0 ? failedClaimPauseMs : emptyQueuePauseMs);
    this.#mayEndEarly = isLocalMiss || (found?.waiting === 0 && !this.#endedEarly);
    this.#endedEarly = false;
  }

  onClaimed(): void {
    this.#endedEarly = false;
  }

  /** This many parts may be claimable now. The caller should check `ready` again. */
  onQueueChanged(waiting: number): void {
    if (waiting === 0 || !this.#mayEndEarly || this.#until <= this.#notBefore) return;
    this.#mayEndEarly = false;
    this.#endedEarly = true;
    this.#until = this.#notBefore;
    this.#timer.cancel();
  }

  /** Whether to claim now. If not, `onReady` is called when it is time. */
  ready(): boolean {
    const waitMs = this.#until - this.clock.now();
    if (waitMs <= 0) return true;
    this.#timer.start(waitMs);
    return false;
  }
}
