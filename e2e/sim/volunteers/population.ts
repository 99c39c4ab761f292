// Draws a population of volunteers. The shapes follow the literature, and the numbers are round
// choices: log-normal speeds (Heien, Kondo and Anderson 2012), Weibull visits (Liu, White and Dumais
// 2010), and machines that are free 84 % of the time (Anderson and Fedak 2006).
import { SeededRng } from '../seeded-rng.ts';

/** In ms since the job was submitted. */
export type Interval = readonly [from: number, end: number];

export interface Pause {
  readonly kind: 'keyboard' | 'sleep';
  readonly during: Interval;
}

export interface Volunteer {
  readonly profile: string;
  /** Relative to the median machine. */
  readonly speed: number;
  readonly cores: number;
  readonly isLaptop: boolean;
}

export interface Visit extends Volunteer {
  readonly during: Interval;
  readonly pauses: readonly Pause[];
}

/** Tabs open this long before the job, so that their groups have formed. */
export const leadMs = 25_000;
/** How long a donor waits after its user's last key. */
export const quietMs = 15_000;
const visitMsMedian = 20 * 60_000;
const visitMsMin = 3_000;
/** Long enough for long visits to be as common among the open tabs as they will ever be. */
const warmUpMs = 200 * visitMsMedian;
const returningShare = 0.25;
const blockedShare = 0.1;
const coreCounts = [1, 1, 1, 2, 2, 2, 2, 4, 4, 8];

/** Tenfold between the 5th and the 95th percentile. */
function volunteerOf(profile: string): Volunteer {
  const draw = new SeededRng(profile);
  const speed = Math.min(4, Math.max(0.15, draw.logNormal(1, 0.7)));
  return { profile, speed, cores: draw.pick(coreCounts), isLaptop: draw.chance(0.3) };
}

function pausesOf(draw: SeededRng, { isLaptop }: Volunteer, [from, end]: Interval): Pause[] {
  const pauses: Pause[] = [];
  for (let at = from + 2_000; ;) {
    const untilKey = draw.exponential(420_000);
    const untilSleep = isLaptop ? draw.exponential(500_000) : Infinity;
    const start = at + Math.min(untilKey, untilSleep);
    if (start >= end) return pauses;
    const kind = untilKey < untilSleep ? 'keyboard' : 'sleep';
    at =
      start + (kind === 'sleep' ? draw.logNormal(70_000, 1) : quietMs + draw.exponential(65_000));
    pauses.push({ kind, during: [start, Math.min(at, end)] });
  }
}

const openingMs = (slot: number, donors: number) => -leadMs + (5_000 * slot) / donors;

/** The visits up to `horizonMs`, with `donors` tabs open at any time. */
export function drawVisits(seed: string, donors: number, horizonMs: number): Visit[] {
  const intervals: Interval[] = [];
  for (let slot = 0; slot < donors; slot++) {
    const draw = new SeededRng(`${seed} slot ${slot}`);
    const opensAt = openingMs(slot, donors);
    for (let at = -warmUpMs; at < horizonMs;) {
      const end = at + Math.max(visitMsMin, draw.weibull(visitMsMedian, 0.5));
      if (end > opensAt + visitMsMin)
        intervals.push([Math.max(at, opensAt), Math.min(end, horizonMs)]);
      at = end;
    }
  }
  const leftAt = new Map<string, number>();
  return intervals
    .toSorted(([a], [b]) => a - b)
    .map((during, n) => {
      const draw = new SeededRng(`${seed} visit ${n}`);
      const gone = [...leftAt].filter(([, end]) => end < during[0] - 10_000);
      const profile =
        gone.length > 0 && draw.chance(returningShare) ? draw.pick(gone)[0] : `${seed} person ${n}`;
      leftAt.set(profile, during[1]);
      const volunteer = volunteerOf(profile);
      return { ...volunteer, during, pauses: pausesOf(draw, volunteer, during) };
    });
}

/** Donors that differ only in speed: each has one core, which is free until `horizonMs`. */
export const drawSteadyVisits = (seed: string, donors: number, horizonMs: number): Visit[] =>
  Array.from({ length: donors }, (_, slot) => ({
    ...volunteerOf(`${seed} person ${slot}`),
    cores: 1,
    during: [openingMs(slot, donors), horizonMs],
    pauses: [],
  }));

/** Whether strict routers keep these two from connecting. */
export const isBlocked = (a: string, b: string): boolean =>
  new SeededRng([a, b].toSorted().join()).chance(blockedShare);

/** When the visit's cores are free for the job. */
export function freeIntervalsOf({ during, pauses }: Visit): Interval[] {
  const starts = [during[0], ...pauses.map((pause) => pause.during[1])];
  const ends = [...pauses.map((pause) => pause.during[0]), during[1]];
  return starts
    .map((from, n): Interval => [Math.max(0, from), ends[n]!])
    .filter(([from, end]) => from < end);
}

/** The work that is on offer until `untilMs`, in ms of a median core. */
export function donatedMs(visits: readonly Visit[], untilMs: number): number {
  let sum = 0;
  for (const visit of visits)
    for (const [from, end] of freeIntervalsOf(visit))
      sum += visit.speed * visit.cores * Math.max(0, Math.min(end, untilMs) - from);
  return sum;
}

/** Log-normal item times with this mean, and at most ten times as long. */
export function drawItemTimes(seed: string, items: number, meanMs: number): number[] {
  const draw = new SeededRng(`${seed} items`);
  return Array.from({ length: items }, () =>
    Math.min(10 * meanMs, draw.logNormal(meanMs * Math.exp(-0.5), 1)),
  );
}
