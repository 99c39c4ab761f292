// Polls for what the kernel does not publish about a job: its claims, its copies, and whether its
// code loads.
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { countItems, union } from '../../../lib/collections/range-list.ts';
import { slowTransferMsMax } from '../../../protocol/limits.ts';
import { durabilityContract } from '../../../protocol/contracts/durability.ts';
import { queueContract } from '../../../protocol/contracts/queue.ts';
import { CodeLoadCheck } from './code-load-check.ts';
import { leasedRanges } from '../status/overview.ts';
import type { JobHost } from './job-host.ts';
import type { JobLifecycle } from './job-lifecycle.ts';

const unwatchedCountMs = 3_000;

export class JobPoller {
  #claimed = 0;
  #countAt = 0;
  /** Whether `claimed` has been read since the queue was last polled. */
  #wasRead = false;
  #closable = false;
  #isSubmittedHere = false;
  #isCheckingClosable = false;
  /** Whether the members have changed since the last replication check. */
  #closableIsStale = true;
  readonly #loadCheck = new CodeLoadCheck();

  constructor(
    private readonly host: JobHost,
    private readonly job: JobLifecycle,
    private readonly hasSubscribers: () => boolean,
  ) {}

  get claimed(): number {
    this.#wasRead = true;
    return this.#claimed;
  }

  get closable(): boolean {
    // The members who computed a job have its ledger. Other groups had only its shards.
    return this.#closable || (this.#isDoneByOthers && this.job.summary?.sharding === undefined);
  }

  get #isDoneByOthers(): boolean {
    return !this.host.runsCode && this.job.state === 'done';
  }

  /**
   * Counts the items in claimed parts and open leases, less often while the progress is not being
   * read. Called periodically.
   */
  async refreshClaimed(): Promise<void> {
    const { summary } = this.job;
    if (
      summary === undefined ||
      !(this.#wasRead || this.hasSubscribers() || this.host.now() >= this.#countAt) ||
      hasEnded(this.job)
    )
      return;
    this.#countAt = this.host.now() + unwatchedCountMs;
    this.#wasRead = false;
    const outcome = await this.host.bus().ask(queueContract.listRecords, { job: summary.id });
    if (!outcome.ok) return;
    const parts = outcome.value.body.records
      .filter(({ state }) => state === 'claimed')
      .map(({ range }) => range);
    const claimed = countItems(
      union([...parts, ...(await leasedRanges(this.host.bus(), summary))]),
    );
    if (claimed === this.#claimed) return;
    this.#claimed = claimed;
    this.job.notify();
  }

  async confirmUnloadable(): Promise<void> {
    if (this.job.summary !== undefined)
      await this.#loadCheck.confirm(this.host.bus(), this.job.summary, this.host.runsCode);
  }

  /** The job's holders may have left, so `closable` is checked again. */
  membersChanged(): void {
    this.#closableIsStale = true;
    void this.checkClosable();
  }

  /**
   * The tab may be closed as long as other stores have the job's ledger, code and input. Returns
   * whether missing copies are worth waiting for.
   */
  async checkClosable(isSubmitting = false): Promise<boolean> {
    const summary = this.job.summary;
    this.#isSubmittedHere ||= isSubmitting;
    const isAtRisk =
      !hasEnded(this.job) || (this.#isSubmittedHere && this.#isDoneByOthers && !this.closable);
    if (
      this.#isCheckingClosable ||
      (this.#closable && !this.#closableIsStale) ||
      summary === undefined ||
      (!isSubmitting && (this.job.phase !== 'submitted' || !isAtRisk))
    )
      return true;
    const bus = this.host.bus();
    const { id, manifest } = summary;
    const options = { timeoutMs: slowTransferMsMax };
    this.#isCheckingClosable = true;
    this.#closableIsStale = false;
    const status = await (manifest.submitter === bus.self.identity
      ? bus.ask(durabilityContract.ensureCopies, { kind: 'job', id }, options)
      : bus.ask(durabilityContract.getJobStatus, { job: id }, options));
    this.#isCheckingClosable = false;
    const wasClosable = this.#closable;
    this.#closable = status.ok && status.value.body.level !== 'local';
    if (this.#closable !== wasClosable) this.job.notify();
    return !status.ok || status.value.body.isPending === true;
  }
}
