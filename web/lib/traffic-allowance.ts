// Counts today's traffic as it passes, and decides whether more data may move for other people.
// The user's own transfers count too, but are never refused. The `resources` service sets the
// limits, stores the count, and resets it at midnight.
import { failure, success, type Outcome } from './outcome.ts';

export type Direction = 'upload' | 'download';
export type TrafficBytes = Readonly<Record<Direction, number>>;

export interface TrafficLimits extends TrafficBytes {
  /** The connection is metered, and the donor has not allowed that. */
  readonly isMetered: boolean;
}

export const trafficRefusals = {
  upload: 'The peer has reached its upload limit for today.',
  download: 'The peer has reached its download limit for today.',
  metered: 'The peer is on a metered connection.',
  holders:
    'The donors that hold this data have reached their daily traffic limit, or are on a metered connection. Try again tomorrow, or when other holders are online.',
} as const;

export class TrafficAllowance {
  /** Somebody who has never been asked to donate has set none. */
  limits: TrafficLimits | undefined;
  /** What the links have accepted but not sent yet. */
  queuedBytes: () => number = () => 0;
  onCounted: () => void = () => undefined;
  readonly #used = { upload: 0, download: 0 };

  get used(): TrafficBytes {
    return this.#used;
  }

  count(direction: Direction, bytes: number): void {
    this.#used[direction] += bytes;
    this.onCounted();
  }

  reset(): void {
    this.#used.upload = this.#used.download = 0;
  }

  leftBytes(direction: Direction): number {
    return (this.limits?.[direction] ?? Infinity) - this.#used[direction];
  }

  /** Whether this tab must give up the roles that cause traffic for others. */
  get isExhausted(): boolean {
    return (
      this.limits?.isMetered === true ||
      Math.min(this.leftBytes('upload'), this.leftBytes('download')) <= 0
    );
  }

  /**
   * Approves one more transfer for others while anything is left, so the last one may exceed the
   * limit. Queued bytes count, or concurrent uploads would all be approved.
   */
  approve(direction: Direction): Outcome<void> {
    if (this.limits === undefined) return success(undefined);
    const cause = this.limits.isMetered ? 'metered' : direction;
    const queuedBytes = direction === 'upload' ? this.queuedBytes() : 0;
    return cause === 'metered' || queuedBytes >= this.leftBytes(direction)
      ? failure('refused', trafficRefusals[cause], 'traffic-limit')
      : success(undefined);
  }
}
