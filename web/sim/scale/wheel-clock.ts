// A virtual clock on a timing wheel with millisecond slots, so a timer's cost does not depend on
// their number. It advances only on request, and drains microtasks between timers. Each process has
// its own clock on top, whose timers end with it.
import { rethrowFailedAssertion } from '../../kernel/lib/assert.ts';
import type { Cancel, Clock } from '../../kernel/platform.ts';

/** The length of one rotation. */
const rotationMs = 1_024;

interface Liveness {
  readonly alive: boolean;
}

interface Timer {
  /** Undefined once cancelled. The timer leaves the wheel when it is due. */
  run: (() => void) | undefined;
  readonly of: Liveness | undefined;
  readonly at: number;
  /** The creation order. */
  readonly number: number;
  /**
   * For a later rotation: its list and index there. Most timers are cancelled, and are removed
   * early to free their memory.
   */
  list: Timer[] | undefined;
  index: number;
}

export class WheelClock implements Clock {
  /** Integer milliseconds, like browser timers. */
  #now = 1_000;
  readonly #slots: Timer[][] = Array.from({ length: rotationMs }, () => []);
  /** By the rotation in which they are due, unordered. */
  readonly #later = new Map<number, Timer[]>();
  #created = 0;
  #barrier: { readonly everyMs: number; readonly run: () => void } | undefined;

  constructor(private readonly wallAtStart = Date.UTC(2026, 0, 1)) {}

  now(): number {
    return this.#now;
  }

  wall(): number {
    return this.wallAtStart + this.#now;
  }

  after(ms: number, run: () => void): Cancel {
    return this.afterWhileAlive(ms, run, undefined);
  }

  /** Calls `run` at every multiple of `everyMs`, before the timers of that millisecond. */
  setBarrier(everyMs: number, run: () => void): void {
    this.#barrier = { everyMs, run };
  }

  /** The timer does not fire if its process is dead by then. */
  afterWhileAlive(ms: number, run: () => void, of: Liveness | undefined): Cancel {
    const timer = this.#add(this.#now + Math.max(0, Math.ceil(ms)), run, of);
    return () => cancel(timer);
  }

  /** Schedules at an integer time. Cannot be cancelled. */
  at(at: number, run: () => void): void {
    this.#add(at, run, undefined);
  }

  #add(at: number, run: () => void, of: Liveness | undefined): Timer {
    const timer: Timer = { run, of, at, number: this.#created++, list: undefined, index: 0 };
    const rotation = Math.floor(at / rotationMs);
    if (rotation === Math.floor(this.#now / rotationMs)) this.#slots[at % rotationMs]!.push(timer);
    else {
      let list = this.#later.get(rotation);
      if (list === undefined) this.#later.set(rotation, (list = []));
      timer.list = list;
      timer.index = list.push(timer) - 1;
    }
    return timer;
  }

  /** Runs all that falls due in the next `ms`, in order, draining microtasks after each timer. */
  async advance(ms: number): Promise<void> {
    const until = this.#now + Math.ceil(ms);
    await drainMicrotasks();
    for (;;) {
      const slot = this.#slots[this.#now % rotationMs]!;
      // A timer may set others for this same millisecond.
      for (let i = 0; i < slot.length; i++) {
        const { run, of } = slot[i]!;
        if (run === undefined || of?.alive === false) continue;
        slot[i]!.run = undefined;
        run();
        await drainMicrotasks();
      }
      slot.length = 0;
      rethrowFailedAssertion();
      if (this.#now >= until) return;
      this.#now++;
      if (this.#now % rotationMs === 0) this.#rotate();
      if (this.#barrier !== undefined && this.#now % this.#barrier.everyMs === 0)
        this.#barrier.run();
    }
  }

  /** Advances until `condition` holds. @throws Error after `withinMs` of virtual time. */
  async until(
    condition: () => boolean | Promise<boolean>,
    withinMs: number,
    what = 'the condition',
    stepMs = 1,
  ): Promise<void> {
    const end = this.#now + withinMs;
    await drainMicrotasks();
    while (!(await condition())) {
      if (this.#now >= end)
        throw new Error(`${what} did not come true within ${withinMs} virtual ms`);
      await this.advance(stepMs);
    }
  }

  /** Advances the clock until `work` settles. */
  async finish<T>(work: Promise<T>, withinMs = 60_000): Promise<T> {
    let settled = false;
    const watched = work.finally(() => (settled = true));
    watched.catch(() => undefined);
    await this.until(() => settled, withinMs, 'the work');
    return watched;
  }

  #rotate(): void {
    const rotation = this.#now / rotationMs;
    const due = this.#later.get(rotation) ?? [];
    this.#later.delete(rotation);
    for (const timer of due.toSorted((a, b) => a.number - b.number)) {
      timer.list = undefined;
      this.#slots[timer.at % rotationMs]!.push(timer);
    }
    // Pending timers must not keep a dead process in memory.
    for (const list of this.#later.values())
      for (let i = list.length - 1; i >= 0; i--) if (list[i]!.of?.alive === false) cancel(list[i]!);
  }
}

/** Removes the timer by moving the last one into its position. */
function cancel(timer: Timer): void {
  timer.run = undefined;
  const { list, index } = timer;
  if (list === undefined) return;
  timer.list = undefined;
  const last = list.pop()!;
  if (last === timer) return;
  list[index] = last;
  last.index = index;
}

/**
 * One process's clock, with its own origin and wall-clock offset. Its timers stop when the process
 * dies.
 */
export class ProcessClock implements Clock {
  alive = true;

  constructor(
    private readonly world: WheelClock,
    private readonly originMs: number,
    private readonly wallOffMs: number,
  ) {}

  now(): number {
    return this.world.now() + this.originMs;
  }

  wall(): number {
    return this.world.wall() + this.wallOffMs;
  }

  after(ms: number, run: () => void): Cancel {
    return this.world.afterWhileAlive(ms, run, this);
  }
}

/** Resolves once the microtask queue is empty, which is when Node runs its ticks. */
const drainMicrotasks = () => new Promise<void>((resolve) => process.nextTick(resolve));
