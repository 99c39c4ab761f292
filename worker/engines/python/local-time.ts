// Local time for Python's C library, on which `time`, `datetime` and all packages rely. Emscripten
// would derive it from JavaScript's Date, which has no abbreviations and guesses at summer time.
import { zoneOffsets } from '../../../web/data/values/zone-offsets.ts';
import type { EngineContext } from '../engine.ts';

/** `offset` is in seconds east of UTC. */
type ZoneState = readonly [offset: number, isDst: number, name: string];
/** A zone's state at a time, in seconds since 1970. */
type Zone = (time: number) => ZoneState;

/** What lull/_base/local_time.py declares: each state, and the times at which it begins. */
type DeclaredRules = readonly (readonly [...ZoneState, starts: readonly number[]])[];

/** The parts of Emscripten's module that are used here. */
export interface CLibrary {
  readonly HEAP32: Int32Array;
  /** The address of `char *tzname[2]`. */
  readonly _tzname: number;
  stringToNewUTF8(text: string): number;
}

const daySeconds = 86_400;
const declaredYearsEnd = 2100;

/** Undefined before manifest version 5. The Python client declares the rules of its own process. */
export function zoneOf({ code, version, timeZone = 'UTC' }: EngineContext): Zone | undefined {
  if (version !== 5) return undefined;
  const declared = /^_lull_time_zone = (.*)$/m.exec(code)?.[1];
  return declared ? declaredZone(JSON.parse(declared) as DeclaredRules) : namedZone(timeZone);
}

function declaredZone(rules: DeclaredRules): Zone {
  const changes = rules
    .flatMap(([offset, isDst, name, starts]) =>
      starts.map((start) => ({ start, state: [offset, isDst, name] as const })),
    )
    .toSorted((a, b) => a.start - b.start);
  return (time) => {
    const known = inDeclaredYears(time);
    return (changes.findLast(({ start }) => start <= known) ?? changes[0]!).state;
  };
}

/** Moves a time beyond the declared rules to the latest year that has the same calendar. */
function inDeclaredYears(time: number): number {
  const year = yearOf(time);
  if (!(year >= declaredYearsEnd)) return time;
  const marchOf = (one: number) => Date.UTC(one, 2) / 1_000;
  let same = declaredYearsEnd - 1;
  while ((marchOf(year) - marchOf(same)) % (7 * daySeconds) !== 0) same--;
  return time - marchOf(year) + marchOf(same);
}

const yearOf = (time: number) => new Date(time * 1_000).getUTCFullYear();

/** Intl has few abbreviations. The others are written as in tzdata, such as "+0530". */
function namedZone(timeZone: string): Zone {
  if (timeZone === 'UTC') return () => [0, 0, 'UTC'];
  const offsetAt = zoneOffsets(timeZone);
  const names = new Map<string, string>();
  const nameAt = (time: number, offset: number) => {
    const clock = new Date(Math.abs(offset) * 1_000).toISOString().slice(11, 16);
    const numeric = `${offset < 0 ? '-' : '+'}${clock.replace(/:(?:00)?/, '')}`;
    if (/^[+-]/.test(timeZone)) return numeric;
    const abbreviations = ['en-US', 'en-GB', 'en-AU', 'en-IN', 'ja'].map((locale) =>
      new Intl.DateTimeFormat(locale, { timeZone, timeZoneName: 'short' }).format(time * 1_000),
    );
    return /\b[A-Z]{3,5}$/m.exec(abbreviations.join('\n'))?.[0] ?? numeric;
  };
  return (time) => {
    const year = yearOf(time);
    const offset = offsetAt(time * 1_000) / 1_000;
    const standard = Math.min(offsetAt(Date.UTC(year, 0)), offsetAt(Date.UTC(year, 6))) / 1_000;
    const key = `${year} ${offset}`;
    if (!names.has(key)) names.set(key, nameAt(time, offset));
    return [offset, Number(offset > standard), names.get(key)!];
  };
}

/** Implements `localtime` and `mktime` for one job in one interpreter. `tm` is a `struct tm *`. */
export class LocalTime {
  readonly #namePointers = new Map<string, number>();

  constructor(
    private readonly zone: Zone,
    private readonly library: CLibrary,
  ) {}

  localtime(time: number, tm: number): void {
    // Python refuses such a year, as long as it is not wrapped around.
    const clamped = Math.max(-8e12, Math.min(time, 8e12));
    const [offset, isDst, name] = this.zone(clamped);
    const { library } = this;
    if (!this.#namePointers.has(name)) this.#namePointers.set(name, library.stringToNewUTF8(name));
    // The caller takes `tm_zone` from there.
    library.HEAP32[(library._tzname >>> 2) + isDst] = this.#namePointers.get(name)!;
    const date = new Date((clamped + offset) * 1_000);
    const newYear = new Date(date).setUTCMonth(0, 1);
    library.HEAP32.set(
      [
        ...[date.getUTCSeconds(), date.getUTCMinutes(), date.getUTCHours()],
        ...[date.getUTCDate(), date.getUTCMonth(), date.getUTCFullYear() - 1900, date.getUTCDay()],
        ...[(date.getTime() - newYear) / 1_000 / daySeconds, isDst, offset],
      ],
      tm >>> 2,
    );
  }

  /** Resolves skipped and repeated times, and a `tm_isdst` that is wrong, as glibc does. */
  mktime(tm: number): number {
    const [second, minute, hour, day, month, year, , , wanted] = this.library.HEAP32.subarray(
      tm >>> 2,
    );
    const midnight = new Date(0).setUTCFullYear(year! + 1900, month, day) / 1_000;
    const local = midnight + 3_600 * hour! + 60 * minute! + second!;
    if (Number.isNaN(local)) return -1;
    const around = [this.zone(local - daySeconds), this.zone(local + daySeconds)];
    const valid = around.filter(([offset]) => this.zone(local - offset)[0] === offset);
    const candidates = [...valid, ...around];
    let [offset] = candidates[0]!;
    if (wanted! >= 0) {
      const isWanted = ([, isDst]: ZoneState) => isDst === Math.sign(wanted!);
      const found = candidates.find(isWanted) ?? this.#nearest(local, isWanted);
      offset = found?.[0] ?? offset + (wanted! > 0 ? 3_600 : -3_600);
    }
    this.localtime(local - offset, tm);
    return local - offset;
  }

  /** Searches about seven years in both directions, in steps shorter than any summer time. */
  #nearest(time: number, isWanted: (state: ZoneState) => boolean): ZoneState | undefined {
    const step = 601_200;
    for (let distance = step; distance < 380 * step; distance += step) {
      const found = [this.zone(time - distance), this.zone(time + distance)].find(isWanted);
      if (found !== undefined) return found;
    }
    return undefined;
  }
}
