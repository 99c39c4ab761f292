// Turns ledger events into tasks on one time axis. Pure.
import { aligned, type Interval } from '../../data/timing/intervals.ts';
import type { Segment } from '../../data/timing/time-account.ts';
import { timeUses } from '../../data/timing/time-uses.ts';
import { groupBy } from '../../lib/collections/group-by.ts';
import type { EventId } from '../../lib/ids.ts';
import { countItems, hull, subtract } from '../../lib/collections/range-list.ts';
import type { LeaseChange } from '../../protocol/contracts/ledger-shards.ts';
import type { ComputedPart } from '../../protocol/contracts/ledger.ts';
import type { Range } from '../../protocol/schemas.ts';

/** In drawing order: later ones cover earlier ones. */
export const taskStates = ['revoked', 'running', ...timeUses.toReversed(), 'straggler'] as const;
export type TaskState = (typeof taskStates)[number];

export interface Task extends Interval {
  /** An identity or a group. */
  readonly lane: string;
  /** The donor's core. */
  readonly track?: number;
  readonly state: TaskState;
  readonly range: Range | undefined;
  readonly items: number;
  readonly cpuMs: number;
  readonly delivery?: { readonly event: EventId; readonly leasedAt: number };
}

/** The parts must be aligned. */
export const partTasks = (
  parts: readonly Pick<ComputedPart, 'by' | 'at' | 'tookMs' | 'range'>[],
): Task[] =>
  parts.map(({ by, at, tookMs, range }) => ({
    lane: by,
    start: at - tookMs,
    end: at,
    range,
    items: countItems([range]),
    cpuMs: tookMs,
    state: 'computing',
  }));

export const segmentTask = ({ donor, core, use, start, end, range }: Segment): Task => ({
  lane: donor,
  track: core,
  state: use,
  start,
  end,
  range,
  items: range === undefined ? 0 : countItems([range]),
  cpuMs: use === 'computing' ? end - start : 0,
});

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
        add('computing', end, ranges, {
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
  const isRated = ({ state, items }: Task) => state === 'computing' && items > 0;
  const perItem = (task: Task) => task.cpuMs / runsOf(task, copies);
  const times = tasks
    .filter(isRated)
    .map(perItem)
    .toSorted((a, b) => a - b);
  const limit = stragglerFactor * (times[(times.length - 1) >> 1] ?? Infinity);
  return tasks.map((task) =>
    isRated(task) && task.cpuMs >= stragglerMsMin && perItem(task) >= limit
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
