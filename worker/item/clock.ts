// The clocks of one item, from manifest version 3 on. Times are in nanoseconds.
//
// Programs seed random generators from the time, and many items start within a second. So the wall
// clock and the monotonic clock each start, at their first reading, from an origin that is unique
// to the item. They then advance in real time, or in virtual time if the job is checked.
import { itemRandom } from './random.ts';

export type ClockName = 'wall' | 'monotonic' | 'cpu';

export interface ClockOptions {
  readonly seed: string;
  readonly epochMs: number;
  readonly checked?: true | undefined;
  readonly seeded?: true | undefined;
  /** The donor's monotonic clock, in milliseconds. */
  elapsed(): number;
  log(line: string): void;
  /** Preferred to `log`. */
  notice?(line: string): void;
}

/** Plain data, for checkpoints. */
export interface ClockState {
  /** Time spent computing, on all donors together. */
  running: bigint;
  slept: bigint;
  /** What each clock adds to the elapsed time; null until it has started. */
  wall: bigint | null;
  monotonic: bigint | null;
  /** The notices in the item's log, which the next donor repeats. */
  logged: readonly (keyof typeof notices)[];
}

const microsecond = 1_000n;
const millisecond = 1_000_000n;
const second = 1_000_000_000n;
/**
 * A seeded item starts in virtual time, until either limit is reached: a generator is not always
 * seeded from the very first reading.
 */
const startup = { real: 100n * millisecond, virtual: millisecond };
/** About a millisecond, the resolution that the clocks report. */
const skewBits = 20;

const notices = {
  date: 'Lull: the date is not the real one. Each item has its own, so that time-based seeds differ.',
  checked: 'Lull: checked jobs have a virtual clock. It advances 1 ms per reading, plus any sleep.',
  seeded:
    'Lull: with a seed, the clock is virtual for the first 0.1 s. Later readings are not repeatable.',
};

export class ItemClock {
  /** The first reading of the wall clock and of the monotonic clock. */
  readonly origin: bigint;
  readonly #state: ClockState;
  readonly #startedMs: number;
  /** Start-up time that is unique to the item, so that `srand(clock())` differs between items. */
  readonly #skew: bigint;

  constructor(
    private readonly options: ClockOptions,
    index: number,
    saved?: ClockState,
  ) {
    this.origin = originOf(options, index);
    this.#skew = BigInt(permuted(options.seed, index, skewBits));
    this.#state = { running: 0n, slept: 0n, wall: null, monotonic: null, logged: [], ...saved };
    this.#startedMs = options.elapsed() - Number(this.#state.running) / 1e6;
    for (const notice of this.#state.logged) this.#log(notice);
  }

  /** A reading by the program. Readings of one clock strictly increase. */
  read(name: ClockName): bigint {
    if (name === 'wall') this.#notify('date');
    if (this.options.checked) this.#notify('checked');
    else if (this.options.seeded) this.#notify('seeded');
    const startsMonotonic = name === 'monotonic' && this.#state.monotonic === null;
    const reading = this.elapsed() + this.offset(name);
    // wasi-libc's clock() subtracts the first monotonic reading, which cancels the origin.
    if (startsMonotonic) this.#state.monotonic = this.offset(name) + this.#skew;
    return reading;
  }

  /**
   * Time since the item began, including sleeps. Advances virtual time like a reading, but starts
   * no clock and logs nothing.
   */
  elapsed(): bigint {
    this.#advance(this.options.checked ? millisecond : microsecond);
    return this.#state.running + this.#state.slept;
  }

  /** How far a clock is ahead of `elapsed()`. Starts that clock. */
  offset(name: ClockName): bigint {
    const { running, slept } = this.#state;
    return name === 'cpu'
      ? this.#skew - slept
      : (this.#state[name] ??= this.origin - running - slept);
  }

  /**
   * Advances the clocks and returns immediately: nothing outside an item can change while it waits.
   */
  sleep(duration: bigint): void {
    // File timestamps must show the sleep even if the program has never read the wall clock.
    this.offset('wall');
    this.#state.slept += duration;
  }

  /** The wall clock for file timestamps, which neither start it nor advance virtual time. */
  timestamp(): bigint {
    if (this.#state.wall === null) return this.origin;
    this.#advance(0n);
    return this.#state.wall + this.#state.running + this.#state.slept;
  }

  state(): ClockState {
    this.#advance(0n);
    return { ...this.#state };
  }

  #advance(virtualStep: bigint): void {
    const state = this.#state;
    const real = this.#realTime();
    if (real === undefined) state.running += virtualStep;
    // Browsers coarsen their timers, and two seeds taken in quick succession must still differ.
    else state.running = real > state.running ? real : state.running + 1n;
  }

  /** Undefined while time is virtual. */
  #realTime(): bigint | undefined {
    const { options } = this;
    if (options.checked) return undefined;
    const real = BigInt(Math.round((options.elapsed() - this.#startedMs) * 1e6));
    return options.seeded && real < startup.real && this.#state.running < startup.virtual
      ? undefined
      : real;
  }

  #notify(notice: keyof typeof notices): void {
    if (this.#state.logged.includes(notice)) return;
    this.#state.logged = [...this.#state.logged, notice];
    this.#log(notice);
  }

  #log(notice: keyof typeof notices): void {
    (this.options.notice ?? this.options.log)(notices[notice]);
  }
}

/** 388 days: wide enough that two jobs rarely share a second. */
const windowBits = 25;

/** A second before the job's epoch that no other item has, plus a random fraction. */
function originOf({ seed, epochMs }: ClockOptions, index: number): bigint {
  const secondsBack = index - (index % 2 ** windowBits) + permuted(seed, index, windowBits);
  const seconds = BigInt.asUintN(32, BigInt(Math.floor(epochMs / 1_000) - secondsBack));
  return seconds * second + BigInt(Math.floor(itemRandom(seed, index, undefined, 'clock')() * 1e9));
}

/**
 * A keyed permutation of the index's low bits. Evenly spaced seeds would correlate the streams of
 * linear generators such as rand().
 */
function permuted(seed: string, index: number, bits: number): number {
  const size = 2 ** bits;
  const key = itemRandom(seed, -1, undefined, 'clock');
  let value = index % size;
  for (let round = 0; round < 4; round++) {
    value = Math.imul(value ^ (key() * size), 0x9e37_79b1) & (size - 1);
    value ^= value >>> 13;
  }
  return value;
}
