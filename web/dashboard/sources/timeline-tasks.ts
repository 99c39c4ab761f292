// Turns ledger events into tasks on one time axis. Pure.
import type { EventId } from '../../kernel/lib/ids.ts';
import { countItems, hull, subtract } from '../../kernel/lib/collections/range-list.ts';
import type { LeaseChange } from '../../kernel/protocol/contracts/ledger-shards.ts';
import type { ComputedPart } from '../../kernel/protocol/contracts/ledger.ts';
import type { Range } from '../../kernel/protocol/schemas.ts';

/** In wall-clock milliseconds. */
export interface Interval {
  readonly start: number;
  readonly end: number;
}

/** In drawing order: later ones cover earlier ones. */
export const taskStates = ['revoked', 'running', 'done', 'straggler'] as const;
export type TaskState = (typeof taskStates)[number];

export interface Task extends Interval {
  /** An identity or a group. */
  readonly lane: string;
  readonly state: TaskState;
  readonly range: Range;
  readonly items: number;
  readonly cpuMs: number;
  readonly delivery?: { readonly event: EventId; readonly leasedAt: number };
}

export function groupBy<T>(values: readonly T[], keyOf: (value: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const value of values) {
    const key = keyOf(value);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key)!.push(value);
  }
  return groups;
}

export const extentOf = (intervals: readonly Interval[]): Interval => ({
  start: intervals.reduce((min, { start }) => Math.min(min, start), Infinity),
  end: intervals.reduce((max, { end }) => Math.max(max, end), -Infinity),
});

/**
 * Authors' clocks differ, so each author's intervals are shifted together, by the smallest offset
 * that puts them within `bounds`.
 */
function aligned<T extends Interval & { readonly by: string }>(
  intervals: readonly T[],
  bounds: Interval,
): T[] {
  const clamp = (at: number) => Math.max(bounds.start, Math.min(bounds.end, at));
  return [...groupBy(intervals, ({ by }) => by).values()].flatMap((own) => {
    const { start, end } = extentOf(own);
    const shift = Math.min(Math.max(0, bounds.start - start), bounds.end - end);
    return own.map((interval) => ({
      ...interval,
      start: clamp(interval.start + shift),
      end: clamp(interval.end + shift),
    }));
  });
}

export function partTasks(
  parts: readonly Pick<ComputedPart, 'by' | 'at' | 'tookMs' | 'range'>[],
  bounds: Interval,
): Task[] {
  const intervals = parts.map((part) => ({
    by: part.by,
    start: part.at - part.tookMs,
    end: part.at,
    part,
  }));
  return aligned(intervals, bounds).map(({ by, start, end, part: { range } }) => ({
    lane: by,
    start,
    end,
    range,
    items: countItems([range]),
    cpuMs: end - start,
    state: 'done',
  }));
}

/**
 * A task for each delivery, and one for the rest of a lease that is still open or ended by
 * revocation.
 */
export function leaseTasks(changes: readonly LeaseChange[], bounds: Interval): Task[] {
  const timed = aligned(
    changes.map((change) => ({ ...change, start: change.at, end: change.at })),
    bounds,
  ).toSorted((a, b) => a.end - b.end);
  return [...groupBy(timed, ({ lease }) => lease).values()].flatMap((history) => {
    const lease = history.find((change) => change.kind === 'leased');
    if (lease === undefined) return [];
    const tasks: Task[] = [];
    const add = (state: TaskState, at: number, ranges: readonly Range[], rest?: Partial<Task>) => {
      const start = tasks.findLast(({ delivery }) => delivery)?.end ?? lease.start;
      tasks.push({
        lane: lease.group,
        state,
        start,
        end: Math.max(start, at),
        range: hull(ranges),
        items: countItems(ranges),
        cpuMs: 0,
        ...rest,
      });
    };
    let open = lease.ranges;
    for (const change of history) {
      const { event, end, ranges } = change;
      if (change.kind === 'leased' || ranges.length === 0) continue;
      open = subtract(open, ranges);
      if (change.kind === 'delivered')
        add('done', end, ranges, {
          cpuMs: change.tookMs,
          delivery: { event, leasedAt: lease.start },
        });
      else if (open.length === 0) add('revoked', end, ranges);
    }
    if (open.length > 0) add('running', bounds.end, open);
    return tasks;
  });
}

/** A delivery of a checked job holds the time of all `copies` of its items. */
export const runsOf = ({ items, delivery }: Task, copies: number): number =>
  items * (delivery ? copies : 1);

/**
 * The time one core would need for `items` at the donors' mean speed. Surplus work and the `copies`
 * of a checked job add nothing.
 */
export function serialMs(tasks: readonly Task[], items: number, copies: number): number {
  const finished = tasks.filter(({ state }) => state !== 'running' && state !== 'revoked');
  const runs = finished.reduce((sum, task) => sum + runsOf(task, copies), 0);
  return (finished.reduce((sum, { cpuMs }) => sum + cpuMs, 0) * items) / Math.max(1, runs);
}

export const stragglerFactor = 3;

/** A shorter task delays nobody. */
const stragglerMsMin = 500;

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
