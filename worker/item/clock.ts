// The clocks of one item, from manifest version 3 on. Times are in nanoseconds.
//
// The wall clock and the monotonic clock each start, at their first reading, from an origin that is
// unique to the item (clock-origins.ts). They then advance in real time, or in virtual time if the
// job is checked.
import { arbitraryOrigin, permuted, trueOrigin, type OriginOptions } from './clock-origins.ts';

export type ClockName = 'wall' | 'monotonic' | 'cpu';

export interface ClockOptions extends OriginOptions {
  readonly epochMs: number;
  readonly version?: 3 | 5 | undefined;
  readonly checked?: true | undefined;
  /** The donor's monotonic clock, in milliseconds. */
  elapsed(): number;
}

/** Plain data, for checkpoints. */
export interface ClockState {
  /** Time spent computing, on all donors together. */
  running: bigint;
  slept: bigint;
  /** What each clock adds to the elapsed time; null until it has started. */
  wall: bigint | null;
  monotonic: bigint | null;
  /** The time of files that the item has not changed. Absent before manifest version 5. */
  origin?: bigint;
}

const microsecond = 1_000n;
const millisecond = 1_000_000n;
/**
 * A seeded item starts in virtual time, until either limit is reached: a generator is not always
 * seeded from the very first reading.
 */
const startup = { real: 100n * millisecond, virtual: millisecond };
/** About a millisecond, the resolution that the clocks report. */
const skewBits = 20;

/** A constant, so that a seed repeats the monotonic clock on any day. */
const monotonicEpochMs = Date.UTC(2026, 0);

export class ItemClock {
  /** The wall clock when the item began. */
  readonly origin: bigint;
  readonly #state: ClockState;
  readonly #startedMs: number;
  /** Start-up time that is unique to the item, so that `srand(clock())` differs between items. */
  readonly #skew: bigint;

  constructor(
    private readonly options: ClockOptions,
    private readonly index: number,
    saved?: ClockState,
  ) {
    const { running = 0n, slept = 0n, wall = null, monotonic = null, origin } = saved ?? {};
    this.origin = origin ?? this.#originOf('wall');
    this.#skew = BigInt(permuted(options.seed, index, skewBits));
    this.#state = { running, slept, wall, monotonic };
    if (options.version === 5) this.#state.origin = this.origin;
    this.#startedMs = options.elapsed() - Number(running) / 1e6;
  }

  /** A reading by the program. Readings of one clock strictly increase. */
  read(name: ClockName): bigint {
    const startsMonotonic = name === 'monotonic' && this.#state.monotonic === null;
    const reading = this.elapsed() + this.offset(name);
    // wasi-libc's clock() subtracts the first monotonic reading, which cancels the origin.
    if (startsMonotonic) this.#state.monotonic = this.offset(name) + this.#skew;
    return reading;
  }

  /**
   * Time since the item began, including sleeps. Advances virtual time like a reading, but starts
   * no clock.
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
      : (this.#state[name] ??= this.#originOf(name) - running - slept);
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

  /** The first reading of a clock, if it is taken now. */
  #originOf(name: 'wall' | 'monotonic'): bigint {
    const { options, index } = this;
    if (options.version !== 5) return arbitraryOrigin(options.seed, index, options.epochMs);
    if (name === 'monotonic') return arbitraryOrigin(options.seed, index, monotonicEpochMs);
    // All donors of a checked job must read the same time.
    return trueOrigin(options, index, options.checked ? options.epochMs : Date.now());
  }
}
