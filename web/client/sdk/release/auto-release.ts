// Releases what a program has received of its own job, unless it chose how long to keep the job.
import { RangeSet, type Span } from '../../../kernel/lib/collections/range-map.ts';
import { union } from '../../../kernel/lib/collections/range-list.ts';
import { usageClient } from '../../../kernel/clients/usage.ts';
import type { JobSummary } from '../../../kernel/protocol/contracts/ledger.ts';
import { isAudited } from '../../../kernel/protocol/jobs/job-manifest.ts';
import type { Bus } from '../../../kernel/service.ts';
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

  #publish(): Promise<void> {
    const now = this.host.wall();
    this.#renewAt = now + renewEveryMs;
    // The other kinds of checks may compute an item again after its result was delivered.
    const { manifest } = this.job();
    const isFinal = typeof manifest.redundancy === 'number' || isAudited(manifest);
    return this.#update({
      ...(isFinal && { received: union(this.received) }),
      evictableAt: this.#isLeased ? now + leaseMs : now,
    });
  }

  async #update(change: RetentionChange): Promise<void> {
    const job = this.job();
    const bus = this.host.bus();
    if (!job.manifest.autoRelease || job.manifest.submitter !== bus.self.identity) return;
    // Only its bundle says who computed a shard, and stores drop that with the results.
    const reading =
      change.received && job.sharding && usageClient.readBundles(bus, { job: job.id });
    await this.#inOrder.run(async () => {
      await reading;
      await releaseJob(bus, job, change);
    });
  }
}
