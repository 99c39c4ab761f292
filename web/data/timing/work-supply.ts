// Works out when a job had nothing for a free core to start, and why. Pure.
import { subtract, union, type RangeList } from '../../lib/collections/range-list.ts';
import type { Milestone } from '../../protocol/contracts/ledger.ts';
import type { JobHistory, Report, TimedPart } from './donor-reports.ts';

/** New input takes a moment to reach a donor. In a pool, each call waits for that again. */
const handoverMsMax = 250;

export interface WorkSupply {
  /** The submitter had paused the job, or had not yet asked for a retry. No donor waited for it. */
  readonly dormant: RangeList;
  /** More items were still to come. */
  readonly input: RangeList;
  /** When the last item started, and when it had its first result. Infinity until then. */
  readonly exhaustedAt: number;
  readonly attemptedAt: number;
}

/** Items that became available together. */
interface Batch {
  readonly kind: 'submitted' | 'appended' | 'retried';
  readonly at: number;
  firstStart: number;
  lastStart: number;
}

export function workSupplyOf(history: JobHistory, reports: readonly Report[]): WorkSupply {
  const work = reports.filter(({ use, part }) => use === 'computing' && part !== undefined);
  const batches = batchesOf(history, work);
  const [dormant, input]: [RangeList, RangeList] = [pausesOf(history.milestones), []];
  let exhaustedAt = history.bounds.start;
  for (const [i, { kind, at, firstStart, lastStart }] of batches.entries()) {
    const arrivedAt = Math.min(firstStart, at + handoverMsMax);
    if (kind !== 'submitted' && arrivedAt > exhaustedAt)
      (kind === 'appended' ? input : dormant).push([exhaustedAt, arrivedAt]);
    // Items without a known result may still be waiting, at most until later ones start.
    const isKnown = lastStart > -Infinity && (history.isDecided || i + 1 < batches.length);
    const next = isKnown ? undefined : batches.find((one, n) => n > i && one.lastStart > -Infinity);
    exhaustedAt = Math.max(exhaustedAt, isKnown ? lastStart : (next?.firstStart ?? Infinity));
  }
  const retries = reports.some(({ use }) => use === 'retries');
  return {
    dormant: union(dormant),
    input: subtract(union(input), dormant),
    exhaustedAt,
    attemptedAt: retries
      ? work.reduce((max, { end }) => Math.max(max, end), exhaustedAt)
      : Infinity,
  };
}

/** In the order of their arrival. */
function batchesOf({ bounds, milestones }: JobHistory, work: readonly Report[]): Batch[] {
  const batch = (kind: Batch['kind'], at: number): Batch => ({
    kind,
    at,
    firstStart: Infinity,
    lastStart: -Infinity,
  });
  const submitted = batch('submitted', bounds.start);
  const appended = milestones
    .flatMap((one) =>
      one.kind === 'appended' ? [{ ...batch(one.kind, one.at), first: one.first }] : [],
    )
    .toSorted((a, b) => a.first - b.first);
  const retried = new Map(
    milestones.flatMap((one) =>
      one.kind === 'retried' ? [[one.round, batch(one.kind, one.at)]] : [],
    ),
  );
  const starts = new Map<TimedPart, number>();
  for (const { part, start } of work) if (!starts.has(part!)) starts.set(part!, start);
  let next = 0;
  for (const [{ round, range }, start] of [...starts].toSorted(
    ([a], [b]) => a.range[0] - b.range[0],
  )) {
    while ((appended[next]?.first ?? Infinity) <= range[0]) next++;
    const own = retried.get(round) ?? appended[next - 1] ?? submitted;
    own.firstStart = Math.min(own.firstStart, start);
    own.lastStart = Math.max(own.lastStart, start);
  }
  // An open job may begin without items.
  const first = appended[0]?.first === 0 ? [] : [submitted];
  return [...first, ...appended, ...retried.values()].toSorted((a, b) => a.at - b.at);
}

function pausesOf(milestones: readonly Milestone[]): RangeList {
  const changes = milestones
    .filter(({ kind }) => kind === 'paused' || kind === 'resumed')
    .toSorted((a, b) => a.at - b.at);
  return changes.flatMap(({ kind, at }, i): RangeList =>
    kind === 'paused' ? [[at, changes[i + 1]?.at ?? Infinity]] : [],
  );
}
