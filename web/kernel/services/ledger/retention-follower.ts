// Applies to the ledger the retention records that the blocks service has verified (rule 12).
import { forEachConcurrently } from '../../../lib/async/for-each-concurrently.ts';
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import type { IdentityId, JobId } from '../../../lib/ids.ts';
import { jobsMax, slowTransferMsMax } from '../../../protocol/limits.ts';
import { Reconciler } from '../../../platform/runtime/reconciler.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { jobTagOf, type RetentionRecord } from '../../../protocol/objects/retention-record.ts';
import { isReleased } from '../../../protocol/objects/retention.ts';
import type { ScopedBus } from '../../../platform/service.ts';
import type { JobLog } from './storage/job-log.ts';
import type { LedgerStore } from './storage/ledger-store.ts';
import { singleFlight } from '../../../lib/async/single-flight.ts';

const lookupPolicy = { retryMs: 5_000, retryMsMax: 600_000, repeatMs: 60_000, keysMax: jobsMax };
const concurrentLookupsMax = 8;
const searchMsMax = 3_000;

export class RetentionFollower {
  readonly #lookups: Reconciler<JobId>;
  readonly #fetches = new Map<JobId, Promise<void>>();
  #isLoaded = false;

  constructor(
    private readonly bus: ScopedBus,
    private readonly store: LedgerStore,
  ) {
    this.#lookups = new Reconciler(bus.scope, lookupPolicy);
  }

  async start(): Promise<void> {
    this.bus.watch(
      blocksContract,
      'releases',
      ({ releases: records }) => void this.#apply(records),
    );
    const known = await this.bus.ask(
      blocksContract.listRetentionRecords,
      {},
      { timeoutMs: slowTransferMsMax },
    );
    if (known.ok) await this.#apply(known.value.body.releases);
    this.#isLoaded = known.ok || known.fault.code === 'unknown-uri';
  }

  /** Until then, any job may have an extension that the ledger does not know. */
  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  /**
   * A member has dropped these jobs. This tab follows if their expiry or retention record allows
   * it.
   */
  async onOver(jobs: readonly JobId[]): Promise<void> {
    await this.store.dropEarly(jobs);
    await forEachConcurrently(jobs, concurrentLookupsMax, (job) => this.lookUp(job));
    await this.store.dropEarly(jobs);
  }

  /**
   * If the submitter's next job needs room, looks up retention records until the oldest victim is
   * known.
   */
  async findRoom(submitter: IdentityId): Promise<void> {
    const { scope } = this.bus;
    const rivals = this.store
      .rivalsOf(submitter)
      .toSorted((a, b) => a.manifest.createdAt - b.manifest.createdAt);
    if (rivals.length === 0) return;
    let isFound = false;
    const search = forEachConcurrently(rivals, concurrentLookupsMax, async (job) => {
      if (!isFound && job.release === undefined) await this.lookUp(job.id);
      isFound ||= this.store.makesRoom(job);
    });
    await waitAtMost(scope, searchMsMax, search);
  }

  /**
   * Asks other stores, because a tab that stores no data knows only the recent retention records.
   */
  async lookUp(job: JobId): Promise<void> {
    if (this.store.index.held(job) !== undefined) await this.fetch(job);
  }

  /** Like `lookUp`, for any job. */
  async fetch(job: JobId): Promise<void> {
    await singleFlight(this.#fetches, job, () =>
      this.#lookups.attempt(job, async () => {
        const found = await this.bus.ask(blocksContract.findRetentionRecords, { id: job });
        const records = found.ok ? found.value.body.releases : [];
        await this.#apply(records);
        return records.length > 0;
      }),
    );
  }

  /** Looks the job up regardless of earlier attempts, and subscribes to later retention records. */
  async follow(job: JobId): Promise<void> {
    const found = await this.bus.ask(blocksContract.findRetentionRecords, {
      id: job,
      follow: true,
    });
    if (found.ok) await this.#apply(found.value.body.releases);
  }

  async #apply(records: readonly RetentionRecord[]): Promise<void> {
    for (const log of await this.store.release(records))
      if (isReleased(log.release)) this.#dropUntagged(log);
  }

  #dropUntagged(log: JobLog): void {
    const untagged = [
      ...log.inputs().map((id) => ({ id, by: log.manifest.submitter })),
      ...Array.from(log.computed(), ({ event }) => ({ id: event.body.result, by: event.identity })),
    ];
    void this.bus.ask(blocksContract.evictJob, { job: jobTagOf(log.manifest), untagged });
  }
}
