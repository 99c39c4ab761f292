// The local implementation of `Job`: state and progress from the ledger, result streams, and the
// submitter's controls.
import { jobOptions } from '../../api/job-spec.ts';
import type { IdentityId, JobId, ObjectId } from '../../kernel/lib/ids.ts';
import { hasEnded, wasStopped } from '../../kernel/lib/jobs/terminal-states.ts';
import { groupNameOf } from '../../kernel/lib/identity/generated-names.ts';
import { countItems, union } from '../../kernel/lib/collections/range-list.ts';
import { RangeSet } from '../../kernel/lib/collections/range-map.ts';
import type { TableCell } from '../../values/table-cell.ts';
import { cellsOf } from '../../values/table-row-codec.ts';
import { decodeItemForPython } from '../../values/python/decode-item.ts';
import { decodeForPython, decodeValue } from '../../values/decode-value.ts';
import { jobsPublishEveryMs, slowTransferMsMax } from '../../kernel/limits.ts';
import { durabilityContract } from '../../kernel/protocol/contracts/durability.ts';
import {
  ledgerContract,
  type DecidedSpan,
  type JobSummary,
} from '../../kernel/protocol/contracts/ledger.ts';
import { queueContract } from '../../kernel/protocol/contracts/queue.ts';
import { failedRangesMax, type EventBody } from '../../kernel/protocol/jobs/ledger-event.ts';
import { reduceSemanticsOf } from '../../kernel/protocol/jobs/clock-and-seed-semantics.ts';
import type { Range } from '../../kernel/protocol/schemas.ts';
import type { Bus } from '../../kernel/service.ts';
import { AppendQueue, listOf } from './append-queue.ts';
import { deferred } from '../lib/deferred.ts';
import type { LayerSpec } from '../../api/layer-spec.ts';
import { badInput, LullError, valueOf } from '../errors.ts';
import { allValues, throwIfFailedEmpty, throwIfStopped } from '../results/collect.ts';
import type { UploadedInput } from '../inputs/upload-inputs.ts';
import {
  readItemInput,
  type ValueDecoder,
  type InputPageCache,
} from '../inputs/read-item-input.ts';
import { Listeners } from '../lib/listeners.ts';
import { CodeLoadCheck } from './code-load-check.ts';
import { recomputeInvalid } from '../results/invalid-results.ts';
import { LostResults } from '../results/lost-result-detector.ts';
import { fetchObjectBytes } from '../storage/put-get-objects.ts';
import { moveItem } from './move-item.ts';
import { leasedRanges, overviewOf } from '../status/overview.ts';
import { runReduceStep } from '../results/reduce-step.ts';
import { ResultReader } from '../results/result-reader.ts';
import { ResultStreams } from '../results/result-streams.ts';
import { checkIndices, checkItemRange, checkRanges, noticeUnknown } from '../argument-checks.ts';
import { checkValue } from '../submit/validate-spec.ts';
import { reduceProgram } from '../inputs/store-shared-files.ts';
import { toStanding } from '../status/deprecated-standing.ts';
import { queryJobStatus } from '../status/job-status.ts';
import type {
  Inputs,
  Job,
  JobState,
  Overview,
  Progress,
  ReduceOptions,
  Result,
  JobStatus,
  Standing,
  StreamOptions,
} from '../types.ts';
import type { Finding } from '../usage-types.ts';
import type { DownloadTracker } from '../results/result-blob-cache.ts';
import { downloadStatusOf } from '../storage/transfer-status.ts';
import { unreadableReason } from '../results/unreadable-reason.ts';
import { jobFindings } from '../status/anomaly-findings.ts';
import { resolveLayersFor } from '../submit/resolve-layers.ts';
import { AutoRelease } from '../release/auto-release.ts';
import { dropJob } from '../release/discard-cancelled.ts';
import { hasInputs } from '../results/new-round.ts';
import { deletedReason, removalReason, throwIfRemoved } from '../release/removal.ts';
import { JobResults } from '../results/job-results.ts';
import { StorageDeadline } from '../status/storage-deadline.ts';
import { optionNames } from '../option-names.ts';

/**
 * The ledger waits for members and then for other groups, which can exceed the default timeout
 * while they are cut off.
 */
const settingTimeoutMs = 30_000;
const refetchAfterMs = 1_000;
const unwatchedCountMs = 3_000;
/** Reading from this tab's own store would only make the status flicker. */
const downloadShownAfterMs = 1_000;

export interface JobHost {
  bus(): Bus;
  now(): number;
  wall(): number;
  /** Resolves on the next change to the ledger's jobs, when `sooner` resolves, or after `ms`. */
  nextChange(ms: number, sooner?: Promise<void>): Promise<void>;
  identityOf(peer: string): IdentityId | '';
  /** Uploads the input if it needs storing, to be retained as long as the job. @throws LullError */
  upload(inputs: Inputs, manifest: JobSummary['manifest'], items?: Range): Promise<UploadedInput>;
  /** False if this page has no sandbox. */
  readonly runsCode: boolean;
}

export class JobHandle extends JobResults implements Job {
  notes: readonly string[] = [];
  uploadedShare: number | undefined;
  #summary: JobSummary | undefined;
  #isSubmitted = false;
  #submissionError = '';
  #statusMessage = '';
  #uploadStatus = '';
  #downloadStatus = '';
  #ranEarly = false;
  #closable = false;
  #isCheckingClosable = false;
  readonly #loadCheck = new CodeLoadCheck();
  readonly #lost = new LostResults(
    () => this.host.bus(),
    () => this.host.now(),
  );
  #awaitsHolders = false;
  /** Whether the members have changed since the last replication check. */
  #closableIsStale = true;
  #claimed = 0;
  #countAt = 0;
  /** Whether `progress` has been read since the queue was last polled. */
  #progressWasRead = false;
  #appendWasTooLate = false;
  #removalReason = '';
  readonly #storageDeadline = new StorageDeadline();
  readonly #autoRelease = new AutoRelease(
    { bus: () => this.host.bus(), wall: () => this.host.wall() },
    () => ({ ...this.#summary!, items: this.#items }),
  );
  readonly #appends = new AppendQueue(
    () => this.host.bus(),
    () => this.#id(),
    async (inputs) => {
      const { manifest } = await this.#loadedSummary();
      // Only a sole caller knows its indices in advance. If another tab takes them after all, that
      // caller never releases them.
      const count = this.#autoRelease.hasCaller ? listOf(inputs)?.length : undefined;
      const items: Range | undefined = count ? [this.#items, this.#items + count] : undefined;
      const uploaded = await this.host.upload(inputs, manifest, items);
      this.addNotes(uploaded.notes ?? []);
      return uploaded;
    },
    () => {
      this.#appendWasTooLate = true;
      this.#notify();
    },
    () => this.membersChanged(),
  );
  readonly #listeners = new Listeners();
  readonly #readers = new Map<JobId, ResultReader>();
  readonly #streams = new ResultStreams({
    snapshot: async () => {
      const { items, committed, failed } = await this.#loadedSummary();
      return { items, decided: committed + failed, open: this.open, isStopped: wasStopped(this) };
    },
    reader: () => this.#reader(),
    nextChange: (sooner) => {
      this.#storageDeadline.check(this.#summary!, this.host.now());
      return this.host.nextChange(refetchAfterMs, sooner);
    },
    ended: () => this.#waitUntil(() => false),
  });
  readonly #ready = deferred<void>();
  /** Resolves if the job is queued while its data is still being sent. */
  readonly #runsEarly = deferred<void>();
  readonly #done = deferred<JobState>();
  readonly ready = this.#ready.promise;
  readonly done = this.#done.promise;

  constructor(
    private readonly host: JobHost,
    public id: JobId | '',
    public name: string,
    private readonly handleCreatedAt: number,
  ) {
    super();
    // Callers need not handle this rejection.
    this.ready.catch(() => undefined);
  }

  get state(): JobState {
    if (this.#submissionError !== '') return 'failed';
    // A job that runs during its upload can be paused, or end, before that does.
    if (!this.#isSubmitted && !(this.#ranEarly && this.#hasStopped)) return 'uploading';
    return this.#summary?.state ?? 'queued';
  }

  get reason(): string {
    if (this.#appendWasTooLate)
      return 'Input appended in this tab was too late: another tab closed the job first.';
    return (
      this.#submissionError ||
      this.#removalReason ||
      (this.#hasStopped ? '' : this.#uploadStatus) ||
      (this.#hasStopped && this.state !== 'done' ? '' : this.#downloadStatus) ||
      this.#summary?.reason ||
      (this.#awaitsHolders && this.state !== 'cancelled' ? unreadableReason : this.#statusMessage)
    );
  }

  get #hasStopped(): boolean {
    const summary = this.#summary;
    return summary !== undefined && (hasEnded(summary) || summary.state === 'paused');
  }

  get open(): boolean {
    return this.#summary?.open === true && !wasStopped(this);
  }

  get closable(): boolean {
    return this.#closable;
  }

  get isRemoved(): boolean {
    return this.#removalReason !== '';
  }

  /** Summaries are throttled, but a caller must see its own append. */
  get #items(): number {
    const { items, open } = this.#summary!;
    return Math.max(items, open ? this.#appends.end : 0);
  }

  get progress(): Progress {
    this.#progressWasRead = true;
    const summary = this.#summary;
    if (summary === undefined)
      return { items: 0, committed: 0, running: 0, failed: 0, ratePerSecond: 0, etaSeconds: null };
    const { committed, failed, ratePerSecond } = summary;
    const items = this.#items;
    const left = items - committed - failed;
    const etaSeconds =
      left > 0 && ratePerSecond > 0 ? left / ratePerSecond : left > 0 || this.open ? null : 0;
    return {
      items,
      committed,
      running: hasEnded(this) ? 0 : Math.min(this.#claimed, left),
      failed,
      ratePerSecond,
      etaSeconds,
    };
  }

  /** Call once the manifest is signed, which gives the job its id. */
  assignId(id: JobId): void {
    this.id = id;
    this.#notify();
  }

  /** Sets a status message from the preparation of the job, shown as its `reason`. */
  setStatus(message: string): void {
    this.#statusMessage = message;
    this.#notify();
  }

  /** Takes precedence over the other reasons, which an unfinished upload may well cause. */
  setUploadStatus(message: string, share?: number): void {
    this.uploadedShare = share;
    if (message === this.#uploadStatus) return;
    this.#uploadStatus = message;
    if (message !== '' && this.id !== '') {
      this.#ranEarly = true;
      this.#runsEarly.resolve();
    }
    this.#notify();
  }

  addNotes(notes: readonly string[]): void {
    this.notes = [...new Set([...this.notes, ...notes])];
  }

  /** Call once code, input and records are replicated as far as the network allows. */
  markSubmitted(): void {
    this.#isSubmitted = true;
    this.#ready.resolve();
    this.#notify();
  }

  failSubmission(error: unknown): void {
    this.#submissionError = error instanceof Error ? error.message : String(error);
    this.#ready.reject(error);
    this.#done.resolve('failed');
    this.#notify();
  }

  update(summary: JobSummary): void {
    if (this.isRemoved) return;
    const before = this.#summary;
    this.#summary = summary;
    if (before?.tail !== summary.tail || before.open !== summary.open)
      void this.#appends.check(summary.open);
    this.name = summary.manifest.name;
    if (hasEnded(summary)) this.#done.resolve(summary.state);
    this.#notify();
  }

  /** Call when these items have been decided. */
  decided(ranges: readonly Range[]): void {
    this.#streams.decided(ranges);
  }

  #setClosable(closable: boolean): void {
    if (this.#closable === closable) return;
    this.#closable = closable;
    this.#notify();
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async *stream({ order, encoded, ...others }: StreamOptions = {}): AsyncGenerator<Result, void> {
    noticeUnknown(others, optionNames.stream);
    const decode = encoded ? decodeForPython : undefined;
    const results =
      order === 'completed'
        ? this.#streams.inCompletionOrder(this.#autoRelease.received, decode)
        : this.#streams.inOrder(decode);
    try {
      yield* throwIfFailedEmpty(this, results);
    } catch (error) {
      await this.checkRemoved();
      this.#throwIfRemoved();
      throw error;
    }
  }

  async peek(from: number, max: number): Promise<Result[]> {
    checkItemRange(from, max);
    const summary = await this.#loadedSummary();
    const range: Range = [from, Math.min(summary.items, from + max)];
    const { results, missing } = await this.#reader().read(...range);
    if (missing !== null && results.length === 0)
      await throwIfRemoved(this.host.bus(), summary, [range], this.host.wall());
    return results;
  }

  protected async runReduceStep(options: ReduceOptions): Promise<unknown> {
    const { id, manifest } = await this.#loadedSummary();
    if (manifest.reduce === null) throw new LullError('not-found', 'This job has no reduce step.');
    const bus = this.host.bus();
    const code = new TextDecoder().decode(await fetchObjectBytes(bus, manifest.reduce));
    const program = {
      ...reduceProgram(manifest, code),
      ...(manifest.v >= 3 && { semantics: reduceSemanticsOf(id, manifest) }),
    };
    return runReduceStep(
      bus,
      program,
      manifest.args,
      await allValues(this, options.onProgress, this.stream({ encoded: true })),
    );
  }

  async source(): ReturnType<Job['source']> {
    const { manifest } = await this.#loadedSummary();
    const { runtime, code, reduce } = manifest;
    const { seeded, seed } = reduceSemanticsOf(this.#id(), manifest);
    const textOf = async (id: ObjectId) =>
      new TextDecoder().decode(await fetchObjectBytes(this.host.bus(), id));
    return {
      runtime,
      code: await textOf(code),
      reduce: reduce === null ? null : await textOf(reduce),
      ...(seeded && { reduceSeed: seed }),
    };
  }

  async overview(): Promise<Overview> {
    const summary = await this.#loadedSummary();
    return overviewOf(this.host.bus(), summary, this.#reader(), (peer) =>
      this.host.identityOf(peer),
    );
  }

  async status(): Promise<JobStatus> {
    const { away, home } = await this.#loadedSummary();
    return {
      ...(await queryJobStatus(this.host.bus(), this.#id())),
      ...(away && { homeGroup: groupNameOf(home) }),
    };
  }

  async standing(): Promise<Standing> {
    return toStanding(await this.status());
  }

  async findings(): Promise<Finding[]> {
    const summary = await this.#loadedSummary();
    return jobFindings(this.host.bus(), this.#id(), hasEnded(summary));
  }

  inputs(from: number, max: number): Promise<unknown[]> {
    return this.#inputs(from, max);
  }

  encodedInputs(from: number, max: number): Promise<unknown[]> {
    return this.#inputs(from, max, decodeItemForPython);
  }

  async #inputs(from: number, max: number, decode?: ValueDecoder): Promise<unknown[]> {
    checkItemRange(from, max);
    const { items, manifest } = await this.#loadedSummary();
    const indices = Array.from(
      { length: Math.max(0, Math.min(items, from + max) - from) },
      (_, i) => from + i,
    );
    const pages: InputPageCache = new Map();
    return Promise.all(
      indices.map((index) =>
        readItemInput(this.host.bus(), this.#id(), manifest, index, pages, decode),
      ),
    );
  }

  async cells(from: number, max: number): Promise<(readonly TableCell[] | null)[]> {
    return (await this.inputs(from, max)).map((item) => cellsOf(item) ?? null);
  }

  get args(): unknown {
    try {
      return this.#summary === undefined ? undefined : decodeValue(this.#summary.manifest.args);
    } catch {
      // The manifest is untrusted, so its args may be invalid.
      return undefined;
    }
  }
  get submitter(): IdentityId {
    return this.#summary?.manifest.submitter ?? this.host.bus().self.identity;
  }
  get hasReduce(): boolean {
    return this.#summary !== undefined && this.#summary.manifest.reduce !== null;
  }
  get createdAt(): number {
    return this.#summary?.manifest.createdAt ?? this.handleCreatedAt;
  }

  async pause(): Promise<void> {
    await this.#writeSetting({ paused: true });
    await this.#waitUntil(({ state }) => state === 'paused');
  }
  async resume(): Promise<void> {
    await this.#writeSetting({ paused: false });
    // A paused job that has a reason was suspended by the operator, and stays paused.
    await this.#waitUntil(({ state, reason }) => state !== 'paused' || reason !== '');
    if (this.state === 'paused') throw new LullError('refused', this.reason);
  }
  async cancel(): Promise<void> {
    await this.#writeSetting({ cancelled: true });
    await this.#waitUntil(({ state }) => state === 'cancelled');
    await dropJob(this.host.bus(), this.#summary!, 'discarded');
  }
  async delete(): Promise<void> {
    // Other stores may still have a job that this one has evicted.
    const isOwnRemoved = this.isRemoved && this.submitter === this.host.bus().self.identity;
    const summary = isOwnRemoved ? this.#summary! : await this.#requireSubmitter();
    if (!hasEnded(summary)) await this.cancel();
    await dropJob(this.host.bus(), summary, 'deleted');
    this.#markRemoved(deletedReason);
  }
  async acknowledge(): Promise<void> {
    if (this.#summary !== undefined) await this.#autoRelease.acknowledge();
  }
  async release(ranges: Parameters<Job['release']>[0]): Promise<void> {
    await this.#requireSubmitter();
    checkRanges(ranges, this.#items);
    await this.#autoRelease.release(ranges);
  }
  async move(index: number): Promise<boolean> {
    checkIndices([index]);
    await this.#requireSubmitter();
    return moveItem(this.host.bus(), this.#id(), index);
  }

  async setLayers(specs: readonly LayerSpec[]): Promise<void> {
    checkValue('layers', jobOptions.layers, specs);
    if (this.#summary?.layers === undefined)
      throw badInput(
        'The job was submitted without layers, so they cannot be changed. Submit it with layers: [].',
      );
    const layers = await resolveLayersFor(this.host.bus(), this.#summary.manifest, specs);
    await this.#writeSetting({ layers });
    await this.#waitUntil((summary) => JSON.stringify(summary.layers) === JSON.stringify(layers));
  }

  async setPriority(priority: number): Promise<void> {
    checkValue('priority', jobOptions.priority, priority);
    await this.#writeSetting({ priority });
    await this.#waitUntil((summary) => summary.priority === priority);
  }

  async append(inputs: Inputs | readonly unknown[]): Promise<number> {
    await this.#requireSubmitter();
    throwIfStopped(this);
    if (!this.open) throw new LullError('job-ended', 'The job is closed.');
    return this.#appends.append(
      Array.isArray(inputs) ? { items: inputs as readonly unknown[] } : (inputs as Inputs),
    );
  }

  async close(): Promise<void> {
    await this.#requireSubmitter();
    await this.#appends.close();
    await this.#autoRelease.markClosed();
  }

  async retry(indices?: readonly number[]): Promise<void> {
    checkIndices(indices);
    const { items } = await this.#loadedSummary();
    const requested = indices === undefined ? undefined : new Set(indices);
    const again = new RangeSet();
    for (const { range, outcome } of await this.#reader().spans(0, items)) {
      if (requested !== undefined) {
        for (let index = range[0]; index < range[1]; index++)
          if (requested.has(index)) again.add(index, index + 1);
      } else if (outcome === 'failed') again.add(...range);
    }
    const ranges = [...again.spans()].map(([first, end]): [number, number] => [first, end]);
    if (ranges.length === 0 && indices?.some((index) => index >= items))
      throw new LullError(
        'not-found',
        `No such item: the job has ${items} items, numbered from 0.`,
      );
    if (ranges.length === 0)
      throw new LullError(
        'not-found',
        requested === undefined
          ? 'No item has failed.'
          : 'None of the listed items has finished yet.',
      );
    const summary = await this.#requireSubmitter();
    const bus = this.host.bus();
    const lacksInputs = async () => !(await hasInputs(bus, summary, ranges));
    await throwIfRemoved(bus, summary, ranges, this.host.wall(), lacksInputs);
    await this.#autoRelease.retain();
    // The ledger chooses the real number of the round.
    const round = 1;
    for (let at = 0; at < ranges.length; at += failedRangesMax)
      await this.#writeSetting({
        round: { round, ranges: ranges.slice(at, at + failedRangesMax) },
      });
  }

  /**
   * Counts the items in claimed parts and open leases, less often while the progress is not being
   * read. Called periodically.
   */
  async refreshClaimed(): Promise<void> {
    if (
      this.id === '' ||
      !(this.#progressWasRead || this.#listeners.size > 0 || this.host.now() >= this.#countAt) ||
      hasEnded(this)
    )
      return;
    this.#countAt = this.host.now() + unwatchedCountMs;
    this.#progressWasRead = false;
    const outcome = await this.host.bus().ask(queueContract, 'records', 'query', { job: this.id });
    if (!outcome.ok) return;
    const parts = outcome.value.body.records
      .filter(({ state }) => state === 'claimed')
      .map(({ range }) => range);
    const claimed = countItems(
      union([...parts, ...(await leasedRanges(this.host.bus(), this.#summary))]),
    );
    if (claimed === this.#claimed) return;
    this.#claimed = claimed;
    this.#notify();
  }

  /** Called periodically. */
  renewLease(): void {
    if (this.#streams.isActive) this.#autoRelease.renewLease();
  }

  /** Call when the ledger no longer lists the job. */
  async checkRemoved(): Promise<void> {
    if (this.#summary === undefined || this.isRemoved) return;
    const reason = await removalReason(this.host.bus(), this.#summary, this.host.wall());
    if (reason !== '') this.#markRemoved(reason);
  }

  #markRemoved(reason: string): void {
    if (!hasEnded(this.#summary!)) this.#summary = { ...this.#summary!, state: 'cancelled' };
    this.#removalReason = reason;
    this.#done.resolve(this.#summary!.state);
    this.#notify();
  }

  #throwIfRemoved(): void {
    if (this.isRemoved) throw new LullError('not-found', this.#removalReason);
  }

  async confirmUnloadable(): Promise<void> {
    if (this.#summary !== undefined)
      await this.#loadCheck.confirm(this.host.bus(), this.#summary, this.host.runsCode);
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
    const summary = this.#summary;
    if (
      this.#isCheckingClosable ||
      (this.#closable && !this.#closableIsStale) ||
      summary === undefined ||
      (!isSubmitting && (!this.#isSubmitted || hasEnded(this)))
    )
      return true;
    const bus = this.host.bus();
    const { id, manifest } = summary;
    const options = { timeoutMs: slowTransferMsMax };
    this.#isCheckingClosable = true;
    this.#closableIsStale = false;
    const status = await (manifest.submitter === bus.self.identity
      ? bus.ask(durabilityContract, 'copies', 'create', { kind: 'job', id }, options)
      : bus.ask(durabilityContract, 'copies', 'get', { job: id }, options));
    this.#isCheckingClosable = false;
    this.#setClosable(status.ok && status.value.body.level !== 'local');
    return !status.ok || status.value.body.isPending === true;
  }

  #id(): JobId {
    if (this.id === '')
      throw new LullError(
        'not-found',
        'The job has not been submitted yet. Await job.ready first.',
      );
    return this.id;
  }

  async #loadedSummary(): Promise<JobSummary> {
    if (!this.#isSubmitted) await Promise.race([this.ready, this.#runsEarly.promise]);
    while (this.#summary === undefined) await this.host.nextChange(refetchAfterMs);
    this.#throwIfRemoved();
    return this.#summary;
  }

  /** @throws LullError 'refused' unless this identity is the submitter */
  async #requireSubmitter(): Promise<JobSummary> {
    const summary = await this.#loadedSummary();
    if (summary.manifest.submitter !== this.host.bus().self.identity)
      throw new LullError('refused', 'Only the submitter of the job may change it.');
    return summary;
  }

  #reader(): ResultReader {
    const id = this.#id();
    let reader = this.#readers.get(id);
    if (reader === undefined) {
      reader = new ResultReader(
        () => this.host.bus(),
        id,
        this.#summary!.manifest,
        () => hasEnded(this.#summary!),
        (unreadable) => this.#afterRead(unreadable),
        (invalid) => recomputeInvalid(this.host.bus(), this.#summary!, invalid),
        (totalBytes) => this.#trackDownload(totalBytes),
      );
      this.#readers.set(id, reader);
    }
    return reader;
  }

  #trackDownload(totalBytes: number): ReturnType<DownloadTracker> {
    const began = this.host.now();
    const show = (status: string) => {
      this.#downloadStatus = status;
      this.#notify();
    };
    return {
      update: (doneBytes) => {
        const elapsedMs = this.host.now() - began;
        if (elapsedMs >= downloadShownAfterMs)
          show(downloadStatusOf(doneBytes, totalBytes, elapsedMs));
      },
      end: () => show(''),
    };
  }

  async #afterRead(unreadable: readonly DecidedSpan[]): Promise<void> {
    const missing = unreadable.map(({ range }) => range);
    // A lease may have lapsed while this machine slept, but its caller still wants the results.
    const wallMs = this.#autoRelease.isLeased ? 0 : this.host.wall();
    await throwIfRemoved(this.host.bus(), this.#summary!, missing, wallMs, () =>
      this.#lost.areGone(unreadable),
    );
    const before = this.#awaitsHolders;
    this.#awaitsHolders = unreadable.length > 0;
    if (this.#awaitsHolders !== before) this.#notify();
    return this.#lost.recompute(this.#summary!, unreadable);
  }

  async #writeSetting(
    change: Omit<Extract<EventBody, { kind: 'setting' }>, 'kind' | 'version'>,
  ): Promise<void> {
    await this.#requireSubmitter();
    // The ledger assigns the real version, and the number of a new round.
    const body: EventBody = { kind: 'setting', version: 1, ...change };
    const reply = await this.host
      .bus()
      .ask(
        ledgerContract,
        'events',
        'create',
        { job: this.#id(), body },
        { timeoutMs: settingTimeoutMs },
      );
    valueOf(reply, 'The change could not be recorded');
  }

  /**
   * Waits until the ledger publishes a change that it has recorded, so that the caller sees it. The
   * wait is bounded, because another tab may have overwritten the change.
   */
  async #waitUntil(predicate: (summary: JobSummary) => boolean): Promise<void> {
    for (let tries = 0; tries < 3 && !hasEnded(this) && !predicate(this.#summary!); tries++)
      await this.host.nextChange(2 * jobsPublishEveryMs);
  }

  #notify(): void {
    this.#listeners.notify();
  }
}
