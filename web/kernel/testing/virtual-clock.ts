// A clock that the test advances. All microtasks run between two timers, so a run is deterministic.
import { rethrowFailedAssertion } from '../../lib/assert.ts';
import { popTimer, pushTimer, type Timer } from '../../lib/async/timer-heap.ts';
import type { Cancel, Clock } from '../../platform/ports.ts';

/** Most distant timers are cancelled, so they wait outside the heap, in buckets of this length. */
const bucketMs = 1_024;

export class VirtualClock implements Clock {
  #now = 1_000;
  #order = 0;
  readonly #heap: Timer[] = [];
  readonly #buckets = new Map<number, Set<Timer>>();

  /** Calls back once the microtask queue is empty. */
  readonly #drained: (run: () => void) => void;

  /**
   * `drains`: 'microtasks' is several times faster, for runs in which nothing waits on the host (no
   * real storage, crypto or worker).
   */
  constructor(
    private wallAtStart = Date.UTC(2026, 0, 1),
    drains: 'turn' | 'microtasks' = 'microtasks',
  ) {
    this.#drained = drains === 'turn' ? afterTurn : afterMicrotasks;
  }

  now(): number {
    return this.#now;
  }

  wall(): number {
    return this.wallAtStart + this.#now;
  }

  /** Moves only the wall clock, as when every machine is suspended. */
  skip(ms: number): void {
    this.wallAtStart += ms;
  }

  after(ms: number, run: () => void): Cancel {
    return this.at(this.#now + ms, run);
  }

  /** Timers for the same time fire in order, which rounding could upset if it were a delay. */
  at(time: number, run: () => void): Cancel {
    const timer: Timer = { at: Math.max(this.#now, time), order: this.#order++, run };
    const bucket = time - this.#now > bucketMs ? this.#bucketAt(timer.at).add(timer) : undefined;
    if (bucket === undefined) pushTimer(this.#heap, timer);
    return () => {
      timer.run = undefined;
      bucket?.delete(timer);
    };
  }

  /** Resolves once something else has advanced the clock by `ms`. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.after(ms, resolve));
  }

  #bucketAt(time: number): Set<Timer> {
    const at = Math.floor(time / bucketMs) * bucketMs;
    const known = this.#buckets.get(at);
    if (known !== undefined) return known;
    const bucket = new Set<Timer>();
    this.#buckets.set(at, bucket);
    const moveToHeap = () => {
      for (const timer of bucket) pushTimer(this.#heap, timer);
      bucket.clear();
      this.#buckets.delete(at);
    };
    pushTimer(this.#heap, { at, order: -1, run: moveToHeap });
    return bucket;
  }

  /** Runs all that falls due in the next `ms`, in order, draining microtasks after each timer. */
  advance(ms: number): Promise<void> {
    const until = this.#now + ms;
    return new Promise((resolve, reject) => {
      const step = () => {
        try {
          rethrowFailedAssertion();
          const run = this.#takeDue(until);
          if (run === undefined) {
            this.#now = until;
            resolve();
            return;
          }
          run();
        } catch (error) {
          reject(error as Error);
          return;
        }
        this.#drained(step);
      };
      this.#drained(step);
    });
  }

  /** Pops the next timer due by `until`, and advances the time to it. */
  #takeDue(until: number): (() => void) | undefined {
    for (let next = this.#heap[0]; next !== undefined && next.at <= until; next = this.#heap[0]) {
      popTimer(this.#heap);
      const { run } = next;
      if (run === undefined) continue;
      this.#now = next.at;
      next.run = undefined;
      return run;
    }
    return undefined;
  }

  /**
   * Advances timer by timer, but at least `stepMs` at a time, until `condition` holds.
   * @throws Error after `withinMs` of virtual time.
   */
  async until(
    condition: () => boolean | Promise<boolean>,
    withinMs: number,
    what = 'the condition',
    stepMs = 0,
  ): Promise<void> {
    const end = this.#now + withinMs;
    await new Promise<void>((resolve) => this.#drained(resolve));
    while (!(await condition())) {
      if (this.#now >= end)
        throw new Error(`${what} did not come true within ${withinMs} virtual ms`);
      const next = this.#heap[0];
      await this.advance(
        next === undefined
          ? end - this.#now
          : Math.min(Math.max(next.at - this.#now, stepMs), end - this.#now),
      );
    }
  }

  /** Runs everything in `work` to its end, advancing time as needed. */
  async finish<T>(work: Promise<T>, withinMs = 60_000): Promise<T> {
    let settled = false;
    const watched = work.finally(() => (settled = true));
    watched.catch(() => undefined);
    await this.until(() => settled, withinMs, 'the work');
    return watched;
  }
}

/** After a macrotask turn every promise that can settle has settled. */
const afterTurn = (run: () => void) => void setImmediate(run);
/**
 * Node runs its tick queue when no microtask is left, and then drains it entirely. So each tick is
 * requested from a microtask.
 */
const afterMicrotasks = (run: () => void) => void settled.then(() => process.nextTick(run));
const settled = Promise.resolve();
