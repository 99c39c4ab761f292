// Holds one handle for each job that this page uses, and keeps the handles in sync with the ledger.
import type { JobId, ObjectId } from '../../../lib/ids.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import { jobTagOf } from '../../../protocol/objects/retention-record.ts';
import type { Bus } from '../../../platform/service.ts';
import type { KernelHost } from '../host/kernel-host.ts';
import type { KernelMonitor } from '../host/kernel-monitor.ts';
import type { PutSource } from '../storage/put-get-objects.ts';
import { StagedUploads } from '../storage/staged-uploads.ts';
import { isResultsInput } from '../../api/data.ts';
import { copyResults } from './copy-results.ts';
import { uploadInputs } from '../inputs/upload-inputs.ts';
import { JobHandle } from './job-handle.ts';
import { RerunHandle } from './rerun-handle.ts';
import { StallMonitor } from '../status/stall-monitor.ts';
import type { JobHost } from './job-host.ts';
import type { JobFeed } from './job-feed.ts';
import type { Job } from '../../api/types.ts';
import { holdFile } from '../release/file-holds.ts';
import { isRenewalDue } from '../../../protocol/jobs/job-life.ts';
import { ResultBlobCache } from '../results/result-blob-cache.ts';

const pollEveryMs = 500;

export class JobRegistry implements JobFeed {
  /**
   * Handles of jobs that are being submitted, by manifest nonce, because the ledger may publish a
   * job before this page knows its id.
   */
  readonly submitting = new Map<string, JobHandle>();
  readonly #stalls: StallMonitor;
  readonly #jobHost: JobHost;
  readonly #handles = new Map<JobId, JobHandle>();
  readonly #waiters = new Set<() => void>();
  readonly #subscribers = new Set<(job: Job) => void>();
  #summaries = new Map<JobId, JobSummary>();
  /** Own jobs that the ledger has archived, and so no longer publishes. */
  readonly #archived = new Map<JobId, JobSummary>();
  #isLoaded = false;

  constructor(
    private readonly host: KernelHost,
    kernel: KernelMonitor,
    /** Looks in all groups. @throws LullError 'not-found' */
    readonly find: (id: string) => Promise<JobHandle>,
  ) {
    const bus = () => host.bus();
    this.#stalls = new StallMonitor(bus, () => this.#updateHandles(), host.warn);
    void host.outdated?.then((cause) => this.#stalls.markOutdated(cause));
    this.#jobHost = {
      bus,
      now: () => host.clock.now(),
      wall: () => host.clock.wall(),
      earliestWall: () => host.clock.earliestWall?.() ?? host.clock.wall(),
      resultBlobs: new ResultBlobCache(),
      runsCode: host.runsCode !== false,
      after: (ms, run) => host.clock.after(ms, run),
      find,
      nextChange: (ms, sooner) => this.nextChange(ms, sooner),
      upload: (
        inputs,
        { expires, softExpiry, memoryMiB, transient, submitter, nonce },
        track,
        items,
      ) =>
        kernel.retryOnRestart(() => {
          const uploads = new StagedUploads(host, track);
          // The job of a waiting caller needs this tab anyway, so the copies of its input can follow.
          const early = transient === true && items !== undefined;
          const put: PutSource = (source, settings) =>
            uploads.put(source, {
              ...settings,
              softExpiry,
              transient,
              early,
              job: jobTagOf({ submitter, nonce }, items),
            });
          const hold = (file: ObjectId) => holdFile(bus(), file, nonce, expires);
          const context = { bus: bus(), put, hold, codec: host.codec, expires, memoryMiB };
          return uploads.abandonOnError(async () => {
            const upload = { ...context, signal: undefined };
            const uploaded = await (isResultsInput(inputs)
              ? copyResults(upload, inputs, find)
              : uploadInputs(upload, inputs));
            const copies = (await uploads.finish()) ?? (early ? null : uploaded.copies);
            return { ...uploaded, copies };
          });
        }),
      changed: (job) => this.#subscribers.forEach((listener) => listener(job)),
      identityOf: (peer) => kernel.members.find((member) => member.peer === peer)?.identity ?? '',
    };
  }

  /** Whether the ledger has published its jobs at least once. */
  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  subscribe(listener: (job: Job) => void): () => void {
    this.#subscribers.add(listener);
    return () => this.#subscribers.delete(listener);
  }

  isListed(job: Job): boolean {
    const id = job.id as JobId;
    return (
      job.submitter === this.host.bus().self.identity &&
      this.#handles.get(id)?.isRemoved === false &&
      (this.summaryOf(id) !== undefined || !hasEnded(job))
    );
  }

  /** Call with each new kernel. */
  watch(bus: Bus): void {
    bus.watch(ledgerContract, 'jobs', ({ jobs }) => {
      this.#isLoaded = true;
      this.replaceSummaries(jobs);
      for (const wake of this.#waiters) wake();
    });
    bus.watch(ledgerContract, 'removed', ({ job }) => {
      this.#summaries.delete(job);
      this.#archived.delete(job);
      void this.#forgetIfRemoved(job);
    });
    bus.watch(ledgerContract, 'decided', ({ job, ranges }) =>
      this.#handles.get(job)?.decided(ranges),
    );
  }

  /** Refreshes what the kernel does not publish, immediately and then for the life of the page. */
  poll(): void {
    const { host } = this;
    // A handle renews its job, and no page may have asked for this one.
    for (const own of this.ownLoaded())
      if (isRenewalDue(own, host.clock.wall())) this.handleOf(own);
    const watched = [...this.#summaries.values()].filter(({ id }) => this.#handles.has(id));
    for (const { id } of watched) {
      const handle = this.#handles.get(id)!;
      void handle.poller.refreshClaimed();
      void handle.poller.checkClosable();
      void handle.poller.confirmUnloadable();
      handle.withdrawals.writeDue().catch(() => undefined);
      handle.renew();
    }
    // After a move to another group or a kernel restart, the ledger must follow these jobs again.
    for (const { id, partial } of watched)
      if (partial) void host.bus().ask(ledgerContract.findJob, { job: id });
    void this.#stalls.refresh(watched, host.clock.now());
    host.clock.after(pollEveryMs, () => this.poll());
  }

  membersChanged(): void {
    for (const handle of this.#handles.values()) handle.poller.membersChanged();
  }

  /** Resolves on the next change to the ledger's jobs, when `sooner` resolves, or after `ms`. */
  nextChange(ms: number, sooner?: Promise<void>): Promise<void> {
    return new Promise((resolve) => {
      const wake = () => {
        cancel();
        this.#waiters.delete(wake);
        resolve();
      };
      const cancel = this.host.clock.after(ms, wake);
      this.#waiters.add(wake);
      void sooner?.then(wake);
    });
  }

  summaryOf(id: JobId): JobSummary | undefined {
    return this.#summaries.get(id) ?? this.#archived.get(id);
  }

  /** The newest first. */
  ownSummaries(): JobSummary[] {
    const archived = [...this.#archived.values()].filter(({ id }) => !this.#summaries.has(id));
    return [...this.ownLoaded(), ...archived].toSorted(
      (a, b) => b.manifest.createdAt - a.manifest.createdAt,
    );
  }

  /** Own jobs that are not archived, which includes all unfinished ones. */
  ownLoaded(): JobSummary[] {
    return [...this.#summaries.values()].filter(
      ({ manifest }) => manifest.submitter === this.host.bus().self.identity,
    );
  }

  addSummary(summary: JobSummary): void {
    this.#summaries.set(summary.id, summary);
    this.#updateHandles();
  }

  replaceSummaries(summaries: readonly JobSummary[]): void {
    const before = this.#summaries;
    this.#summaries = new Map(summaries.map((summary) => [summary.id, summary]));
    for (const [id, job] of before) {
      if (this.#summaries.has(id) || !hasEnded(job)) continue;
      if (job.manifest.submitter === this.host.bus().self.identity) this.#archived.set(id, job);
      this.#handles.get(id)?.compact();
    }
    this.#updateHandles();
  }

  async #forgetIfRemoved(id: JobId): Promise<void> {
    const handle = this.#handles.get(id);
    if (handle === undefined) return;
    this.#jobHost.changed(handle);
    await handle.lifecycle.checkRemoved();
    handle.compact();
    if (handle.isRemoved) this.#handles.delete(id);
  }

  /** Creates the handle of a job that has no id yet. */
  createHandle(name: string, isRerun: boolean): JobHandle {
    return this.#newHandle(isRerun, this.#jobHost, '', name, this.host.clock.wall());
  }

  #newHandle(isRerun: boolean, ...args: ConstructorParameters<typeof JobHandle>): JobHandle {
    return isRerun ? new RerunHandle(this.find, ...args) : new JobHandle(...args);
  }

  /** Registers a handle from `createHandle` once its job has an id. */
  register(id: JobId, handle: JobHandle): void {
    this.#handles.set(id, handle);
    handle.assignId(id);
  }

  /** Returns the job's handle, and creates it on first use. */
  handleOf(summary: JobSummary): JobHandle {
    const { submitter, nonce, name, createdAt, rerun } = summary.manifest;
    const existing =
      this.#handles.get(summary.id) ??
      (submitter === this.host.bus().self.identity ? this.submitting.get(nonce) : undefined);
    if (existing !== undefined) return existing;
    const handle = this.#newHandle(rerun !== undefined, this.#jobHost, summary.id, name, createdAt);
    this.#handles.set(summary.id, handle);
    this.updateHandle(summary);
    // The job is in this tab's ledger, so it has already been submitted, here or elsewhere.
    handle.lifecycle.markSubmitted();
    return handle;
  }

  get(id: JobId): JobHandle | undefined {
    // The ledger may not have published a job that was just submitted.
    const summary = this.summaryOf(id);
    return summary === undefined || summary.partial
      ? this.#handles.get(id)
      : this.handleOf(summary);
  }

  /**
   * Passes the summary to the job's handle, if it has one, with the causes that only this page can
   * supply.
   */
  updateHandle(summary: JobSummary): void {
    this.#handles.get(summary.id)?.update(this.#stalls.explain(summary));
  }

  #updateHandles(): void {
    // Subscribers also learn of the jobs that this identity has submitted elsewhere.
    if (this.#subscribers.size > 0) for (const own of this.ownLoaded()) this.handleOf(own);
    for (const summary of this.#summaries.values()) this.updateHandle(summary);
  }
}
