// Records a caller's withdrawals in the ledger (rule 6). A withdrawn item is recorded immediately,
// and only once. A change of the counts alone is recorded less and less often, so that a day of
// calls adds under 1 000 events.
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import { subtract, union, type RangeList } from '../../../lib/collections/range-list.ts';
import { jobId, type JobId } from '../../../lib/ids.ts';
import { withdrawnRangesMax } from '../../../protocol/jobs/ledger-event.ts';
import type { Withdrawal } from '../../api/job-methods.ts';
import { valueOf } from '../errors.ts';
import type { JobHost } from './job-host.ts';
import type { JobLifecycle } from './job-lifecycle.ts';

const promptWritesMax = 100;
/** After `promptWritesMax` writes, the counts may lag by this share of the time since the first. */
const lagShare = 0.01;
/**
 * A caller waits only this long for a write, because the ledger may be waiting for members that
 * have gone.
 */
const writeWaitMs = 500;

/** What the caller says of the results that no donor of this job has computed. */
interface Report {
  readonly computedLocally: number;
  readonly reused?: number;
  readonly resumedFrom?: JobId;
}

export class Withdrawals {
  /** Whether this handle's program withdraws items. */
  isUsed = false;
  #unwritten: RangeList = [];
  #report: Report = { computedLocally: 0 };
  #writtenReport = this.#report;
  #writes = 0;
  #firstWriteAt: number | undefined;
  #countDueAt = -Infinity;
  #writing: Promise<void> | undefined;

  constructor(
    private readonly host: JobHost,
    private readonly job: JobLifecycle,
  ) {}

  add({ ranges, computedLocally = 0, reused = 0, resumedFrom }: Withdrawal): Promise<void> {
    this.isUsed = true;
    this.#unwritten = union([...this.#unwritten, ...ranges]);
    const before = this.#report;
    if (computedLocally > before.computedLocally)
      this.#report = { ...this.#report, computedLocally };
    if (reused > (before.reused ?? 0)) this.#report = { ...this.#report, reused };
    if (resumedFrom && !before.resumedFrom)
      this.#report = { ...this.#report, resumedFrom: jobId(resumedFrom) };
    return this.writeDue();
  }

  /** Returns the withdrawn items, including those of other handles and those not yet written. */
  async ranges(): Promise<RangeList> {
    if (!this.job.summary!.manifest.open) return [];
    return union([...this.#unwritten, ...(await this.#written())]);
  }

  flush(): Promise<void> {
    this.#countDueAt = -Infinity;
    return this.writeDue();
  }

  /**
   * Writes the withdrawals that are due. It is also called periodically, to retry after a failure.
   */
  async writeDue(): Promise<void> {
    if (!this.#isDue) return;
    this.#writing ??= this.#write().finally(() => (this.#writing = undefined));
    await waitAtMost(this.host, writeWaitMs, this.#writing);
  }

  get #isDue(): boolean {
    return (
      this.#unwritten.length > 0 ||
      (this.#report !== this.#writtenReport && this.host.now() >= this.#countDueAt)
    );
  }

  async #write(): Promise<void> {
    while (this.#isDue) {
      const written = await this.#written();
      this.#unwritten = subtract(this.#unwritten, written);
      if (!this.#isDue) return;
      const ranges = this.#unwritten.slice(0, withdrawnRangesMax);
      const report = this.#report;
      const body = { kind: 'withdrawn' as const, ranges, ...report };
      const request = { job: this.job.summary!.id, body, acknowledged: false as const };
      valueOf(
        await this.host.bus().ask(ledgerContract.createEvent, request),
        'The withdrawal could not be recorded',
      );
      this.#unwritten = subtract(this.#unwritten, ranges);
      this.#writtenReport = report;
      const now = this.host.now();
      this.#firstWriteAt ??= now;
      if (++this.#writes >= promptWritesMax)
        this.#countDueAt = now + lagShare * (now - this.#firstWriteAt);
    }
  }

  async #written(): Promise<RangeList> {
    const reply = await this.host
      .bus()
      .ask(ledgerContract.listWithdrawn, { job: this.job.summary!.id });
    return valueOf(reply, 'The ledger did not respond').body.ranges;
  }
}
