// Reads a job's undecided items, records and item times from this tab's ledger and queue.
import { hull } from '../../../../lib/collections/range-list.ts';
import type { JobId, PeerId } from '../../../../lib/ids.ts';
import { success, type Outcome } from '../../../../lib/outcome.ts';
import { queueContract } from '../../../../protocol/contracts/queue.ts';
import { ledgerContract, type JobSummary } from '../../../../protocol/contracts/ledger.ts';
import type { InputBatch } from '../../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import type { Bus } from '../../../../platform/service.ts';
import type { PartTiming } from '../load/item-times.ts';
import type { LoadTracker } from '../load/load-tracker.ts';
import { rangesOf } from '../spans.ts';

const undecidedMax = 10_000;
const measuredRangesMax = 4;
const spansPerEventMax = 8;
/** How far a tab that has missed a job's results so far looks back for times. */
const lookBack = { items: 4_096, spans: 256 };

export class JobSurveyor {
  constructor(
    private readonly bus: Bus,
    private readonly tracker: LoadTracker,
  ) {}

  /** Updates the job's load. Returns the batches of input that hold its undecided items. */
  async survey({ id: job, manifest, committed }: JobSummary): Promise<Outcome<InputBatch[]>> {
    const lookup = { job, from: 0, max: undecidedMax, scope: 'queueable' as const };
    const ledger = await this.bus.ask(ledgerContract.listUndecided, lookup);
    if (!ledger.ok) return ledger;
    const queue = await this.bus.ask(queueContract.listRecords, { job });
    if (!queue.ok) return queue;
    const { undecided, partItemsMin = 1 } = ledger.value.body;
    const isMeasured = this.tracker.read().job(job).times.recent.length > 0;
    if (!isMeasured && committed > 0 && undecided.length > 0) {
      const from = Math.max(0, undecided[0]!.range[0] - lookBack.items);
      for (const { donor, ...timing } of await this.#timings(job, from, lookBack.spans))
        this.tracker.onResult(job, donor, timing);
    }
    const { records } = queue.value.body;
    this.tracker.onSurvey(job, { undecided, records, partItemsMin, itemMsMax: manifest.itemMs });
    if (manifest.open !== true || undecided.length === 0)
      return success([{ batch: null, first: 0, input: manifest.input }]);
    const [from, end] = hull(rangesOf(undecided));
    const reply = await this.bus.ask(ledgerContract.listBatches, { job, from, end });
    return reply.ok ? success(reply.value.body.batches) : reply;
  }

  /** Measures the parts that have just decided these items. */
  async onDecided(job: JobId, ranges: readonly Range[]): Promise<void> {
    for (const [first, end] of ranges.slice(-measuredRangesMax)) {
      const [part] = await this.#timings(job, first, spansPerEventMax, end);
      if (part !== undefined) this.tracker.onResult(job, part.donor, part);
    }
  }

  /** The decided parts that have items in [from, end). All spans of one event count as one part. */
  async #timings(job: JobId, from: number, max: number, end = Infinity) {
    const reply = await this.bus.ask(ledgerContract.listDecided, { job, from, max, view: 'local' });
    const byEvent = new Map<string, PartTiming & { readonly donor: PeerId }>();
    for (const { event, range, tookMs, actor } of reply.ok ? reply.value.body.spans : []) {
      if (range[0] >= end && !byEvent.has(event)) continue;
      const items = (byEvent.get(event)?.items ?? 0) + range[1] - range[0];
      byEvent.set(event, { items, tookMs, donor: actor });
    }
    return [...byEvent.values()];
  }
}
