// Speculative execution. A slow donor renews its leases like any other, so a job's last parts would
// wait for it. The steward queues the slowest donors' items again, one part for each faster worker
// that is idle, and the first result counts (rule 7). Pure.
import { countItems, intersect, subtract } from '../../../lib/collections/range-list.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import type { RecordView } from '../../../protocol/contracts/queue.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { idleWorkersOf } from '../idle-workers.ts';
import type { DonorSpeeds } from './donor-speeds.ts';

/** A copy starts from the beginning, so it rarely wins on a donor that is only a little faster. */
const speedupMin = 1.5;
/** About what it takes to append a copy, claim it and fetch its input. */
const savingMsMin = 1_000;
/** Copies would otherwise pile up on slow donors, if the fast one never claims any. */
const runsPerItemMax = 3;
/** By then the others know of the idle worker too, and leave the copy to it. */
export const copyAfterMs = 1_000;

export interface SpeculationInputs {
  /** Those that are neither lost nor overdue. */
  readonly records: readonly RecordView[];
  readonly ageMsOf: (record: RecordView) => number;
  readonly undecided: readonly Range[];
  readonly members: readonly Member[];
  readonly speeds: DonorSpeeds;
}

/** The items to queue again, although they have a record. */
export function findStragglers(inputs: SpeculationInputs): Range[] {
  if (hasUnclaimedWork(inputs)) return [];
  const spare = spareWorkers(inputs);
  if (spare.length === 0) return [];
  const stragglers: Range[] = [];
  for (const { record, ranges, itemMs } of leadingRuns(inputs).toReversed()) {
    const speedup = itemMs / (spare[0] ?? Infinity);
    const partMs = Math.max(countItems(ranges) * itemMs, inputs.ageMsOf(record));
    const isWorthwhile = speedup >= speedupMin && partMs * (1 - 1 / speedup) >= savingMsMin;
    if (!isWorthwhile || countRuns(ranges, inputs) >= runsPerItemMax) continue;
    stragglers.push(...ranges);
    spare.shift();
  }
  return stragglers;
}

function hasUnclaimedWork({ records, undecided }: SpeculationInputs): boolean {
  const queued = records.map(({ range }) => range);
  return records.some(({ state }) => state === 'waiting') || subtract(undecided, queued).length > 0;
}

/** The item times of the workers that are free for a copy, fastest first. */
function spareWorkers({ records, members, speeds }: SpeculationInputs): number[] {
  const idle: number[] = [];
  let claimedAhead = 0;
  for (const member of members) {
    const itemMs = speeds.itemMsOf(member.peer);
    if (itemMs === Infinity) continue;
    // Offers lag behind claims.
    const owned = records.filter(({ owner }) => owner === member.peer).length;
    const free = (member.offer?.sandbox.workersAllowed ?? 0) - owned;
    const length = Math.min(idleWorkersOf(member), free, records.length);
    idle.push(...Array.from({ length }, () => itemMs));
    claimedAhead += Math.max(0, -free);
  }
  // Parts that were claimed ahead are about to be shed to the fastest.
  return idle.toSorted((a, b) => a - b).slice(claimedAhead);
}

/** The fastest run of each undecided item, fastest first. */
function leadingRuns({ records, undecided, speeds }: SpeculationInputs) {
  const runs = records
    .map((record) => ({ record, itemMs: speeds.itemMsOf(record.owner!) }))
    .toSorted((a, b) => a.itemMs - b.itemMs);
  let rest = undecided;
  return runs.flatMap((run) => {
    const ranges = intersect(rest, [run.record.range]);
    rest = subtract(rest, ranges);
    return ranges.length > 0 ? [{ ...run, ranges }] : [];
  });
}

/** A defaulter's runs do not count, or it could use up an item's copies. */
const countRuns = (ranges: readonly Range[], { records, speeds }: SpeculationInputs): number =>
  records.filter(
    ({ range, owner }) =>
      speeds.itemMsOf(owner!) < Infinity && intersect(ranges, [range]).length > 0,
  ).length;
