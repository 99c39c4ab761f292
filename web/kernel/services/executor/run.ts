// Runs a set of items: range by range, span by span, in as many sandboxes as it takes
// (worker-slot.ts). If a sandbox dies and the culprit is not certain, the rest is rerun under
// closer supervision. After `shorten`, later items are not started, and any that the sandbox has
// started die with it. Items are timed by the slot's `workerMs`, which leaves out pauses.
import { isBrowserLimit } from '../../../protocol/jobs/browser-limits.ts';
import { withReadAhead } from '../../../lib/async/with-read-ahead.ts';
import { FaultError } from '../../../lib/outcome.ts';
import {
  isInterpreterCrash,
  isSpentInterpreter,
  spentByUncaught,
} from '../../../protocol/jobs/interpreter-crash.ts';
import type { Loading, Transfer } from '../../../protocol/jobs/activity.ts';
import { itemBytesMaxOf } from '../../../protocol/jobs/item-size.ts';
import type { JobId, RecordId } from '../../../lib/ids.ts';
import { pausedItemMsMin, sandboxCrashesMax } from '../../../protocol/limits.ts';
import type { Merge } from '../../../protocol/checkpoints/chain.ts';
import type { RunOutcome, Running, SaveKind } from '../../../protocol/contracts/executor.ts';
import {
  largeItemBytesOf,
  isStoppable,
  type JobManifest,
  type Rerun,
} from '../../../protocol/jobs/job-manifest.ts';
import type { Layer } from '../../../protocol/jobs/syscall-layer-types.ts';
import type { SandboxEvent, SandboxSpan } from '../../../protocol/sandbox/sandbox-types.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { blameError, judgeCrash, type CrashCause } from './crash-blame.ts';
import { indexBytes, readIndices } from '../../../protocol/formats/rerun-indices.ts';
import { batchSpans, type BatchSpan } from '../../../protocol/formats/input-spans.ts';
import { ResultCollector, sliceResults, type CollectedBlob } from './result-collector.ts';
import type { RunDeps } from './run-deps.ts';
import { RunningSpan } from './running-span.ts';
import { loadableOf, spanOf } from './sandbox-input.ts';
import type { LoadableJob, LoadedSandbox } from './sandbox-pool.ts';
import { withProgress } from './shared-file-reader.ts';
import { mayShareSandbox, reuseKeyOf } from './sharing-keys.ts';
import { noSandboxError, RunEndError, WorkerSlot } from './worker-slot.ts';
import { ItemStates, type RemoteItemState, type LocalItemState } from './item-resume-states.ts';
import { intersect } from '../../../lib/collections/range-list.ts';
import { RangeSet } from '../../../lib/collections/range-map.ts';

/** A run that has collected this much, or lost too many sandboxes, ends early with what it has. */
export const runResultBytesMax = 48 * 1024 * 1024;
/** Below the limit of one reply, because the last results may open two more blobs. */
const runBlobsMax = 1_000;
const reusedAfterBytesMax = 64 * 1024 * 1024;
export const crashesPerRunMax = 8;
const browserLimitMessage = 'An item exceeds this browser’s limits, and is left to another one.';
const fullMessage = 'The part reached its result size limit. The remaining items were released.';

/** Ends a run where it would end on any donor, so running it again would get no further. */
class RunLimitError extends RunEndError {
  constructor(message: string) {
    super('stopped', message);
  }
}

export interface RunRequest {
  readonly job: JobId;
  readonly record: RecordId;
  readonly ranges: readonly Range[];
  readonly saved?: readonly RemoteItemState[];
  readonly isPausable: boolean;
}

export interface RunResult {
  readonly ended: RunOutcome['ended'];
  readonly message: string;
  readonly timedOut?: true;
  readonly reachedLimit?: true;
  readonly workerMs: number;
  readonly interrupted: RunOutcome['interrupted'];
  readonly blobs: readonly CollectedBlob[];
  readonly saved: LocalItemState | undefined;
}

type SpanEnd =
  | { readonly type: 'finished' }
  | { readonly type: 'full' }
  /** The next item is left to another browser. */
  | { readonly type: 'browser-limit' }
  /**
   * The interpreter has crashed or is spent. A new sandbox frees its memory, and its start does not
   * count as the next item's time.
   */
  | { readonly type: 'replace'; readonly careful?: boolean; readonly uncaught?: string }
  /**
   * The run was shortened and all its remaining items have an outcome, but the sandbox is still
   * running later ones.
   */
  | { readonly type: 'shortened' }
  | { readonly type: 'dead'; readonly cause: CrashCause | 'no-data'; readonly message: string };

export class Run {
  /** How long its core has waited for input. */
  inputWaitMs = 0;
  readonly #collector = new ResultCollector(
    () => this.deps.clock.wall(),
    () => this.#states.receipts,
  );
  readonly #startedAt: number;
  /** The first item that is not run. */
  #end: number;
  /** The first item without an outcome in the current span, or in the run before its first span. */
  #next: number;
  readonly #slot: WorkerSlot;
  #progress: number | null = null;
  #excessBytes: number | undefined;
  #loading: Loading | undefined;
  /**
   * The earliest time that the current item can have started: with its span, or at the last result.
   */
  #itemSince = 0;
  #interrupted: RunOutcome['interrupted'] = null;
  readonly #states: ItemStates;
  /** Why the run should stop as soon as that loses no work; '' while it may continue. */
  #stopReason = '';
  #span: RunningSpan | undefined;
  /** Ends that span for `retryInNewSandbox`. */
  #retry: (() => boolean) | undefined;
  /** Ends that span for `skip`. */
  #abandon: (() => void) | undefined;
  readonly #skipped = new RangeSet();
  /** Since when that span has been computing skipped items. */
  #wastingSince: number | undefined;
  #computedMs = 0;
  #accountedMs = 0;

  constructor(
    readonly id: number,
    readonly request: RunRequest,
    private readonly deps: RunDeps,
  ) {
    this.#startedAt = deps.clock.now();
    this.#end = request.ranges.at(-1)![1];
    this.#next = request.ranges[0]![0];
    const { clock, pool } = deps;
    this.#states = new ItemStates(
      request.saved ?? [],
      deps.state,
      () => this.#slot.workerMs,
      (item, text) => this.#log(item, text),
    );
    this.#slot = new WorkerSlot(request.job, {
      clock,
      pool,
      enter: (alone) => deps.enter(id, alone),
      leave: () => deps.leave(id),
      requeue: () => deps.requeue(id),
      changed: (isUrgent) => deps.changed(isUrgent),
    });
  }

  /** Rejects only for bugs, never for external faults. */
  async result(): Promise<RunResult> {
    let ended: RunOutcome['ended'] = 'finished';
    let message = '';
    let timedOut = false;
    let reachedLimit = false;
    try {
      await this.#runAll();
    } catch (error) {
      reachedLimit = error instanceof RunLimitError;
      if (error instanceof RunEndError) ({ ended, message, timedOut } = error);
      else if (error instanceof FaultError) [ended, message] = ['no-data', error.message];
      else throw error;
    } finally {
      this.#slot.killSandbox();
      this.#slot.leave();
    }
    const interrupted = ended === 'stopped' ? this.#interrupted : null;
    return {
      ended,
      message: message.slice(0, 2_000),
      ...(timedOut && { timedOut }),
      ...(reachedLimit && { reachedLimit }),
      ...(ended === 'no-allowance' && { downloadBytes: this.#excessBytes }),
      workerMs: this.#slot.workerMs,
      interrupted,
      blobs: this.#collector.finish(),
      saved: this.#states.latest,
    };
  }

  /**
   * Gives up the items from `end` on, but retains the one in progress and at least one in all.
   * Returns the first item given up, or undefined once the run is over.
   */
  shorten(end: number): number | undefined {
    if (this.#slot.stopped || this.#next >= this.#end) return undefined;
    this.#end = Math.min(this.#end, Math.max(end, this.#next + 1));
    return this.#end;
  }

  /**
   * Leaves out these items, and returns whether no others remain. Only killing the sandbox stops a
   * span, so one that has reached them may go on for as long as a new sandbox would take to start.
   */
  skip(ranges: readonly Range[]): boolean {
    for (const range of ranges) this.#skipped.add(...range);
    const wanted = [...this.#skipped.gaps(this.#next, this.#end)];
    const isSpent = intersect(this.request.ranges, wanted).length === 0;
    const { workerMs, loadMs, phase } = this.#slot;
    const isWasting = this.#span?.state === 'computing' && this.#skipped.has(this.#next);
    this.#wastingSince = isWasting ? (this.#wastingSince ?? workerMs) : undefined;
    if (isSpent && phase !== 'running') this.kill('The remaining items were withdrawn.');
    else if (workerMs - (this.#wastingSince ?? Infinity) >= loadMs) this.#abandon!();
    return isSpent;
  }

  /**
   * Removes and returns the results so far; `result` returns the later ones. Undefined once the run
   * is over.
   */
  takeFinished(): readonly CollectedBlob[] | undefined {
    return this.#slot.stopped || this.#next >= this.#end ? undefined : this.#collector.finish();
  }

  /** Whether any of its work would survive a stop. */
  get hasProgressed(): boolean {
    return this.#collector.items > 0 || this.#states.savedAt >= 0;
  }

  /** The work on the current item that a kill would lose. */
  get unsavedMs(): number {
    return Math.max(0, this.#slot.workerMs - Math.max(this.#itemSince, this.#states.savedAt));
  }

  /** The work that `pause` may cost, a start-up included; -1 if it is giving up its core anyway. */
  get evictionCostMs(): number {
    if (this.isYielding || this.#slot.stopped) return -1;
    if (this.activity === 'suspended' && this.#isWorthPausing) return 0;
    return this.stopCostMs;
  }

  get phase(): Running['phase'] {
    return this.#slot.phase;
  }

  /** By item: the receipts for the work that it resumed from. */
  get receipts(): ItemStates['receipts'] {
    return this.#states.receipts;
  }

  get hasCrashed(): boolean {
    return this.#slot.hasCrashed;
  }

  get loading(): Loading | undefined {
    return this.#loading;
  }

  get activity(): WorkerSlot['activity'] {
    return this.#slot.activity;
  }

  /** The work that a stop may cost, a start-up included. */
  get stopCostMs(): number {
    return this.unsavedMs + this.#slot.loadMs;
  }

  get tenant(): WorkerSlot['tenant'] {
    return this.#slot.tenant;
  }

  get isPaused(): boolean {
    return this.#span?.state === 'paused';
  }

  /** Whether it is about to be paused or killed. */
  get isYielding(): boolean {
    return this.#span?.state === 'pausing' || this.#span?.state === 'saving';
  }

  /**
   * How long the run has held a core since the last call, and how much of that it computed. A pause
   * counts as a rest of that core.
   */
  takeTimes(): { readonly computedMs: number; readonly heldMs: number } {
    const totalMs = this.#slot.workerMs + this.#slot.pausedMs;
    const times = { computedMs: this.#computedMs, heldMs: totalMs - this.#accountedMs };
    [this.#computedMs, this.#accountedMs] = [0, totalMs];
    return times;
  }

  /** The latest state of the current item. A stoppable program is saved on the spot. */
  async save(kind?: SaveKind): Promise<LocalItemState | undefined> {
    if (kind === 'standalone' && this.#span?.isStoppable) {
      const chunk = await this.#span.saveStandalone();
      return chunk?.index === this.#next ? this.#states.standalone(chunk) : undefined;
    }
    await this.#span?.save(false, kind === 'periodic');
    return this.#states.latest;
  }

  mergeState(merge: Merge): void {
    this.#states.merge(merge);
  }

  throttle(on: boolean): void {
    this.#slot.throttle(on);
  }

  /** Frees the run's core. It is stopped instead if it has little to lose, or cannot be paused. */
  pause(reason: string): void {
    if (this.isPaused || this.isYielding) return;
    if (this.#isWorthPausing) this.#span?.pause(reason);
    else this.stop(reason);
  }

  /** Does nothing if the run was dropped meanwhile. */
  resume(): void {
    if (this.#span?.state !== 'paused') return;
    this.#span.resume();
    this.#slot.resume();
  }

  /**
   * Kills the sandbox before returning. The exception is a stoppable item, which gets a moment to
   * suspend and save its state, so that no work is lost.
   */
  stop(reason: string): void {
    if (this.#span === undefined) this.kill(reason);
    else this.#span.stop(reason);
  }

  kill(reason: string): void {
    if (this.#slot.stopped) return;
    if (this.#span !== undefined && this.#next < this.#end) {
      this.#interrupted = { item: this.#next, ranMs: this.unsavedMs };
      this.#computedMs += this.#itemMs;
      this.deps.pool.polls.record(this.request.job, [this.#itemMs]);
    }
    this.#endSpan();
    this.#slot.stop(reason);
  }

  /** Its interpreter is full. Returns false, and does nothing, unless earlier items may be why. */
  retryInNewSandbox(): boolean {
    return this.#span?.state === 'computing' && this.#retry!();
  }

  /** The submitter has changed the job's layers. */
  setLayers(layers: readonly Layer[]): void {
    this.#span?.setLayers(layers);
  }

  /** Stops as soon as the current item has a saved state that others can resume from. */
  stopAtCheckpoint(reason: string): void {
    this.#stopReason = reason;
    if (reason !== '' && this.#span?.isStoppable) this.stop(reason);
  }

  status(): Running {
    const { job, record, ranges } = this.request;
    const paused = this.#span?.paused;
    return {
      job,
      record,
      range: [ranges[0]![0], ranges.at(-1)![1]],
      finished: this.#collector.items,
      items: Math.max(
        this.#collector.items,
        ranges.reduce(
          (sum, [first, end]) => sum + Math.max(0, Math.min(end, this.#end) - first),
          0,
        ),
      ),
      phase: this.#slot.phase,
      ...(paused && { paused }),
      ...(this.activity === 'suspended' && { throttled: true }),
      ...(this.#loading && { loading: this.#loading }),
      startedAgoMs: Math.max(0, this.deps.clock.now() - this.#startedAt),
      progress: this.#progress,
      item: this.#next,
    };
  }

  async #runAll(): Promise<void> {
    const { ranges } = this.request;
    const manifest = await this.#slot.unlessStopped(this.deps.manifest(this.request.job));
    const checking = this.deps.excessDownload?.(manifest, this.request);
    this.#excessBytes = checking && (await this.#slot.unlessStopped(checking));
    if (this.#excessBytes !== undefined)
      throw new RunEndError('no-allowance', "The job's files exceed the download allowance.");
    const code = await this.#slot.unlessStopped(this.deps.code(manifest));
    await this.#download(manifest);
    const reuseKey = mayShareSandbox(this.request.job, manifest)
      ? await this.#slot.unlessStopped(reuseKeyOf(manifest, this.deps))
      : undefined;
    const spans = withReadAhead(this.#spans(manifest, ranges));
    // Fetched before taking a worker, so that no core waits for the network.
    await this.#slot.unlessStopped(Promise.all([spans.peek(), this.#states.load(this.#next)]));
    await this.#slot.enter();
    const loadable = this.#showingReads(
      loadableOf(this.request.job, manifest, code, this.deps, reuseKey),
    );
    while (this.#next < this.#end) {
      const askedAt = this.deps.clock.now();
      const span = await this.#slot.unlessStopped(spans.next());
      this.inputWaitMs += this.deps.clock.now() - askedAt;
      if (span === undefined || span.first >= this.#end) break;
      await this.#runSpan(span, loadable, manifest);
    }
    this.#next = this.#end;
    this.#slot.releaseSandbox();
  }

  /**
   * The engine and the shared files usually come from different machines, so both download at once.
   * The engine waits for their first bytes, so that a job whose files are gone costs none.
   */
  async #download(manifest: JobManifest): Promise<void> {
    // Checking that a held engine is still on disk takes longer than a short part does.
    const fetchEngine = (onProgress: (progress: Transfer) => void) =>
      this.deps.pool.has(this.request.job)
        ? undefined
        : this.deps.fetchEngine?.(manifest.runtime, onProgress);
    let ahead: unknown;
    const showFiles = (loading: Loading) => {
      this.#showLoading(loading);
      if (loading.doneBytes > 0 && !this.#slot.stopped) ahead ??= fetchEngine(() => undefined);
    };
    await this.#slot.unlessStopped(this.deps.fetchAhead(manifest, showFiles));
    const fetching = fetchEngine((progress) => this.#showLoading({ what: 'runtime', ...progress }));
    const engine = fetching && (await this.#slot.unlessStopped(fetching));
    this.#loading = undefined;
    if (engine?.ok === false) throw noSandboxError(engine.fault);
  }

  /** Code that reads on demand loads its files in the sandbox, before its first result. */
  #showingReads(loadable: LoadableJob): LoadableJob {
    const show = (loading: Loading | undefined) =>
      this.#showLoading(this.#next === this.request.ranges[0]![0] ? loading : undefined);
    return {
      ...loadable,
      read: withProgress(this.deps.clock, loadable.read, loadable.job.shared ?? [], show),
    };
  }

  #showLoading(loading: Loading | undefined): void {
    // A download outlasts a stopped run.
    if (this.#slot.stopped || loading === this.#loading) return;
    this.#loading = loading;
    this.deps.changed(false);
  }

  async *#spans(
    manifest: JobManifest,
    ranges: readonly Range[],
  ): AsyncGenerator<BatchSpan, void, void> {
    const join = this.deps.joiner(this.request.job, manifest);
    for (const range of ranges) {
      const batches = await this.deps.batches(this.request.job, manifest, range);
      if (batches.some(({ input }) => largeItemBytesOf(input) > itemBytesMaxOf(manifest)))
        throw new FaultError('too-large', "An item is larger than the job's memory allows.");
      for await (const span of batchSpans(batches, range, (input) => this.deps.reader(input), join))
        yield manifest.rerun ? await this.#withIndices(span, manifest.rerun) : span;
    }
  }

  async #withIndices(span: BatchSpan, { indices: object, items }: Rerun): Promise<BatchSpan> {
    const reader = this.deps.reader({ kind: 'chunks', object, items, bytes: indexBytes });
    const indices = await readIndices((at) => reader.segment(at), [span.first, span.end]);
    return { ...span, indices };
  }

  /** Runs until every item of the span has an outcome, in this sandbox or its replacements. */
  async #loadSandbox(code: LoadableJob, manifest: JobManifest): Promise<LoadedSandbox> {
    try {
      return await this.#slot.sandbox(code);
    } catch (error) {
      const isRefused = error instanceof RunEndError && isBrowserLimit(error);
      if (isRefused && this.deps.leavesToOtherBrowsers(manifest))
        throw new RunEndError('browser-limit', browserLimitMessage);
      throw error;
    }
  }

  async #runSpan(input: BatchSpan, code: LoadableJob, manifest: JobManifest): Promise<void> {
    const stoppable = isStoppable(manifest);
    this.#collector.begin(input.batch);
    this.#next = input.first;
    const { itemMs } = code.job;
    while (this.#next < Math.min(input.end, this.#end)) {
      const [wanted] = this.#skipped.gaps(this.#next, input.end);
      this.#next = wanted?.[0] ?? input.end;
      if (wanted === undefined || this.#next >= this.#end) return;
      if (stoppable && this.#stopReason !== '') throw new RunEndError('stopped', this.#stopReason);
      if (this.#isFull) {
        this.#slot.releaseSandbox();
        throw new RunLimitError(fullMessage);
      }
      const loadingSince = this.deps.clock.now();
      const sandbox = await this.#loadSandbox(code, manifest);
      // Starting an engine and loading the code use the core too.
      this.#computedMs += this.deps.clock.now() - loadingSince;
      const saved = await this.#slot.unlessStopped(this.#states.load(this.#next));
      if (this.#skipped.has(this.#next)) continue;
      const until = this.#states.endFrom(this.#next, this.#spanEnd());
      const span: SandboxSpan = {
        ...spanOf(input, this.#next, until, this.#slot.supervision.careful),
        ...(saved !== undefined && { restored: saved.chunks }),
      };
      const resultBytesBefore = this.#collector.bytes;
      const end = await this.#compute(span, sandbox, manifest);
      // An item that ends without a result has used the core too.
      if (end.type === 'dead') this.#computedMs += Math.min(itemMs, this.#itemMs);
      if (end.type === 'shortened') {
        this.#slot.killSandbox();
        return;
      }
      // An idle Worker collects no garbage, so it would hold on to its copies of large values.
      const inputBytes = span.inputs.kind === 'range' ? 0 : span.inputs.bytes.length;
      if (inputBytes + this.#collector.bytes - resultBytesBefore > reusedAfterBytesMax)
        this.#slot.killSandbox();
      if (this.#collector.items > 0)
        this.deps.pool.noteItemBytes(
          this.request.job,
          this.#collector.bytes / this.#collector.items,
        );
      if (end.type === 'full') throw new RunLimitError(fullMessage);
      if (end.type === 'finished') continue;
      if (end.type === 'browser-limit') throw new RunEndError(end.type, browserLimitMessage);
      this.#slot.killSandbox();
      if (end.type === 'replace') {
        this.#collector.dropLogs(this.#next);
        if (end.uncaught !== undefined)
          this.#log(
            this.#next,
            `Lull: an uncaught error of this item or an earlier one restarted the worker. ${end.uncaught}`,
          );
        if (end.careful)
          await this.#slot.setSupervision({ ...this.#slot.supervision, careful: true });
        continue;
      }
      if (end.cause === 'no-data') throw new RunEndError('no-data', end.message);
      const verdict = judgeCrash(end.cause, this.#slot.supervision, span.end - this.#next);
      if (verdict.blamed && !this.#states.discardAfterFailure(this.#next)) {
        this.#collector.fail(
          blameError(end.cause, this.#next, itemMs, end.message),
          end.cause === 'item-time' ? itemMs : 0,
        );
        this.#next++;
        if (
          end.cause === 'unresponsive' &&
          this.deps.recordCrash(this.request.job) >= sandboxCrashesMax
        )
          throw new RunEndError(
            'unloadable',
            `The code crashed its sandbox ${sandboxCrashesMax} times on this donor.`,
          );
      }
      if (this.#slot.recordCrash() >= crashesPerRunMax && verdict.blamed)
        throw new RunLimitError(
          'Too many items crashed their sandbox. The remaining items were released.',
        );
      await this.#slot.setSupervision(verdict.watch);
    }
  }

  async #compute(
    span: SandboxSpan,
    sandbox: LoadedSandbox,
    manifest: JobManifest,
  ): Promise<SpanEnd> {
    const running = new RunningSpan(sandbox, isStoppable(manifest), this.deps.clock, {
      paused: () => this.#slot.pause(),
      incrementBytesMax: (isPeriodic) => this.#states.incrementBytesMax(this.#next, isPeriodic),
      saved: (state) => {
        if (state === undefined) this.#states.missed();
        else if (state.index >= this.#next) this.#states.save(state);
      },
      kill: (reason) => this.kill(reason),
    });
    this.#span = running;
    this.#states.begin(span);
    this.#itemSince = this.#slot.workerMs;
    const layers = this.deps.layers(this.request.job);
    if (layers !== undefined) sandbox.setLayers(layers);
    // The first item of a sandbox gets no other, whatever its code claims.
    const firstAged = this.tenant?.hasResults ? span.first : span.first + 1;
    const end = await this.#slot.unlessStopped(
      new Promise<SpanEnd>((resolve) => {
        this.#abandon = () => resolve({ type: 'replace' });
        this.#retry = () => {
          const isAged = this.#next >= firstAged;
          // Otherwise earlier items may have finished unreported, which a careful run will show.
          if (!isAged && (span.careful || span.end - span.first === 1)) return false;
          resolve({ type: 'replace', careful: !isAged });
          return true;
        };
        sandbox.run(this.deps.amend?.(span) ?? span, (event) => {
          if (event.type !== 'results') return this.#onEvent(event, span, resolve);
          const { results } = event;
          const unfinished = results.errors.find(
            (error) =>
              (isSpentInterpreter(error) && error.index >= firstAged) ||
              (isBrowserLimit(error) && this.deps.leavesToOtherBrowsers(manifest)),
          );
          if (unfinished === undefined) return this.#onEvent(event, span, resolve);
          const before = {
            ...results,
            ...sliceResults(results, 0, unfinished.index - results.first),
          };
          if (before.ends.length > 0) this.#onEvent({ ...event, results: before }, span, resolve);
          if (!isSpentInterpreter(unfinished)) return resolve({ type: 'browser-limit' });
          return resolve({
            type: 'replace',
            ...(unfinished.name === spentByUncaught && { uncaught: unfinished.message }),
          });
        });
      }),
    );
    if (running.state !== 'computing') {
      // The run has had to give up its core, so it starts nothing new and blames no item.
      if (running.state !== 'saving')
        this.kill(end.type === 'dead' ? end.message : 'The donor needs the core.');
      await this.#slot.unlessStopped(new Promise(() => undefined));
    }
    this.#endSpan();
    return end;
  }

  #endSpan(): void {
    this.#span?.end();
    this.#span = this.#retry = this.#abandon = this.#wastingSince = undefined;
  }

  get #itemMs(): number {
    return this.#slot.workerMs - this.#itemSince;
  }

  get #isWorthPausing(): boolean {
    return this.#span !== undefined && this.request.isPausable && this.#itemMs >= pausedItemMsMin;
  }

  get #isFull(): boolean {
    return this.#collector.bytes > runResultBytesMax || this.#collector.blobs >= runBlobsMax;
  }

  /**
   * Only killing the sandbox stops a span, and an engine takes seconds to start again. So a span
   * aims at half of the room that is left for results.
   */
  #spanEnd(): number {
    const room = runResultBytesMax - this.#collector.bytes;
    const items = Math.floor(room / 2 / (this.deps.pool.itemBytes(this.request.job) ?? 1));
    const [skipped] = this.#skipped.spans(this.#next);
    return Math.min(this.#end, skipped?.[0] ?? Infinity, this.#next + Math.max(1, items));
  }

  #log(index: number, text: string): void {
    this.#collector.log(index, text);
    this.deps.log(this.request.job, index, text);
  }

  #onEvent(event: SandboxEvent, span: SandboxSpan, resolve: (end: SpanEnd) => void): void {
    switch (event.type) {
      case 'results': {
        const { results } = event;
        // An item that fails after resuming is retried with the next span.
        const [error] = results.errors;
        if (error !== undefined && this.#states.discardAfterFailure(this.#next))
          return this.#log(
            this.#next,
            `The item failed after resuming from a checkpoint, so it restarts from an earlier point: ${error.message}`,
          );
        this.#collector.add(results, span);
        const tookMs = results.tookMs.reduce((sum, ms) => sum + ms, 0);
        this.#computedMs += tookMs;
        this.deps.itemTimes?.record(this.request.job, results);
        this.deps.pool.polls.record(this.request.job, results.tookMs);
        this.#next += results.ends.length;
        this.#states.done(this.#next);
        this.#itemSince = this.#slot.workerMs;
        this.#progress = null;
        this.deps.changed(false);
        if (this.#end < span.end && this.#next >= this.#end) resolve({ type: 'shortened' });
        if (this.#isFull && this.#next < span.end) resolve({ type: 'full' });
        if (results.errors.some(isInterpreterCrash)) resolve({ type: 'replace' });
        return;
      }
      case 'checkpoint':
        if (event.index < this.#next) return undefined;
        this.#states.save(event);
        return this.#stopReason === '' ? undefined : this.stop(this.#stopReason);
      case 'progress':
        this.#progress = event.fraction;
        return this.deps.changed(false);
      case 'log':
        for (const { index, text } of event.lines) this.#log(index, text);
        return undefined;
      case 'finished':
        return resolve(event);
      case 'dead':
        return resolve({ type: 'dead', cause: event.cause, message: event.message });
      case 'ready':
      case 'failed':
        return undefined;
    }
  }
}
