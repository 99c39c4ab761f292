// Follows one job's parts from survey to survey, which gives their ages.
import { overlap } from '../../../../lib/collections/range-list.ts';
import type { PeerId, RecordId } from '../../../../lib/ids.ts';
import type { RecordView } from '../../../../protocol/contracts/queue.ts';
import { wasSplit, type UndecidedRange } from '../spans.ts';
import { Stopwatch } from '../stopwatch.ts';
import { deadlineMsOf, judgeParts } from './deadlines.ts';
import type { GroupLoad, JobLoad } from './group-load.ts';
import { ItemTimes, meanItemMs, type PartTiming } from './item-times.ts';

/** What this tab's ledger and queue know of a job. */
export interface Survey {
  readonly undecided: readonly UndecidedRange[];
  readonly records: readonly RecordView[];
  readonly partItemsMin: number;
  /** The job's time limit for an item. */
  readonly itemMsMax: number;
}

/** One owner's hold on a record. */
interface Tenure {
  readonly owner: PeerId;
  stalledSince: number;
  copies: number;
}

export class JobTracker {
  readonly #times = new ItemTimes();
  load: JobLoad = { undecided: [], parts: [], partItemsMin: 1, waitingMs: 0, times: this.#times };
  /** Since when each record has existed, or its run has, while there were workers. */
  #starts = new Map<RecordId, { readonly at: number; readonly hasRun: boolean }>();
  /** Runs without a record are timed by their owner, who could otherwise keep renaming them. */
  #unrecordedSince = new Map<PeerId, number>();
  #tenures = new Map<RecordId, Tenure>();
  readonly #waiting = new Stopwatch();

  onResult(donor: PeerId, timing: PartTiming, now: number): void {
    this.#times.onResult(donor, timing);
    this.#unrecordedSince.delete(donor);
    if (!this.#times.isUsual(meanItemMs([timing]))) return;
    for (const tenure of this.#tenures.values())
      if (tenure.owner === donor) tenure.stalledSince = now;
  }

  onSurvey(survey: Survey, group: GroupLoad, now: number): void {
    const { undecided, partItemsMin, itemMsMax } = survey;
    const records = survey.records.filter(({ range }) => !wasSplit(range, undecided));
    const aging = group.workers > 0 ? records : [];
    this.#updateTenures(aging, undecided, now);
    this.#updateStarts(aging, group, now);
    const parts = judgeParts(
      records.map((view) => {
        const tenure = this.#tenures.get(view.record);
        return {
          ...view,
          ageMs: now - this.#startOf(view, now),
          stalledMs: now - (tenure?.stalledSince ?? now),
          copies: tenure?.copies ?? 0,
        };
      }),
      (items) => deadlineMsOf(items, itemMsMax, this.#times.recent, partItemsMin),
    );
    for (const { owner, run, status } of parts)
      if (owner !== null && run !== 'paused' && status !== 'on-time') this.#times.onLate(owner);
    const isWaiting = parts.some(({ state }) => state === 'waiting');
    this.#waiting.update(isWaiting, now);
    const waitingMs = this.#waiting.elapsedMs(now);
    this.load = { undecided, parts, partItemsMin, waitingMs, times: this.#times };
  }

  #startOf(view: RecordView, now: number): number {
    const ownerSince = isUnrecorded(view) ? this.#unrecordedSince.get(view.owner!) : undefined;
    return Math.min(this.#starts.get(view.record)?.at ?? now, ownerSince ?? now);
  }

  #updateTenures(
    records: readonly RecordView[],
    undecided: JobLoad['undecided'],
    now: number,
  ): void {
    const added = records.filter(({ record }) => !this.#starts.has(record));
    this.#tenures = new Map(
      records.flatMap(({ record, owner, range, run }): [RecordId, Tenure][] => {
        if (owner === null) return [];
        const tenure = this.#tenures.get(record);
        if (tenure?.owner !== owner) return [[record, { owner, stalledSince: now, copies: 0 }]];
        // The announcement of a run ends the copies that have not started.
        if (run !== undefined && this.#starts.get(record)?.hasRun === false) tenure.copies = 0;
        // The later items of a part may be given to others, which does not help with its first.
        const open = undecided.find((one) => overlap(one.range, range))?.range ?? range;
        const first = Math.max(open[0], range[0]);
        tenure.copies += added.filter((other) => overlap(other.range, [first, first + 1])).length;
        return [[record, tenure]];
      }),
    );
  }

  #updateStarts(records: readonly RecordView[], { members }: GroupLoad, now: number): void {
    // A part that waits behind busy workers does not age.
    const allAreBusy = members.every(({ idle }) => idle === 0);
    this.#starts = new Map(
      records.map(({ record, state, run }) => {
        const before = this.#starts.get(record);
        const hasRun = run !== undefined;
        const restarts =
          before === undefined || (state === 'waiting' && allAreBusy) || (hasRun && !before.hasRun);
        return [record, restarts ? { at: now, hasRun } : before];
      }),
    );
    this.#unrecordedSince = new Map(
      records
        .filter(isUnrecorded)
        .map(({ owner }) => [owner!, this.#unrecordedSince.get(owner!) ?? now]),
    );
  }
}

const isUnrecorded = ({ holders, run }: RecordView) => run !== undefined && holders.length === 0;
