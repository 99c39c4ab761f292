// Arranges tasks in lanes, and sums them over time. Pure.
import { groupBy, runsOf, type Interval, type Task } from '../sources/timeline-tasks.ts';

export const stragglerFactor = 3;
/** A shorter task delays nobody. */
const stragglerMsMin = 500;
/**
 * A part is dated when its result reaches the page, so successive parts of one core may seem to
 * overlap by this share.
 */
const overlapTolerance = 0.3;

export interface Lane {
  readonly id: string;
  readonly tracks: number;
  /** In the order of their start. */
  readonly tasks: readonly (Task & { readonly track: number })[];
}

export function markStragglers(tasks: readonly Task[], copies: number): Task[] {
  const perItem = (task: Task) => task.cpuMs / runsOf(task, copies);
  const times = tasks
    .filter(({ state }) => state === 'done')
    .map(perItem)
    .toSorted((a, b) => a - b);
  const limit = stragglerFactor * (times[(times.length - 1) >> 1] ?? Infinity);
  return tasks.map((task) =>
    task.state === 'done' && task.cpuMs >= stragglerMsMin && perItem(task) >= limit
      ? { ...task, state: 'straggler' }
      : task,
  );
}

/**
 * Lanes in the order in which they began. Concurrent tasks of a lane get up to `tracksMax` tracks.
 */
export function lanesOf(tasks: readonly Task[], tracksMax: number): Lane[] {
  const byLane = groupBy(
    tasks.toSorted((a, b) => a.start - b.start),
    ({ lane }) => lane,
  );
  return [...byLane].map(([id, own]) => {
    const ends: number[] = [];
    const placed = own.map((task) => {
      const free = ends.findIndex(
        (end) => end <= task.start + overlapTolerance * (task.end - task.start),
      );
      const track = free >= 0 ? free : Math.min(ends.length, tracksMax - 1);
      ends[track] = Math.max(ends[track] ?? task.end, task.end);
      return { ...task, track };
    });
    return { id, tracks: ends.length, tasks: placed };
  });
}

export type Load = Pick<Task, 'start' | 'end' | 'cpuMs'>;

/** Merges tasks that overlap. They must be in the order of their start. */
export function busyPeriods(tasks: readonly Load[]): readonly Load[] {
  const periods: Load[] = [];
  for (const task of tasks) {
    const last = periods.at(-1);
    if (last === undefined || task.start >= last.end) periods.push(task);
    else
      periods[periods.length - 1] = {
        start: last.start,
        end: Math.max(last.end, task.end),
        cpuMs: last.cpuMs + task.cpuMs,
      };
  }
  return periods;
}

export const activeMs = ({ tasks }: Lane): number =>
  busyPeriods(tasks).reduce((sum, { start, end }) => sum + end - start, 0);

/** Cuts off what lies before `from`. */
export const tasksSince = (tasks: readonly Task[], from: number): Task[] =>
  tasks
    .filter(({ end }) => end >= from)
    .map((task) =>
      task.start >= from
        ? task
        : {
            ...task,
            start: from,
            cpuMs: (task.cpuMs * (task.end - from)) / (task.end - task.start),
          },
    );

/** The mean number of busy cores in each of `buckets` equal steps. */
export function busyCores(tasks: readonly Load[], axis: Interval, buckets: number): number[] {
  const stepMs = (axis.end - axis.start) / buckets;
  const cores = Array.from({ length: buckets }, () => 0);
  for (const { start, end, cpuMs } of tasks) {
    if (end <= start) continue;
    const [from, to] = [(start - axis.start) / stepMs, (end - axis.start) / stepMs];
    for (let i = Math.max(0, Math.floor(from)); i < Math.min(buckets, to); i++)
      cores[i]! += ((Math.min(to, i + 1) - Math.max(from, i)) * cpuMs) / (end - start);
  }
  return cores;
}

const units = [
  { name: 'ms', ms: 1, steps: [1, 10, 20, 50, 100, 200, 500] },
  { name: 's', ms: 1_000, steps: [1, 2, 5, 10, 20, 30] },
  { name: 'min', ms: 60_000, steps: [1, 2, 5, 10, 20, 30] },
  { name: 'h', ms: 3_600_000, steps: [1, 2, 6, 12, 24, 48, 168] },
];

/**
 * Up to five round times, with their positions from 0 to 1. None is so far right that its label
 * would not fit.
 */
export function ticksOf(spanMs: number): { readonly at: number; readonly label: string }[] {
  for (const { name, ms, steps } of units) {
    const step = steps.find((each) => spanMs <= 5 * each * ms);
    if (step !== undefined)
      return [0, 1, 2, 3, 4]
        .map((n) => ({
          at: (n * step * ms) / spanMs,
          label: n === 0 ? '0' : `${n * step} ${name}`,
        }))
        .filter(({ at }) => at < 0.92);
  }
  return [];
}
