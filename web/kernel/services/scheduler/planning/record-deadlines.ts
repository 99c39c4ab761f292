// Decides which of a job's records a steward still waits for (rule 7). The items of the others are
// queued again. A donor may lie about its run, so an announcement extends the wait but never ends it.
import { intersect, subtract } from '../../../lib/collections/range-list.ts';
import type { PeerId, RecordId } from '../../../lib/ids.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import type { RecordView } from '../../../protocol/contracts/queue.ts';
import type { Range } from '../../../protocol/schemas.ts';

/** How much longer an announced run may take while a copy would displace other work. */
export const runPatience = 8;

export interface DeadlineInputs {
  readonly now: number;
  readonly records: readonly RecordView[];
  readonly undecided: readonly Range[];
  readonly members: readonly Member[];
  /** How many workers all members together may run. */
  readonly workers: number;
  /** How long a part of this many items may take. */
  readonly overdueAfterMs: (items: number) => number;
}

interface Verdicts {
  readonly live: RecordView[];
  /** The owners that have exceeded a deadline without saying that they are paused. */
  readonly defaulters: PeerId[];
}

export class RecordDeadlines {
  /** Since when each record has existed, or its run has, while there were workers. */
  #ages = new Map<RecordId, { readonly since: number; readonly hasRun: boolean }>();
  /** Runs without a record are timed by their owner, who could otherwise keep renaming them. */
  #unrecordedSince = new Map<PeerId, number>();

  onResult(donor: PeerId): void {
    this.#unrecordedSince.delete(donor);
  }

  ageMs(view: RecordView, now: number): number {
    const ownerSince = isUnrecorded(view) ? this.#unrecordedSince.get(view.owner!) : undefined;
    return now - Math.min(this.#ages.get(view.record)?.since ?? now, ownerSince ?? now);
  }

  check(inputs: DeadlineInputs): Verdicts {
    this.#age(inputs);
    const { now, overdueAfterMs } = inputs;
    const records = inputs.records.filter(({ state }) => state !== 'lost');
    const runs = records.filter(({ run }) => run !== undefined);
    const running = runs.filter(({ run }) => run === 'running');
    // The parts that these have claimed ahead wait for their runs.
    const runners = new Set(runs.map(({ owner }) => owner));
    const isLate = (view: RecordView, factor: number) => {
      // An item that is long everywhere would otherwise spread to every donor.
      const copies = view.run
        ? running.filter((other) => other !== view && shareItems(other, view)).length
        : 0;
      return (
        this.ageMs(view, now) > factor * 4 ** copies * overdueAfterMs(view.range[1] - view.range[0])
      );
    };
    // A copy displaces nothing while idle workers leave the waiting parts alone.
    const isQueueStuck = records.some((view) => view.state === 'waiting' && isLate(view, 1));
    const patience = isQueueStuck ? 1 : runPatience;
    const onTime = records.filter((view) => !isLate(view, runners.has(view.owner) ? patience : 1));
    const stalled = onTime.filter((view) => view.run === 'paused' || isLate(view, 1));
    const live = without(onTime, stalled.length > 0 ? copiesFor(stalled, onTime, inputs) : []);
    const defaulters = without(records, live).flatMap(({ owner, run }) =>
      owner !== null && run !== 'paused' ? [owner] : [],
    );
    return { live, defaulters };
  }

  #age({ now, records: all, members, workers }: DeadlineInputs): void {
    const records = workers > 0 ? all : [];
    // A part that waits behind busy workers is not overdue.
    const allAreBusy = members.every(
      ({ offer }) => offer === null || offer.sandbox.claimed >= offer.sandbox.workersAllowed,
    );
    this.#ages = new Map(
      records.map(({ record, state, run }) => {
        const before = this.#ages.get(record);
        const hasRun = run !== undefined;
        const restarts =
          before === undefined || (state === 'waiting' && allAreBusy) || (hasRun && !before.hasRun);
        return [record, restarts ? { since: now, hasRun } : before];
      }),
    );
    this.#unrecordedSince = new Map(
      records
        .filter(isUnrecorded)
        .map(({ owner }) => [owner!, this.#unrecordedSince.get(owner!) ?? now]),
    );
  }
}

/** As many of the stalled records as there are workers with nothing else of the job to do. */
function copiesFor(
  stalled: readonly RecordView[],
  records: readonly RecordView[],
  { undecided, members }: DeadlineInputs,
): RecordView[] {
  if (subtract(undecided, rangesOf(records)).length > 0) return [];
  let spare = -records.filter(({ state }) => state === 'waiting').length;
  for (const { peer, status, offer } of members) {
    const owned = records.filter(({ owner }) => owner === peer);
    const workers = status === 'alive' ? (offer?.sandbox.workersAllowed ?? 0) : 0;
    // Its offer may lag behind: a free core would resume the paused run.
    if (owned.every(({ run }) => run !== 'paused')) spare += Math.max(0, workers - owned.length);
  }
  // An item may be stalled on several donors, and needs only one copy.
  let uncovered = subtract(undecided, rangesOf(without(records, stalled)));
  const copied: Range[] = [];
  for (const { range } of stalled) {
    if (copied.length >= spare || intersect(uncovered, [range]).length === 0) continue;
    copied.push(range);
    uncovered = subtract(uncovered, [range]);
  }
  return stalled.filter(({ range }) => intersect([range], copied).length > 0);
}

const isUnrecorded = ({ holders, run }: RecordView) => run !== undefined && holders.length === 0;
const rangesOf = (views: readonly RecordView[]) => views.map(({ range }) => range);
const shareItems = ({ range: a }: RecordView, { range: b }: RecordView) =>
  a[0] < b[1] && b[0] < a[1];

function without(views: readonly RecordView[], others: readonly RecordView[]): RecordView[] {
  const excluded = new Set(others);
  return views.filter((view) => !excluded.has(view));
}
