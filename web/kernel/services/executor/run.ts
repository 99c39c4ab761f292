// Runs a set of items: range by range, span by span, in as many sandboxes as it takes (worker-slot.ts). If a sandbox dies and the culprit is not certain, the rest is rerun under closer supervision. After `shorten`, later items are not started, and any that the sandbox has started die with it.
import { FaultError } from '../../lib/outcome.ts';
import type { JobId, ObjectId, RecordId } from '../../lib/ids.ts';
import { resultItemBytesMax, segmentBytesMax, takedownsMax } from '../../limits.ts';
import type { RunOutcome, Running } from '../../protocol/contracts/executor.ts';
import {
  hasCheckpoints,
  isStoppable,
  sharedFilesOf,
  type InputBatch,
  type JobInput,
  type JobManifest,
} from '../../protocol/job-manifest.ts';
import { semanticsOf } from '../../protocol/job-semantics.ts';
import { preloadedModulesOf } from '../../protocol/layer-modules.ts';
import type { Layer } from '../../lib/layer.ts';
import type { SandboxEvent, SandboxSpan } from '../../protocol/sandbox.ts';
import type { Range } from '../../protocol/schemas.ts';
import { blameError, verdictOn, type Cause } from './blame.ts';
import { batchSpans, type InputSpan, type BatchSpan, type SegmentReader } from './inputs.ts';
import { ResultCollector, type CollectedBlob } from './result-collector.ts';
import type { Loadable, LoadedSandbox } from './sandbox-pool.ts';
import { RunEnd, Seat, type SeatNeeds } from './seat.ts';
import { States, type SavedElsewhere, type SavedHere } from './states.ts';

/** One result and its blob's header must fit one segment. */
export const itemResultBytesMax = Math.min(resultItemBytesMax, segmentBytesMax - 128 * 1024);
/** A run that has collected this much, or lost too many sandboxes, ends early with what it has. */
export const runResultBytesMax = 48 * 1024 * 1024;
/** Below the limit of one reply, because the last results may open two more blobs. */
export const runBlobsMax = 1_000;
export const deathsPerRunMax = 8;

export interface RunNeeds extends Pick<SeatNeeds, 'clock' | 'pool'> {
  manifest(job: JobId): Promise<JobManifest>;
  code(manifest: JobManifest): Promise<Uint8Array | string>;
  /** The batches of input that hold the range. */
  batches(job: JobId, manifest: JobManifest, range: Range): Promise<readonly InputBatch[]>;
  reader(input: JobInput): SegmentReader;
  /** Fetches the shared files that are needed before the first item. */
  fetchAhead(manifest: JobManifest): Promise<void>;
  /** Serves a sandbox's reads of the job's shared files. */
  shared(manifest: JobManifest): Loadable['read'];
  /** The job's current system call layers. Undefined for a job that cannot have any. */
  layers(job: JobId): readonly Layer[] | undefined;
  /** Fetches a saved state of an item. */
  state(object: ObjectId): Promise<Uint8Array>;
  /** Modifies the span that the sandbox receives (check-deps.ts). */
  amend?(span: SandboxSpan): SandboxSpan;
  /** Resolves when the run may use a worker; `leave` releases the slot. Never settles once the run was stopped. */
  enter(run: Run, alone: boolean): Promise<void>;
  leave(run: Run): void;
  /** Records that the job's code crashed a sandbox while alone in its process. Returns how often it has done so here. */
  recordCrash(job: JobId): number;
  /** The published status has changed. `immediately` is set when a phase began or ended. */
  changed(immediately: boolean): void;
  log(job: JobId, index: number, text: string): void;
}

export interface RunRequest {
  readonly job: JobId;
  readonly record: RecordId;
  readonly ranges: readonly Range[];
  readonly saved?: readonly SavedElsewhere[];
}

export interface RunResult {
  readonly ended: RunOutcome['ended'];
  readonly message: string;
  readonly workerMs: number;
  readonly interrupted: RunOutcome['interrupted'];
  readonly blobs: readonly CollectedBlob[];
  readonly saved: SavedHere | undefined;
}

type SpanEnd =
  | { readonly type: 'finished' }
  | { readonly type: 'full' }
  /** The run was shortened and all its remaining items have an outcome, but the sandbox is still running later ones. */
  | { readonly type: 'shortened' }
  | { readonly type: 'dead'; readonly cause: Cause; readonly message: string };

export class Run {
  readonly #collector = new ResultCollector(() => this.#states.receipts);
  readonly #startedAt: number;
  /** The first item that is not run. */
  #end: number;
  /** The first item without an outcome in the current span, or in the run before its first span. */
  #next: number;
  readonly #seat: Seat;
  #progress: number | null = null;
  /** The earliest time that the current item can have started: with its span, or at the last result. */
  #itemSince: number | undefined;
  #interrupted: RunOutcome['interrupted'] = null;
  readonly #states: States;
  /** Why the run should stop as soon as that loses no work; '' while it may continue. */
  #leaves = '';
  /** The sandbox whose item can be stopped between two instructions. */
  #stoppable: LoadedSandbox | undefined;
  #standsStill = false;
  #computedMs = 0;
  #accountedMs = 0;

  constructor(
    readonly id: number,
    readonly request: RunRequest,
    private readonly needs: RunNeeds,
  ) {
    this.#startedAt = needs.clock.now();
    this.#end = request.ranges.at(-1)![1];
    this.#next = request.ranges[0]![0];
    const { clock, pool } = needs;
    this.#states = new States(
      request.saved ?? [],
      needs.state,
      () => clock.now(),
      (item, text) => this.#tell(item, text),
    );
    this.#seat = new Seat(request.job, {
      clock,
      pool,
      enter: (alone) => needs.enter(this, alone),
      leave: () => needs.leave(this),
      changed: () => needs.changed(true),
    });
  }

  /** Rejects only for bugs, never for external faults. */
  async result(): Promise<RunResult> {
    let ended: RunOutcome['ended'] = 'finished';
    let message = '';
    try {
      await this.#whole();
    } catch (error) {
      if (error instanceof RunEnd) [ended, message] = [error.ended, error.message];
      else if (error instanceof FaultError) [ended, message] = ['no-data', error.message];
      else throw error;
    } finally {
      this.#seat.drop();
      this.#seat.leave();
    }
    const interrupted = ended === 'stopped' ? this.#interrupted : null;
    return {
      ended,
      message: message.slice(0, 2_000),
      workerMs: this.#seat.workerMs,
      interrupted,
      blobs: this.#collector.finish(),
      saved: this.#states.latest,
    };
  }

  /** Gives up the items from `end` on, but retains the one in progress and at least one in all. Returns the first item given up, or undefined once the run is over. */
  shorten(end: number): number | undefined {
    if (this.#seat.stopped || this.#next >= this.#end) return undefined;
    this.#end = Math.min(this.#end, Math.max(end, this.#next + 1));
    return this.#end;
  }

  /** Removes and returns the results so far; `result` returns the later ones. Undefined once the run is over. */
  take(): readonly CollectedBlob[] | undefined {
    return this.#seat.stopped || this.#next >= this.#end ? undefined : this.#collector.finish();
  }

  /** Whether any of its work would survive a stop. */
  get hasProgressed(): boolean {
    return this.#collector.items > 0 || this.#states.savedAt >= this.#startedAt;
  }

  /** How long the run has held a core since the last call, and how much of that it computed. */
  takeTimes(): { readonly computedMs: number; readonly heldMs: number } {
    const times = { computedMs: this.#computedMs, heldMs: this.#seat.workerMs - this.#accountedMs };
    [this.#computedMs, this.#accountedMs] = [0, this.#seat.workerMs];
    return times;
  }

  /** The latest state of the current item. A stoppable program is saved on the spot. */
  async save(): Promise<SavedHere | undefined> {
    await this.#save(this.#stoppable, false);
    return this.#states.latest;
  }

  /** Kills the sandbox before returning. The exception is a stoppable item, which gets a moment to suspend and save its state, so that no work is lost. */
  stop(why: string): void {
    if (this.#standsStill) return;
    const sandbox = this.#stoppable;
    if (sandbox === undefined || this.#seat.stopped) return this.kill(why);
    this.#standsStill = true;
    void this.#save(sandbox, true).then(() => this.kill(why));
  }

  kill(why: string): void {
    if (this.#seat.stopped) return;
    if (this.#itemSince !== undefined)
      this.#interrupted = {
        item: this.#next,
        ranMs: Math.max(0, this.needs.clock.now() - Math.max(this.#itemSince, this.#states.savedAt)),
      };
    this.#computedMs += this.needs.clock.now() - (this.#itemSince ?? this.needs.clock.now());
    this.#seat.stop(why);
  }

  /** The submitter has changed the job's layers. */
  setLayers(layers: readonly Layer[]): void {
    this.#stoppable?.setLayers(layers);
  }

  /** Stops as soon as the current item has a saved state that others can resume from. */
  leave(why: string): void {
    this.#leaves = why;
    if (why !== '' && this.#stoppable !== undefined) this.stop(why);
  }

  async #save(sandbox: LoadedSandbox | undefined, stay: boolean): Promise<void> {
    if (sandbox === undefined) return;
    const saved = await sandbox.save(stay);
    if (saved === undefined) this.#states.missed();
    else if (saved.index >= this.#next) this.#states.save(saved);
  }

  running(): Running {
    const { job, record, ranges } = this.request;
    return {
      job,
      record,
      range: [ranges[0]![0], ranges.at(-1)![1]],
      finished: this.#collector.items,
      items: Math.max(
        this.#collector.items,
        ranges.reduce((sum, [first, end]) => sum + Math.max(0, Math.min(end, this.#end) - first), 0),
      ),
      phase: this.#seat.phase,
      startedAgoMs: Math.max(0, this.needs.clock.now() - this.#startedAt),
      progress: this.#progress,
      item: this.#next,
    };
  }

  async #whole(): Promise<void> {
    const { ranges } = this.request;
    const manifest = await this.#seat.unlessStopped(this.needs.manifest(this.request.job));
    const code = await this.#seat.unlessStopped(this.needs.code(manifest));
    await this.#seat.unlessStopped(this.needs.fetchAhead(manifest));
    const spans = ahead(this.#spans(manifest, ranges));
    // Fetched before taking a worker, so that no core waits for the network.
    await this.#seat.unlessStopped(Promise.all([spans.peek(), this.#states.ready(this.#next)]));
    await this.#seat.enter();
    const loadable = loadableOf(this.request.job, manifest, code, this.needs);
    while (this.#next < this.#end) {
      const span = await this.#seat.unlessStopped(spans.next());
      if (span === undefined || span.first >= this.#end) break;
      await this.#span(span, loadable, isStoppable(manifest));
    }
    this.#next = this.#end;
    this.#seat.release();
  }

  async *#spans(manifest: JobManifest, ranges: readonly Range[]): AsyncGenerator<BatchSpan, void, void> {
    for (const range of ranges) {
      const batches = await this.needs.batches(this.request.job, manifest, range);
      yield* batchSpans(batches, range, (input) => this.needs.reader(input));
    }
  }

  /** Runs until every item of the span has an outcome, in this sandbox or its replacements. */
  async #span(input: BatchSpan, code: Loadable, stoppable: boolean): Promise<void> {
    this.#collector.begin(input.batch);
    this.#next = input.first;
    const { itemMs } = code.job;
    while (this.#next < Math.min(input.end, this.#end)) {
      if (stoppable && this.#leaves !== '') throw new RunEnd('stopped', this.#leaves);
      const loadingSince = this.needs.clock.now();
      const sandbox = await this.#seat.sandbox(code);
      // Starting an engine and loading the code use the core too.
      this.#computedMs += this.needs.clock.now() - loadingSince;
      const saved = await this.#seat.unlessStopped(this.#states.ready(this.#next));
      const until = this.#states.endFrom(this.#next, this.#end);
      const span: SandboxSpan = {
        ...spanOf(input, this.#next, until, this.#seat.watch.careful),
        ...(saved !== undefined && { restored: saved.pieces }),
      };
      this.#states.begin(span);
      this.#itemSince = this.needs.clock.now();
      if (stoppable) this.#stoppable = sandbox;
      const layers = this.needs.layers(this.request.job);
      if (layers !== undefined) sandbox.setLayers(layers);
      const end = await this.#seat.unlessStopped(
        new Promise<SpanEnd>((resolve) => sandbox.run(this.needs.amend?.(span) ?? span, (event) => this.#on(event, span, resolve))),
      );
      this.#itemSince = this.#stoppable = undefined;
      // `stop` is saving the state, and kills the sandbox afterwards.
      if (this.#standsStill) await this.#seat.unlessStopped(new Promise(() => undefined));
      if (end.type === 'shortened') {
        this.#seat.drop();
        return;
      }
      if (end.type === 'full') throw new RunEnd('stopped', 'The part reached its result size limit. The remaining items were released.');
      if (end.type === 'finished') continue;
      this.#seat.drop();
      const verdict = verdictOn(end.cause, this.#seat.watch, span.end - this.#next);
      if (verdict.blamed && !this.#states.blames(this.#next)) {
        this.#collector.fail(blameError(end.cause, this.#next, itemMs, end.message), end.cause === 'item-time' ? itemMs : 0);
        this.#next++;
        if (end.cause === 'unresponsive' && this.needs.recordCrash(this.request.job) >= takedownsMax)
          throw new RunEnd('unloadable', `The code crashed its sandbox ${takedownsMax} times on this donor.`);
      }
      if (this.#seat.died() >= deathsPerRunMax && verdict.blamed)
        throw new RunEnd('stopped', 'Too many items crashed their sandbox. The remaining items were released.');
      await this.#seat.watchAs(verdict.watch);
    }
  }

  #tell(index: number, text: string): void {
    this.#collector.log(index, text);
    this.needs.log(this.request.job, index, text);
  }

  #on(event: SandboxEvent, span: SandboxSpan, resolve: (end: SpanEnd) => void): void {
    switch (event.type) {
      case 'results': {
        const { results } = event;
        // An item that fails after resuming is retried with the next span.
        const [error] = results.errors;
        if (error !== undefined && this.#states.blames(this.#next))
          return this.#tell(
            this.#next,
            `The item failed after resuming from a checkpoint, so it restarts from an earlier point: ${error.message}`,
          );
        this.#collector.add(results, span);
        this.#computedMs += results.tookMs.reduce((sum, ms) => sum + ms, 0);
        this.#next += results.ends.length;
        this.#states.done(this.#next);
        this.#itemSince = this.needs.clock.now();
        this.#progress = null;
        this.needs.changed(false);
        if (this.#end < span.end && this.#next >= this.#end) resolve({ type: 'shortened' });
        if (this.#collector.bytes > runResultBytesMax || this.#collector.blobs >= runBlobsMax) resolve({ type: 'full' });
        return;
      }
      case 'checkpoint':
        if (event.index < this.#next) return undefined;
        this.#states.save(event);
        return this.#leaves === '' ? undefined : this.stop(this.#leaves);
      case 'progress':
        this.#progress = event.fraction;
        return this.needs.changed(false);
      case 'log':
        for (const { index, text } of event.lines) this.#tell(index, text);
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

export function loadableOf(id: JobId, manifest: JobManifest, code: Uint8Array | string, needs: Pick<RunNeeds, 'shared'>): Loadable {
  const shared = sharedFilesOf(manifest);
  const modules = preloadedModulesOf(manifest);
  const job: Loadable['job'] = {
    runtime: manifest.runtime,
    code,
    args: manifest.args,
    ...semanticsOf(id, manifest),
    itemMs: manifest.itemMs,
    ...(manifest.memoryMiB !== undefined && { memoryMiB: manifest.memoryMiB }),
    ...(shared.length > 0 && { shared: shared.map(({ role, path, bytes }) => ({ role, path, bytes })) }),
    ...(modules.length > 0 && { modules }),
    resultItemBytesMax: itemResultBytesMax,
    ...(hasCheckpoints(manifest) && { checkpoints: true }),
  };
  return { job, read: needs.shared(manifest) };
}

/** Items [next, end) of a span, clipped to it. The bytes are copied, because the whole buffer is sent to the sandbox. */
export function spanOf({ first, end: last, offset, inputs }: InputSpan, next: number, end: number, careful: boolean): SandboxSpan {
  const until = Math.min(end, last);
  if (inputs.kind === 'range' || (next === first && until === last)) return { first: next, end: until, offset, inputs, careful };
  const base = next === first ? 0 : inputs.ends[next - first - 1]!;
  const ends = inputs.ends.slice(next - first, until - first).map((value) => value - base);
  return { first: next, end: until, offset, inputs: { ...inputs, bytes: inputs.bytes.slice(base, base + ends.at(-1)!), ends }, careful };
}

/** Prefetches one value beyond the one in use. */
function ahead<T>(source: AsyncGenerator<T, void, void>): { peek(): Promise<void>; next(): Promise<T | undefined> } {
  const fetch = () => {
    const coming = source.next();
    coming.catch(() => undefined);
    return coming;
  };
  let coming = fetch();
  return {
    peek: async () => void (await coming),
    next: async () => {
      const { done, value } = await coming;
      if (done === true) return undefined;
      coming = fetch();
      return value;
    },
  };
}
