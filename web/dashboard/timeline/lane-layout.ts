// Arranges tasks in lanes, and sums them over time. Pure.
import type { Interval } from '../../data/timing/intervals.ts';
import { groupBy } from '../../lib/collections/group-by.ts';
import type { Task, TaskState } from '../sources/timeline-tasks.ts';

export interface Lane {
  readonly id: string;
  readonly tracks: number;
  /** In the order of their start. */
  readonly tasks: readonly Task[];
}

/** In the order in which they began. */
export function lanesOf(tasks: readonly Task[]): Lane[] {
  const byLane = groupBy(
    tasks.toSorted((a, b) => a.start - b.start),
    ({ lane }) => lane,
  );
  return [...byLane].map(([id, own]) => ({
    id,
    tracks: 1 + own.reduce((max, { track = 0 }) => Math.max(max, track), 0),
    tasks: own,
  }));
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

const msOf = (intervals: readonly Interval[]): number =>
  intervals.reduce((sum, { start, end }) => sum + end - start, 0);

const idleStates: ReadonlySet<TaskState> = new Set(['input', 'tail', 'idle']);

/** Of the time in which the donor took part. */
export const donorIdleShare = ({ tasks }: Lane): number =>
  msOf(tasks.filter(({ state }) => idleStates.has(state))) / Math.max(1, msOf(tasks));

/** A copy that loses is not reported, so its time cannot be told from waiting. */
export const mayHaveCopied = ({ tasks }: Lane): boolean =>
  tasks.some(({ state }) => state === 'tail');

export const groupIdleShare = ({ tasks }: Lane, axis: Interval): number =>
  Math.max(0, 1 - msOf(busyPeriods(tasks)) / msOf([axis]));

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
