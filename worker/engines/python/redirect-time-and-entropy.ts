// Python's sources of time and entropy. Pyodide reads them from JavaScript's globals, which are
// redirected to the running job's environment.
import { ItemClock, type ClockState } from '../../item/clock.ts';
import { itemRandom } from '../../item/random.ts';
import type { EngineContext } from '../engine.ts';
import type { LocalTime } from './local-time.ts';

interface Item {
  readonly index: number;
  now(): number;
  random(): number;
}

const realNow = Date.now;
let current: Environment | undefined;
let isReadingClock = false;

export class Environment {
  /** Undefined until the job's module loads, and in jobs that have no time zone. */
  localTime: LocalTime | undefined;
  /** How many numbers were drawn outside of items. */
  loadDraws = 0;
  #item: Item | undefined;
  #clock: ItemClock | undefined;
  #lastMs = 0;
  #announced: { readonly reader: string; readonly isFirst: boolean } | undefined;
  /** How far each reader's first reading in this call was ahead of `context.elapsed()`. */
  readonly #offsetsMs = new Map<string, number>();
  /** The same in every worker of a job, so that all of them load the same module. */
  readonly #loadRandom: () => number;

  private constructor(private readonly context: EngineContext) {
    this.#loadRandom =
      context.version === undefined
        ? itemRandom('0'.repeat(64), 0)
        : itemRandom(context.seed, -1, undefined, 'globals');
  }

  /** Call it before each start of Python, or with the `loadDraws` of a start that is skipped. */
  static activate(context: EngineContext, skippedDraws = 0): Environment {
    current = new Environment(context);
    while (current.loadDraws < skippedDraws) current.random();
    return current;
  }

  beginItem(item: Item, clock?: ClockState): void {
    this.#item = item;
    this.#clock = clock && this.#newClock(clock);
  }

  /** Python's generators do not seed themselves from the time, so its items share their seconds. */
  #newClock(saved?: ClockState): ItemClock {
    const { seeded: _, ...options } = this.context;
    const own = options.version === 5 ? { ...options, items: 1 } : this.context;
    return new ItemClock(own, this.#item?.index ?? 0, saved);
  }

  clockState(): ClockState | undefined {
    return this.#clock?.state();
  }

  slept(seconds: number): void {
    this.#clock?.sleep(BigInt(Math.round(seconds * 1e9)));
  }

  /** The user's code or a library is about to read the clock of a checked job: see durations.py. */
  announceReading(reader: string, isFirst: boolean): void {
    this.#announced = { reader, isFirst };
  }

  random(): number {
    if (this.#item) return this.#item.random();
    this.loadDraws++;
    return this.#loadRandom();
  }

  nowMs(): number {
    const { version, checked, seeded } = this.context;
    if (version === undefined) return this.#item?.now() ?? realNow();
    // File timestamps must not advance a virtual clock: the first item of a worker touches more
    // files than the others. They follow it, because archives and copies carry them into results.
    if (!isReadingClock)
      return this.#item && this.context.votes === 3
        ? Number((this.#clock ??= this.#newClock()).timestamp()) / 1e6
        : realNow();
    if (checked || (seeded && version === 3)) return this.#readVirtualClock();
    // Browsers count whole milliseconds, which would give many items the same time-based seed.
    const now = realNow();
    return (this.#lastMs =
      Math.floor(this.#lastMs) === now
        ? Math.min(this.#lastMs + 0.001, now + 0.999)
        : now + Math.random() / 2);
  }

  #readVirtualClock(): number {
    const announced = this.#announced;
    this.#announced = undefined;
    if (announced?.isFirst === false)
      return this.#offsetsMs.get(announced.reader)! + this.context.elapsed();
    const now = Number((this.#clock ??= this.#newClock()).read('wall')) / 1e6;
    if (announced) this.#offsetsMs.set(announced.reader, now - this.context.elapsed());
    return now;
  }
}

export function redirectGlobals(): void {
  Date.now = () => current?.nowMs() ?? realNow();
  const getRandomValues = (view: Uint8Array) => {
    const words = new Uint32Array(Math.ceil(view.length / 4));
    for (let i = 0; i < words.length; i++) words[i] = current!.random() * 2 ** 32;
    view.set(new Uint8Array(words.buffer, 0, view.length));
    return view;
  };
  Object.defineProperty(crypto, 'getRandomValues', { value: getRandomValues });
}

/** Distinguishes the program's clock readings from Emscripten's own. */
export function withClockHook(imports: WebAssembly.Imports): WebAssembly.Imports {
  const wasi = imports['wasi_snapshot_preview1']!;
  const read = wasi['clock_time_get'] as (...args: unknown[]) => number;
  const hooked = (...args: unknown[]) => {
    isReadingClock = true;
    const errno = read(...args);
    isReadingClock = false;
    return errno;
  };
  return { ...imports, wasi_snapshot_preview1: { ...wasi, clock_time_get: hooked } };
}

/** Replaces the functions behind `localtime` and `mktime`, which compiled modules use too. */
export function withTimeZoneHook(imports: WebAssembly.Imports): WebAssembly.Imports {
  const env = imports['env']!;
  const localtime = env['_localtime_js'] as (time: bigint, tm: number) => void;
  const mktime = env['_mktime_js'] as (tm: number) => bigint;
  const hooks = {
    _localtime_js: (time: bigint, tm: number) =>
      current?.localTime ? current.localTime.localtime(Number(time), tm) : localtime(time, tm),
    _mktime_js: (tm: number) =>
      current?.localTime ? BigInt(current.localTime.mktime(tm)) : mktime(tm),
  };
  return { ...imports, env: { ...env, ...hooks } };
}
