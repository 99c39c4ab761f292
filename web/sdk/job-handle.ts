// The local implementation of `Job`: state and progress from the ledger, result streams, and the submitter's controls.
import { jobOptions } from '../api/job-spec.ts';
import type { IdentityId, JobId, ObjectId } from '../kernel/lib/ids.ts';
import { hasEnded, wasStopped } from '../kernel/lib/job-ends.ts';
import { groupNameOf } from '../kernel/lib/names.ts';
import { countItems, union } from '../kernel/lib/range-list.ts';
import { RangeSet } from '../kernel/lib/ranges.ts';
import type { TableCell } from '../kernel/lib/table-cell.ts';
import { cellsOf } from '../kernel/lib/table-row.ts';
import { decodeItemForPython } from '../kernel/lib/python/item.ts';
import { decodeForPython, decodeValue } from '../kernel/lib/value-codec.ts';
import { jobsPublishEveryMs } from '../kernel/limits.ts';
import { ledgerContract, type DecidedSpan, type JobSummary } from '../kernel/protocol/contracts/ledger.ts';
import { queueContract } from '../kernel/protocol/contracts/queue.ts';
import { failedRangesMax, type EventBody } from '../kernel/protocol/event.ts';
import { reduceSemanticsOf } from '../kernel/protocol/job-semantics.ts';
import type { Range } from '../kernel/protocol/schemas.ts';
import type { Bus } from '../kernel/service.ts';
import { Appends } from './appends.ts';
import { deferred } from './deferred.ts';
import type { LayerSpec } from '../api/layer-spec.ts';
import { badInput, LullError, valueOf } from './errors.ts';
import { allResults, allValues, foldValues, orItsReason, refuseStopped } from './fold.ts';
import type { UploadedInput } from './inputs.ts';
import { itemInput, type Decode, type Pages } from './item-input.ts';
import { Listeners } from './listeners.ts';
import { LoadCheck } from './load-check.ts';
import { LostResults } from './lost-results.ts';
import { bytesOfObject } from './objects.ts';
import { moveItem } from './move-item.ts';
import { leasedRanges, overviewOf } from './overview.ts';
import { runReduceStep } from './reduce-step.ts';
import { isReplicated } from './replication.ts';
import { ResultReader } from './results.ts';
import { Readings } from './readings.ts';
import { checkIndices, checkStretch } from './argument-checks.ts';
import { checkValue } from './spec-checks.ts';
import { reduceProgram } from './shared-files.ts';
import { standingOf } from './standing.ts';
import type { Inputs, Job, JobState, Overview, Progress, ReduceOptions, Result, Standing } from './types.ts';
import type { Finding } from './usage-types.ts';
import { unreadableReason } from './unreadable-reason.ts';
import { findingsOf } from './findings.ts';
import { resolveLayersFor } from './layers.ts';
import { settleUsage } from './usage.ts';

const standbyWaitMs = 10_000;
/** The ledger waits for members and then for other groups, which can exceed the default timeout while they are cut off. */
const settingTimeoutMs = 30_000;
const refetchAfterMs = 1_000;
const unwatchedCountMs = 3_000;

export interface JobHost {
  bus(): Bus;
  now(): number;
  /** Resolves on the next change to the ledger's jobs, when `sooner` resolves, or after `ms`. */
  nextChange(ms: number, sooner?: Promise<void>): Promise<void>;
  identityOf(peer: string): IdentityId | '';
  /** Uploads the input if it needs storing, to be retained until `expires`. @throws LullError */
  upload(inputs: Inputs, expires: number): Promise<UploadedInput>;
  /** False if this page has no sandbox. */
  readonly runsCode: boolean;
}

export class JobHandle implements Job {
  notes: readonly string[] = [];
  #summary: JobSummary | undefined;
  #submittedHere = false;
  #handedOver = false;
  #refusal = '';
  #said = '';
  #closable = false;
  #checking = false;
  #standbyDeadline: number | undefined;
  readonly #loadCheck = new LoadCheck();
  readonly #lost = new LostResults(
    () => this.host.bus(),
    () => this.host.now(),
  );
  #awaitsHolders = false;
  /** Whether the members have changed since the last replication check. */
  #stale = true;
  #claimed = 0;
  #countAt = 0;
  /** Whether `progress` has been read since the queue was last polled. */
  #looked = false;
  #tooLate = false;
  readonly #appends = new Appends(
    () => this.host.bus(),
    () => this.#id(),
    async (inputs) => {
      const uploaded = await this.host.upload(inputs, (await this.#known()).manifest.expires);
      this.addNotes(uploaded.notes ?? []);
      return uploaded;
    },
    () => {
      this.#tooLate = true;
      this.#changed();
    },
    () => this.membersChanged(),
  );
  readonly #listeners = new Listeners();
  readonly #readers = new Map<JobId, ResultReader>();
  readonly #readings = new Readings({
    snapshot: async () => {
      const { items, committed, failed } = await this.#known();
      return { items, decided: committed + failed, open: this.open, isStopped: wasStopped(this) };
    },
    reader: () => this.#reader(),
    nextChange: (sooner) => this.host.nextChange(refetchAfterMs, sooner),
    ended: () => this.#until(() => false),
  });
  readonly #ready = deferred<void>();
  readonly #done = deferred<JobState>();
  readonly ready = this.#ready.promise;
  readonly done = this.#done.promise;

  constructor(
    private readonly host: JobHost,
    public id: JobId | '',
    public name: string,
    private readonly madeAt: number,
  ) {
    // Callers need not handle this rejection.
    this.ready.catch(() => undefined);
  }

  get state(): JobState {
    if (this.#refusal !== '') return 'failed';
    if (!this.#handedOver) return 'uploading';
    return this.#summary?.state ?? 'queued';
  }

  get reason(): string {
    if (this.#tooLate) return 'Input appended in this tab was too late: another tab closed the job first.';
    return this.#refusal || this.#summary?.reason || (this.#awaitsHolders ? unreadableReason : this.#said);
  }

  get open(): boolean {
    return this.#summary?.open === true && !wasStopped(this);
  }

  get closable(): boolean {
    return this.#closable;
  }

  get progress(): Progress {
    this.#looked = true;
    const summary = this.#summary;
    if (summary === undefined) return { items: 0, committed: 0, running: 0, failed: 0, ratePerSecond: 0, etaSeconds: null };
    const { items, committed, failed, ratePerSecond } = summary;
    const left = items - committed - failed;
    const etaSeconds = left > 0 && ratePerSecond > 0 ? left / ratePerSecond : left > 0 || this.open ? null : 0;
    return { items, committed, running: hasEnded(this) ? 0 : Math.min(this.#claimed, left), failed, ratePerSecond, etaSeconds };
  }

  /** Call once the manifest is signed, which gives the job its id. */
  named(id: JobId): void {
    this.id = id;
    this.#submittedHere = true;
    this.#changed();
  }

  /** Sets a status message from the preparation of the job, shown as its `reason`. */
  say(sentence: string): void {
    this.#said = sentence;
    this.#changed();
  }

  addNotes(notes: readonly string[]): void {
    this.notes = [...new Set([...this.notes, ...notes])];
  }

  /** Call once code, input and records are replicated as far as the network allows. */
  handedOver(): void {
    this.#handedOver = true;
    this.#ready.resolve();
    this.#changed();
  }

  refused(error: unknown): void {
    this.#refusal = error instanceof Error ? error.message : String(error);
    this.#ready.reject(error);
    this.#done.resolve('failed');
    this.#changed();
  }

  update(summary: JobSummary): void {
    const before = this.#summary;
    this.#summary = summary;
    if (before?.tail !== summary.tail || before.open !== summary.open) void this.#appends.check(summary.open);
    this.name = summary.manifest.name;
    if (hasEnded(summary)) this.#done.resolve(summary.state);
    this.#changed();
  }

  /** Call when these items have been decided. */
  decided(ranges: readonly Range[]): void {
    this.#readings.decided(ranges);
  }

  setClosable(closable: boolean): void {
    if (this.#closable === closable) return;
    this.#closable = closable;
    this.#changed();
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  [Symbol.asyncIterator](): AsyncGenerator<Result, void> {
    return orItsReason(this, this.#readings.inOrder());
  }

  asCompleted(): AsyncGenerator<Result, void> {
    return orItsReason(this, this.#readings.asTheyEnd());
  }

  encodedResults(order?: 'input' | 'completed'): AsyncGenerator<Result, void> {
    return orItsReason(this, order === 'completed' ? this.#readings.asTheyEnd(decodeForPython) : this.#readings.inOrder(decodeForPython));
  }

  results(): Promise<Result[]> {
    return allResults(this);
  }

  values(): Promise<unknown[]> {
    return allValues(this);
  }

  async peek(from: number, max: number): Promise<Result[]> {
    checkStretch(from, max);
    const { items } = await this.#known();
    const { results } = await this.#reader().read(from, Math.min(items, from + max));
    return results;
  }

  async reduced(options: ReduceOptions = {}): Promise<unknown> {
    const { id, manifest } = await this.#known();
    if (manifest.reduce === null) throw new LullError('not-found', 'This job has no reduce step.');
    const bus = this.host.bus();
    const code = new TextDecoder().decode(await bytesOfObject(bus, manifest.reduce));
    const program = { ...reduceProgram(manifest, code), ...(manifest.v >= 3 && { semantics: reduceSemanticsOf(id, manifest) }) };
    return runReduceStep(bus, program, manifest.args, await allValues(this, options.onProgress, this.encodedResults()));
  }

  reduce<A>(step: (before: A, value: unknown, index: number) => A, initial: A): Promise<A> {
    return foldValues(this, step, initial);
  }

  async source(): ReturnType<Job['source']> {
    const { manifest } = await this.#known();
    const { runtime, code, reduce } = manifest;
    const { seeded, seed } = reduceSemanticsOf(this.#id(), manifest);
    const textOf = async (id: ObjectId) => new TextDecoder().decode(await bytesOfObject(this.host.bus(), id));
    return {
      runtime,
      code: await textOf(code),
      reduce: reduce === null ? null : await textOf(reduce),
      ...(seeded && { reduceSeed: seed }),
    };
  }

  async overview(): Promise<Overview> {
    const summary = await this.#known();
    return overviewOf(this.host.bus(), summary, this.#reader(), (peer) => this.host.identityOf(peer));
  }

  async standing(): Promise<Standing> {
    const { away, home } = await this.#known();
    return { ...(await standingOf(this.host.bus(), this.#id())), ...(away && { homeGroup: groupNameOf(home) }) };
  }

  async findings(): Promise<Finding[]> {
    const summary = await this.#known();
    return findingsOf(this.host.bus(), this.#id(), hasEnded(summary));
  }

  inputs(from: number, max: number): Promise<unknown[]> {
    return this.#inputs(from, max);
  }

  encodedInputs(from: number, max: number): Promise<unknown[]> {
    return this.#inputs(from, max, decodeItemForPython);
  }

  async #inputs(from: number, max: number, decode?: Decode): Promise<unknown[]> {
    checkStretch(from, max);
    const { items, manifest } = await this.#known();
    const indices = Array.from({ length: Math.max(0, Math.min(items, from + max) - from) }, (_, i) => from + i);
    const pages: Pages = new Map();
    return Promise.all(indices.map((index) => itemInput(this.host.bus(), this.#id(), manifest, index, pages, decode)));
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
    return this.#summary?.manifest.createdAt ?? this.madeAt;
  }

  async pause(): Promise<void> {
    await this.#set({ paused: true });
    await this.#until(({ state }) => state === 'paused');
  }
  async resume(): Promise<void> {
    await this.#set({ paused: false });
    // A paused job that has a reason was suspended by the operator, and stays paused.
    await this.#until(({ state, reason }) => state !== 'paused' || reason !== '');
    if (this.state === 'paused') throw new LullError('refused', this.reason);
  }
  async cancel(): Promise<void> {
    await this.#set({ cancelled: true });
    await this.#until(({ state }) => state === 'cancelled');
    await settleUsage(this.host.bus(), this.#id());
  }
  async move(index: number): Promise<boolean> {
    checkIndices([index]);
    await this.#own();
    return moveItem(this.host.bus(), this.#id(), index);
  }

  async setLayers(given: readonly LayerSpec[]): Promise<void> {
    checkValue('layers', jobOptions.layers, given);
    if (this.#summary?.layers === undefined)
      throw badInput('The job was submitted without layers, so they cannot be changed. Submit it with layers: [].');
    const layers = await resolveLayersFor(this.host.bus(), this.#summary.manifest, given);
    await this.#set({ layers });
    await this.#until((summary) => JSON.stringify(summary.layers) === JSON.stringify(layers));
  }

  async setPriority(priority: number): Promise<void> {
    checkValue('priority', jobOptions.priority, priority);
    await this.#set({ priority });
    await this.#until((summary) => summary.priority === priority);
  }

  async append(inputs: Inputs | readonly unknown[]): Promise<number> {
    await this.#own();
    refuseStopped(this);
    if (!this.open) throw new LullError('job-ended', 'The job is closed.');
    return this.#appends.append(Array.isArray(inputs) ? { items: inputs as readonly unknown[] } : (inputs as Inputs));
  }

  async close(): Promise<void> {
    await this.#own();
    await this.#appends.close();
  }

  async retry(indices?: readonly number[]): Promise<void> {
    checkIndices(indices);
    const { items } = await this.#known();
    const wanted = indices === undefined ? undefined : new Set(indices);
    const again = new RangeSet();
    for (const { range, outcome } of await this.#reader().spans(0, items)) {
      if (wanted !== undefined) {
        for (let index = range[0]; index < range[1]; index++) if (wanted.has(index)) again.add(index, index + 1);
      } else if (outcome === 'failed') again.add(...range);
    }
    const ranges = [...again.spans()].map(([first, end]): [number, number] => [first, end]);
    if (ranges.length === 0 && indices?.some((index) => index >= items))
      throw new LullError('not-found', `No such item: the job has ${items} items, numbered from 0.`);
    if (ranges.length === 0)
      throw new LullError('not-found', wanted === undefined ? 'No item has failed.' : 'None of the listed items has finished yet.');
    // The ledger chooses the real number of the round.
    const round = 1;
    for (let at = 0; at < ranges.length; at += failedRangesMax)
      await this.#set({ round: { round, ranges: ranges.slice(at, at + failedRangesMax) } });
  }

  /** Counts the items in claimed parts and open leases, less often while the progress is not being read. Called periodically. */
  async refreshClaimed(): Promise<void> {
    if (this.id === '' || !(this.#looked || this.#listeners.size > 0 || this.host.now() >= this.#countAt) || hasEnded(this)) return;
    this.#countAt = this.host.now() + unwatchedCountMs;
    this.#looked = false;
    const outcome = await this.host.bus().ask(queueContract, 'records', 'query', { job: this.id });
    if (!outcome.ok) return;
    const parts = outcome.value.body.records.filter(({ state }) => state === 'claimed').map(({ range }) => range);
    const claimed = countItems(union([...parts, ...(await leasedRanges(this.host.bus(), this.#summary))]));
    if (claimed === this.#claimed) return;
    this.#claimed = claimed;
    this.#changed();
  }

  async confirmUnloadable(): Promise<void> {
    if (this.#summary !== undefined) await this.#loadCheck.confirm(this.host.bus(), this.#summary, this.host.runsCode);
  }

  /** The job's holders may have left, so `closable` is checked again. */
  membersChanged(): void {
    this.#stale = true;
    void this.checkClosable();
  }

  /** The tab may be closed as long as another live member has the job's ledger, code and input. */
  async checkClosable(handingOver = false): Promise<void> {
    const summary = this.#summary;
    if (
      this.#checking ||
      (this.#closable && !this.#stale) ||
      summary === undefined ||
      hasEnded(this) ||
      (!handingOver && !this.#handedOver)
    )
      return;
    this.#checking = true;
    this.#stale = false;
    this.#standbyDeadline ??= this.host.now() + standbyWaitMs;
    try {
      this.setClosable(await isReplicated(this.host.bus(), summary, this.host.now() < this.#standbyDeadline));
    } finally {
      this.#checking = false;
    }
  }

  #id(): JobId {
    if (this.id === '') throw new LullError('not-found', 'The job has not been submitted yet.');
    return this.id;
  }

  async #known(): Promise<JobSummary> {
    if (!this.#handedOver) await this.ready;
    while (this.#summary === undefined) await this.host.nextChange(refetchAfterMs);
    return this.#summary;
  }

  /** @throws LullError 'refused' unless this identity is the submitter */
  async #own(): Promise<JobSummary> {
    const known = await this.#known();
    if (known.manifest.submitter !== this.host.bus().self.identity)
      throw new LullError('refused', 'Only the submitter of the job may change it.');
    return known;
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
      );
      this.#readers.set(id, reader);
    }
    return reader;
  }

  #afterRead(unreadable: readonly DecidedSpan[]): Promise<void> {
    const before = this.#awaitsHolders;
    this.#awaitsHolders = unreadable.length > 0;
    if (this.#awaitsHolders !== before) this.#changed();
    return this.#lost.recompute(this.#summary!, unreadable, this.#submittedHere);
  }

  async #set(change: Omit<Extract<EventBody, { kind: 'setting' }>, 'kind' | 'version'>): Promise<void> {
    await this.#own();
    // The ledger assigns the real version, and the number of a new round.
    const body: EventBody = { kind: 'setting', version: 1, ...change };
    const reply = await this.host.bus().ask(ledgerContract, 'events', 'create', { job: this.#id(), body }, { timeoutMs: settingTimeoutMs });
    valueOf(reply, 'The change could not be recorded');
  }

  /** Waits until the ledger publishes a change that it has recorded, so that the caller sees it. The wait is bounded, because another tab may have overwritten the change. */
  async #until(isSo: (summary: JobSummary) => boolean): Promise<void> {
    for (let tries = 0; tries < 3 && !hasEnded(this) && !isSo(this.#summary!); tries++) await this.host.nextChange(2 * jobsPublishEveryMs);
  }

  #changed(): void {
    this.#listeners.tell();
  }
}
