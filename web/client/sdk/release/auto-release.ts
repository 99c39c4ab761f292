// Releases what a program has received of its own job, unless it chose how long to keep the job.
import { RangeSet, type Span } from '../../../lib/collections/range-map.ts';
import { countItems, union } from '../../../lib/collections/range-list.ts';
import { usageContract } from '../../../protocol/contracts/usage.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { isAudited } from '../../../protocol/jobs/job-manifest.ts';
import type { Bus } from '../../../platform/service.ts';
import { callSemaphore } from '../lib/call-semaphore.ts';
import { releaseJob, retainJob, type RetentionChange } from './retention-records.ts';

/** A caller may die with its kernel, so a full ledger may drop its idle job once this lease ends. */
const leaseMs = 30 * 60_000;
const renewEveryMs = 5 * 60_000;

export class AutoRelease {
  readonly #received = new RangeSet();
  /** A retry must not be overtaken by the acknowledgement before it. */
  readonly #inOrder = callSemaphore(1);
  #renewAt: number | undefined;
  #isClosed = false;
  #isSigning = false;

  constructor(
    private readonly host: { bus(): Bus; wall(): number },
    /** Its `items` include this tab's latest append. */
    private readonly job: () => JobSummary,
  ) {}

  /** Whether a caller releases the items one by one, as a pool does. */
  get hasCaller(): boolean {
    return this.#renewAt !== undefined;
  }

  /** Whether that caller still awaits results. */
  get #isLeased(): boolean {
    if (!this.hasCaller) return false;
    const { open, items } = this.job();
    return (open && !this.#isClosed) || !this.#received.covers(0, items);
  }

  get received(): Span[] {
    return [...this.#received.spans()];
  }

  async acknowledge(): Promise<void> {
    if (this.job().state === 'done' && !this.hasCaller)
      await this.#update({ evictableAt: this.host.wall() });
  }

  async release(ranges: readonly Span[]): Promise<void> {
    for (const range of ranges) this.#received.add(...range);
    // Without ranges, the caller does not wait: the next `renewLease` takes the lease.
    this.#renewAt ??= 0;
    if (ranges.length > 0) await this.#publish();
  }

  async markClosed(): Promise<void> {
    this.#isClosed = true;
    if (this.hasCaller && !this.#isLeased) await this.#publish();
  }

  /** Call periodically while the job's results are being read. */
  renewLease(): void {
    if (this.host.wall() >= (this.#renewAt ?? Infinity)) this.#publish().catch(() => undefined);
  }

  retain(): Promise<void> {
    return this.#inOrder.run(() => retainJob(this.host.bus(), this.job()));
  }

  async #publish(): Promise<void> {
    const now = this.host.wall();
    this.#renewAt = now + renewEveryMs;
    const evictableAt = this.#isLeased ? now + leaseMs : now;
    // The other kinds of checks may compute an item again after its result was delivered.
    const { manifest, sharding } = this.job();
    const isFinal = typeof manifest.redundancy === 'number' || isAudited(manifest);
    if (!isFinal) return this.#update({ evictableAt });
    if (!sharding || !this.#isLeased)
      return this.#update(
        { received: union(this.received), evictableAt },
        sharding && this.#signBundles(false),
      );
    // The next release or renewal makes up for a failure.
    this.#releaseInBatches().catch(() => undefined);
    return this.#update({ evictableAt });
  }

  /** A signature takes too long for the caller to wait for it. */
  async #releaseInBatches(): Promise<void> {
    if (this.#isSigning) return;
    this.#isSigning = true;
    try {
      let received: Span[] = [];
      while (countItems(received) < countItems(this.received)) {
        ({ received } = this);
        await this.#signBundles(true);
        await this.#update({ received: union(received) });
      }
    } finally {
      this.#isSigning = false;
    }
  }

  /** Only its bundle says who computed a shard, and stores drop that with the results. */
  async #signBundles(mayWait: boolean): Promise<void> {
    if (this.#applies)
      await this.host.bus().ask(usageContract.signBundles, { job: this.job().id, mayWait });
  }

  get #applies(): boolean {
    const { autoRelease, submitter } = this.job().manifest;
    return autoRelease === true && submitter === this.host.bus().self.identity;
  }

  async #update(change: RetentionChange, after?: Promise<void>): Promise<void> {
    const job = this.job();
    if (!this.#applies) return;
    await this.#inOrder.run(async () => {
      await after;
      await releaseJob(this.host.bus(), job, change);
    });
  }
}
