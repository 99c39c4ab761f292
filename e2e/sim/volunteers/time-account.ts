// Accounts for all donated time by cause, in ms of a median core. Time on an item goes by what
// became of that attempt, and idle time by what the core could have done instead.
import { freeIntervalsOf, type Interval, type Visit } from './population.ts';
import type { Attempt, VisitLog } from './visit-log.ts';

const causes = [
  'useful',
  'lost: the owner returned',
  'lost: the tab closed',
  'lost: the machine slept',
  'lost: paused, and finished elsewhere',
  'lost: paused, and dropped',
  'lost: stopped by the scheduler',
  'lost: duplicate',
  'lost: result lost or late',
  'starting or fetching',
  'idle: items are waiting',
  'idle: items are paused or asleep',
  'idle: the last items are running',
  'idle: results are being read',
] as const;
type Cause = (typeof causes)[number];
export type TimeAccount = Record<Cause, number>;

/** A tab that wakes needs up to this long to learn what has become of its parts. */
const catchUpMs = 30_000;
/** Visits are played in whole milliseconds. */
const roundingMs = 2;

export function timeAccountOf(
  logs: readonly VisitLog[],
  items: number,
  untilMs: number,
): TimeAccount {
  const account = Object.fromEntries(causes.map((cause) => [cause, 0])) as TimeAccount;
  const useful = usefulAttemptsOf(logs);
  for (const { visit, attempts } of logs)
    for (const attempt of attempts) {
      const cause = causeOf(attempt, visit, useful.get(attempt.item), untilMs);
      for (const [from, end] of intersect(donatedTo(attempt, visit), [[0, untilMs]]))
        account[cause] += visit.speed * (end - from);
    }
  addIdleTime(account, logs, useful, items, untilMs);
  return account;
}

/** By item: the first finished attempt after which the item was not computed all over again. */
function usefulAttemptsOf(logs: readonly VisitLog[]): Map<number, Attempt> {
  const finished = logs.flatMap(({ attempts }) => attempts.filter(({ isFinished }) => isFinished));
  const useful = new Map<number, Attempt>();
  for (const attempt of finished.toSorted((a, b) => a.endedAt - b.endedAt))
    if (beganAt(attempt) > (useful.get(attempt.item)?.endedAt ?? -Infinity))
      useful.set(attempt.item, attempt);
  return useful;
}

function causeOf(
  attempt: Attempt,
  visit: Visit,
  useful: Attempt | undefined,
  untilMs: number,
): Cause {
  if (attempt === useful) return 'useful';
  const doneAt = useful?.endedAt ?? Infinity;
  if (attempt.isFinished)
    return attempt.endedAt < doneAt ? 'lost: result lost or late' : 'lost: duplicate';
  const endedAt = Math.min(attempt.endedAt, visit.during[1], untilMs);
  // Whatever happens to it after the item is done makes no difference.
  const lostAt = Math.min(endedAt, doneAt);
  const isDuring = (kind: Visit['pauses'][number]['kind'], afterMs: number) =>
    visit.pauses.some(
      ({ kind: own, during: [from, end] }) =>
        own === kind &&
        beganAt(attempt) < end &&
        from - roundingMs <= lostAt &&
        lostAt <= end + afterMs,
    );
  const isPaused =
    beganAt(attempt) < lostAt &&
    !attempt.computing.some(([from, end]) => from <= lostAt && lostAt <= end);
  if (lostAt >= visit.during[1] - roundingMs) return 'lost: the tab closed';
  if (isPaused)
    return lostAt === doneAt ? 'lost: paused, and finished elsewhere' : 'lost: paused, and dropped';
  if (isDuring('keyboard', 0)) return 'lost: the owner returned';
  if (isDuring('sleep', catchUpMs)) return 'lost: the machine slept';
  return lostAt === doneAt ? 'lost: duplicate' : 'lost: stopped by the scheduler';
}

/** Sweeps through the job's time. An item that no core computes explains one idle core. */
function addIdleTime(
  account: TimeAccount,
  logs: readonly VisitLog[],
  useful: ReadonlyMap<number, Attempt>,
  items: number,
  untilMs: number,
): void {
  const changes: { readonly at: number; readonly apply?: () => unknown }[] = [{ at: untilMs }];
  const count = (intervals: readonly Interval[], add: (step: number) => unknown) => {
    for (const [from, end] of intervals)
      changes.push({ at: from, apply: () => add(1) }, { at: end, apply: () => add(-1) });
  };
  /** The attempts at each unfinished item that has any: all of them, and those that compute. */
  const [begun, computing] = [new Map<number, number>(), new Map<number, number>()];
  let unfinished = items;
  for (const { endedAt } of useful.values())
    changes.push({ at: endedAt, apply: () => unfinished-- });
  const donors = logs.map(({ visit, attempts, runs }) => {
    const donor = { speed: visit.speed, free: 0, busy: 0, runs: 0 };
    count(freeIntervalsOf(visit), (step) => (donor.free += step * visit.cores));
    for (const change of runs)
      changes.push({ at: change.at, apply: () => (donor.runs = change.count) });
    for (const attempt of attempts) {
      const { item, endedAt } = attempt;
      const needed: Interval = [
        0,
        Math.min(visit.during[1], useful.get(item)?.endedAt ?? Infinity),
      ];
      const donated = donatedTo(attempt, visit);
      count(donated, (step) => (donor.busy += step));
      count(intersect(donated, [needed]), (step) => tally(computing, item, step));
      count(intersect([[beganAt(attempt), endedAt]], [needed]), (step) => tally(begun, item, step));
    }
    return donor;
  });

  const charge = (ms: number) => {
    let [startingCores, idleCores, idleMs] = [0, 0, 0];
    for (const { speed, free, busy, runs } of donors) {
      const starting = Math.max(0, Math.min(free, runs) - busy);
      const idle = Math.max(0, free - busy - starting);
      account['starting or fetching'] += speed * starting * ms;
      startingCores += starting;
      idleCores += idle;
      idleMs += speed * idle * ms;
    }
    if (idleCores === 0) return;
    const waiting = Math.min(idleCores, Math.max(0, unfinished - begun.size - startingCores));
    const paused = Math.min(idleCores - waiting, begun.size - computing.size);
    const rest =
      unfinished > 0 ? 'idle: the last items are running' : 'idle: results are being read';
    account['idle: items are waiting'] += (idleMs * waiting) / idleCores;
    account['idle: items are paused or asleep'] += (idleMs * paused) / idleCores;
    account[rest] += (idleMs * (idleCores - waiting - paused)) / idleCores;
  };
  let now = 0;
  for (const { at, apply } of changes
    .filter((one) => one.at <= untilMs)
    .toSorted((a, b) => a.at - b.at)) {
    if (at > now) charge(at - now);
    now = Math.max(now, at);
    apply?.();
  }
}

const beganAt = ({ computing }: Attempt) => computing[0]![0];

const donatedTo = ({ computing }: Attempt, visit: Visit) =>
  intersect(computing, freeIntervalsOf(visit));

const intersect = (these: readonly Interval[], those: readonly Interval[]): Interval[] =>
  these
    .flatMap((a) => those.map((b): Interval => [Math.max(a[0], b[0]), Math.min(a[1], b[1])]))
    .filter(([from, end]) => from < end);

function tally(counts: Map<number, number>, key: number, step: number): void {
  const count = (counts.get(key) ?? 0) + step;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
