// Sends requests to the tracker within its rate limit, and matches results to queries.
import { TokenBucket } from '../../../lib/async/token-bucket.ts';
import type { Clock, TrackerPort } from '../../../platform/ports.ts';
import {
  trackerRequestRate,
  type TrackerQuery,
  type TrackerRequest,
  type TrackerResult,
} from '../../../protocol/signaling/tracker.ts';
import { Timer } from '../../../platform/runtime/timer.ts';

/**
 * Shorter than the default timeout of a call, so that callers get the offline result instead of a
 * fault.
 */
const queryTimeoutMs = 4_000;

export class TrackerClient {
  /** A dormant tab is outside its network, so the tracker's answers would mislead it. */
  isDormant = false;
  /** Queries made while the page is still connecting wait for the outcome. */
  #state: 'connecting' | 'online' | 'offline';
  readonly #outbox = new Set<TrackerRequest>();
  readonly #pending = new Map<number, (result: TrackerResult) => void>();
  readonly #inFlight = new Map<string, Promise<TrackerResult>>();
  readonly #bucket: TokenBucket;
  readonly #drainTimer: Timer;
  #nextId = 0;

  constructor(
    private readonly clock: Clock,
    private readonly port: TrackerPort | undefined,
  ) {
    this.#state = port === undefined ? 'offline' : 'connecting';
    this.#bucket = new TokenBucket(trackerRequestRate, () => clock.now());
    this.#drainTimer = new Timer(clock, () => this.#drain());
  }

  get online(): boolean {
    return this.#state === 'online';
  }

  setOnline(online: boolean): void {
    this.#state = online ? 'online' : 'offline';
    if (online) return this.#drain();
    this.#drainTimer.cancel();
    this.#outbox.clear();
    for (const settle of this.#pending.values()) settle({});
  }

  /** Dropped unless online: the caller sends its whole state again on connecting. */
  send(request: TrackerRequest): void {
    if (!this.online) return;
    this.#outbox.add(request);
    this.#drain();
  }

  /**
   * The result is empty if the tracker does not respond. Identical concurrent queries share one
   * request.
   */
  query(query: TrackerQuery): Promise<TrackerResult> {
    if (this.#state === 'offline' || this.isDormant) return Promise.resolve({});
    const key = JSON.stringify(query);
    const result =
      this.#inFlight.get(key) ?? this.#request(query).finally(() => this.#inFlight.delete(key));
    this.#inFlight.set(key, result);
    return result;
  }

  settle(id: number, result: TrackerResult): void {
    this.#pending.get(id)?.(result);
  }

  #request(query: TrackerQuery): Promise<TrackerResult> {
    const request = { type: 'query', id: this.#nextId++, query } as const;
    return new Promise((resolve) => {
      const cancelTimeout = this.clock.after(queryTimeoutMs, () => this.settle(request.id, {}));
      this.#pending.set(request.id, (result) => {
        cancelTimeout();
        this.#pending.delete(request.id);
        this.#outbox.delete(request);
        resolve(result);
      });
      this.#outbox.add(request);
      if (this.online) this.#drain();
    });
  }

  #drain(): void {
    this.#drainTimer.cancel();
    for (const request of this.#outbox) {
      if (!this.#bucket.take())
        return this.#drainTimer.start(Math.ceil(1_000 / trackerRequestRate.perSecond));
      this.#outbox.delete(request);
      this.port?.send(request);
    }
  }
}
