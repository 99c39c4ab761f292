// Keeps the relay within its quota by delaying frames. The quota refills continuously, and each
// second may use a fixed share of what is left, so traffic slows gradually to the refill rate.
//
// Frames wait here, not in their sender's socket: a store node serves all its readers over one
// socket, and pausing that for the heaviest would stall them all.
import { TokenBucket, TokenBuckets, type Rate } from '../../web/lib/async/token-bucket.ts';
import type { ServerLimits } from '../limits.ts';
import { FairQueue, type QueuedItem } from './fair-queue.ts';

/** Bandwidth is divided equally at each of these levels. */
export type Flow = readonly [
  fromAddress: string,
  toAddress: string,
  link: string,
  plane: 'control' | 'data',
];

interface DelayedFrame extends QueuedItem {
  readonly forward: () => void;
}

/** Of what is left. Small enough that senders' windows shrink in step with the rate. */
const sharePerSecond = 1 / 30;
/** Lets pairs of addresses that have used less than `lightShare` of the quota skip the queue. */
const reservedShare = 0.1;
const lightShare = 0.01;
const turnBytes = 2_048;
const serveEveryMs = 20;
/** The memory of a delayed frame beyond its bytes, if it has a flow to itself. */
const overheadBytes = 2_048;

const perDay = (bytes: number): Rate => ({ burst: bytes, perSecond: bytes / 86_400 });

export class QuotaShaper {
  readonly #shared: TokenBucket;
  readonly #reserve: TokenBucket;
  readonly #lightUse: TokenBuckets;
  readonly #queue = new FairQueue<DelayedFrame>();
  /** The part of `#shared` that may be spent now: at most one second's share. */
  #budgetBytes = Infinity;
  #budgetAt: number;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly limits: Pick<ServerLimits, 'relayBytesPerDayMax' | 'relayDelayedBytesMax'>,
    private readonly nowMs: () => number,
  ) {
    const quota = limits.relayBytesPerDayMax;
    this.#shared = new TokenBucket(perDay((1 - reservedShare) * quota), nowMs);
    this.#reserve = new TokenBucket(perDay(reservedShare * quota), nowMs);
    this.#lightUse = new TokenBuckets(perDay(lightShare * quota), nowMs);
    this.#budgetAt = nowMs();
  }

  get leftBytes(): number {
    return Math.floor(this.#shared.tokens + this.#reserve.tokens);
  }

  get delayedBytes(): number {
    return this.#queue.heldBytes;
  }

  /** Charges for a frame and returns true if it may be forwarded at once. */
  take(flow: Flow, bytes: number): boolean {
    const [from, to, , plane] = flow;
    // By plane, so that a heavy user's probes stay fast, and its peers do not presume it dead.
    const isLight = this.#lightUse.take(`${from} ${to} ${plane}`, bytes);
    this.#accrue();
    if (this.delayedBytes > 0 || bytes > this.#budgetBytes)
      return isLight && !this.#queue.has(flow) && this.#reserve.take(bytes);
    this.#spend(bytes);
    return true;
  }

  /** Calls `forward` once the flow's share has paid for the frame. Returns false if it cannot wait. */
  delay(flow: Flow, bytes: number, forward: () => void): boolean {
    const { relayBytesPerDayMax, relayDelayedBytesMax } = this.limits;
    const frame = { heldBytes: bytes + overheadBytes, unservedBytes: bytes, forward };
    if (bytes > relayBytesPerDayMax || !this.#queue.push(flow, frame, relayDelayedBytesMax))
      return false;
    this.#timer ??= setInterval(() => this.#serve(), serveEveryMs).unref();
    return true;
  }

  /** The flow's link has ended, so the delayed frames of both planes would waste quota. */
  discard([from, to, link]: Flow): void {
    this.#queue.delete([from, to, link]);
  }

  #serve(): void {
    this.#accrue();
    // The last turn overdraws the budget, because a shorter one would be unfair.
    while (this.delayedBytes > 0 && this.#budgetBytes > 0) {
      const { servedBytes, finished } = this.#queue.serve(turnBytes);
      this.#spend(servedBytes);
      for (const { forward } of finished) forward();
    }
    if (this.delayedBytes > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #accrue(): void {
    const now = this.nowMs();
    const bytesPerSecond = sharePerSecond * this.#shared.tokens;
    const accrued = (bytesPerSecond * (now - this.#budgetAt)) / 1_000;
    this.#budgetBytes = Math.min(bytesPerSecond, this.#budgetBytes + accrued);
    this.#budgetAt = now;
  }

  #spend(bytes: number): void {
    this.#budgetBytes -= bytes;
    this.#shared.reserve(bytes);
  }
}
