// The half of a local `Job` that anybody may use: its state, results, input and code. Its state
// machine is drawn in job-lifecycle.ts.
import type { IdentityId, JobId } from '../../../lib/ids.ts';
import { RangeSet } from '../../../lib/collections/range-map.ts';
import { hasEnded, wasStopped } from '../../../protocol/jobs/terminal-states.ts';
import { groupNameOf } from '../../../lib/identity/generated-names.ts';
import type { TableCell } from '../../../data/values/table-cell.ts';
import { cellsOf } from '../../../data/values/table-row-codec.ts';
import { decodeItemForPython } from '../../../data/values/python/decode-item.ts';
import { reduceSemanticsOf } from '../../../protocol/sandbox/clock-and-seed-semantics.ts';
import { sharedFilesOf } from '../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { allValues, jobEndedError, shortfallError } from '../results/collect.ts';
import { readItemInputs, type ValueDecoder } from '../inputs/read-item-input.ts';
import { Listeners } from '../lib/listeners.ts';
import { fetchObjectText } from '../storage/put-get-objects.ts';
import { overviewOf } from '../status/overview.ts';
import { fetchReduceStep, PackedValues, runReduceStep } from '../results/reduce-step.ts';
import { checkItemRange } from '../argument-checks.ts';
import { queryJobStatus, type Renumber } from '../status/job-status.ts';
import { TimingReader } from '../status/timing-reader.ts';
import type {
  Job,
  JobState,
  Overview,
  Progress,
  ReduceOptions,
  Result,
  StreamOptions,
  JobStatus,
  JobTiming,
} from '../../api/types.ts';
import type { Finding } from '../../api/usage-types.ts';
import { jobFindings } from '../status/anomaly-findings.ts';
import { AutoRelease } from '../release/auto-release.ts';
import { JobResults } from '../results/job-results.ts';
import type { JobActivity } from '../../../protocol/jobs/activity.ts';
import { describeActivity } from '../../../data/text/describe-activity.ts';
import type { JobHost } from './job-host.ts';
import { JobLifecycle } from './job-lifecycle.ts';
import { JobOutput, type ReadOptions } from './job-output.ts';
import { JobPoller } from './job-poller.ts';
import { noProgress } from './job-snapshot.ts';
import { decodeArgs } from '../lib/decode-args.ts';
import { jobExpiry } from '../../../protocol/jobs/job-life.ts';
import { jobLifeMsDefault } from '../../../protocol/limits.ts';
import { undecidedCount } from '../../../protocol/jobs/item-counts.ts';
import { Withdrawals } from './withdrawals.ts';

export abstract class JobView extends JobResults {
  protected inputNotes: readonly string[] = [];
  /** Whether a caller has asked for `done`. */
  protected isAwaited = false;
  readonly lifecycle: JobLifecycle;
  readonly poller: JobPoller;
  readonly withdrawals: Withdrawals;
  protected readonly output: JobOutput;
  protected readonly autoRelease = new AutoRelease(
    { bus: () => this.host.bus(), wall: () => this.host.wall() },
    () => ({ ...this.lifecycle.summary!, items: this.itemCount }),
  );
  readonly #listeners = new Listeners();
  readonly #timing: TimingReader;

  constructor(
    protected readonly host: JobHost,
    public id: JobId | '',
    public name: string,
    private readonly handleCreatedAt: number,
  ) {
    super();
    this.lifecycle = new JobLifecycle(host, () => {
      this.changed();
      this.#listeners.notify();
    });
    this.poller = new JobPoller(host, this.lifecycle, () => this.#listeners.size > 0);
    this.#timing = new TimingReader(host);
    this.withdrawals = new Withdrawals(host, this.lifecycle);
    this.output = new JobOutput(host, this.lifecycle, this.autoRelease, this.withdrawals);
  }

  protected abstract get itemCount(): number;
  /** Tells the host that the job's snapshot may have changed. */
  protected abstract changed(): void;

  get state(): JobState {
    return this.lifecycle.state;
  }
  get activity(): JobActivity {
    return this.lifecycle.activity;
  }
  get reason(): string {
    return describeActivity(this.activity);
  }
  get open(): boolean {
    return this.lifecycle.open;
  }
  get closable(): boolean {
    return this.poller.closable;
  }
  get ready(): Promise<void> {
    return this.lifecycle.promises.ready.promise;
  }
  get done(): Promise<JobState> {
    this.isAwaited = true;
    this.feed?.ignoreReaders();
    return this.lifecycle.promises.done.promise;
  }
  get isRemoved(): boolean {
    return this.lifecycle.phase === 'removed';
  }
  get uploadedShare(): number | undefined {
    const { activity } = this;
    return activity.kind === 'uploading' ? activity.doneBytes / activity.totalBytes : undefined;
  }
  get args(): unknown {
    return decodeArgs(this.lifecycle.summary?.manifest.args);
  }
  get submitter(): IdentityId {
    return this.lifecycle.summary?.manifest.submitter ?? this.host.bus().self.identity;
  }
  get hasReduce(): boolean {
    return this.lifecycle.summary !== undefined && this.lifecycle.summary.manifest.reduce !== null;
  }
  get createdAt(): number {
    return this.lifecycle.summary?.manifest.createdAt ?? this.handleCreatedAt;
  }
  get expiresAt(): number {
    const { summary } = this.lifecycle;
    return summary === undefined ? this.createdAt + jobLifeMsDefault : jobExpiry(summary);
  }
  get notes(): readonly string[] {
    return this.inputNotes;
  }
  get noteKinds(): readonly 'input'[] {
    return this.notes.map(() => 'input');
  }

  get progress(): Progress {
    const summary = this.lifecycle.summary;
    if (summary === undefined) return noProgress;
    const { committed, failed, withdrawn, computedLocally, reused, ratePerSecond } = summary;
    const items = this.itemCount;
    const left = undecidedCount({ items, committed, failed, withdrawn });
    const etaSeconds =
      left > 0 && ratePerSecond > 0 ? left / ratePerSecond : left > 0 || this.open ? null : 0;
    return {
      items,
      committed,
      running: hasEnded(this) ? 0 : Math.min(this.poller.claimed, left),
      failed,
      ...(withdrawn && { withdrawn }),
      ...(computedLocally && { computedLocally }),
      ...(reused && { reused }),
      ratePerSecond,
      etaSeconds,
    };
  }

  /** Call when these items have been decided. */
  decided(ranges: readonly Range[]): void {
    this.output.decided(ranges);
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** This is the one place that decides whether a reader is complete, also for remote handles. */
  protected async *read(options: StreamOptions): AsyncGenerator<Result, void> {
    // A program does not miss the items that it has released or withdrawn itself.
    const covered = new RangeSet();
    if (options.order === 'completed')
      for (const range of this.autoRelease.received) covered.add(...range);
    let received = 0;
    for await (const result of this.readStored(options)) {
      covered.add(result.index, result.index + 1);
      received++;
      yield result;
    }
    // Even a partial reader must learn that the code cannot be loaded.
    if (received === 0 && this.state === 'failed') throw jobEndedError(this);
    if (options.partial) return;
    if (this.withdrawals.isUsed)
      for (const range of await this.withdrawals.ranges()) covered.add(...range);
    // A job may lack items, rather than results: if it stopped while open, or closed too soon.
    const lacksItems =
      (wasStopped(this) && this.lifecycle.summary!.open) || this.activity.kind === 'input-lost';
    if (lacksItems || covered.size < this.progress.items)
      throw shortfallError(this, received, lacksItems);
  }

  /** Yields the stored results, and ends without an error if the job stops. */
  readStored(options: ReadOptions): AsyncGenerator<Result, void> {
    return this.output.stream(options);
  }

  readAvailable(from: number, max: number, decode?: ValueDecoder): Promise<Result[]> {
    return this.output.peek(from, max, decode);
  }

  protected async runReduceStep(options: ReduceOptions): Promise<unknown> {
    const summary = await this.lifecycle.loaded();
    const bus = this.host.bus();
    const program = await fetchReduceStep(bus, summary);
    const values = await allValues(this, this.stream({ encoded: true }), options.onProgress);
    return runReduceStep(bus, program, summary.manifest.args, new PackedValues(values));
  }

  async source(): ReturnType<Job['source']> {
    const { id, manifest } = await this.lifecycle.loaded();
    const { runtime, code, reduce, rerun } = manifest;
    const packages = sharedFilesOf(manifest).filter(({ role }) => role === 'package');
    return {
      runtime,
      ...(packages.length > 0 && { packages: packages.map(({ path }) => path) }),
      code: await fetchObjectText(this.host.bus(), code),
      reduce: reduce === null ? null : await fetchObjectText(this.host.bus(), reduce),
      ...(reduce !== null && { reduceSemantics: reduceSemanticsOf(id, manifest) }),
      ...(rerun && { rerun: { of: rerun.of, origin: rerun.origin.job } }),
    };
  }

  async overview(): Promise<Overview> {
    const summary = await this.lifecycle.loaded();
    return overviewOf(this.host.bus(), summary, this.output.reader, (peer) =>
      this.host.identityOf(peer),
    );
  }

  status(): Promise<JobStatus> {
    return this.queryStatus((range) => range);
  }

  protected async queryStatus(renumber: Renumber): Promise<JobStatus> {
    const { id, away, home } = await this.lifecycle.loaded();
    const [status, timing] = await Promise.all([
      queryJobStatus(this.host.bus(), id, renumber),
      this.timing().catch(() => undefined),
    ]);
    return {
      ...status,
      ...(away && { homeGroup: groupNameOf(home) }),
      ...(timing?.advice && { advice: timing.advice }),
    };
  }

  async timing(): Promise<JobTiming> {
    return this.#timing.read(await this.lifecycle.loaded());
  }

  async findings(): Promise<Finding[]> {
    const summary = await this.lifecycle.loaded();
    return jobFindings(this.host.bus(), summary.id, hasEnded(summary));
  }

  inputs(from: number, max: number): Promise<unknown[]> {
    return this.readInputs(from, max);
  }

  encodedInputs(from: number, max: number): Promise<unknown[]> {
    return this.readInputs(from, max, decodeItemForPython);
  }

  async readInputs(from: number, max: number, decode?: ValueDecoder): Promise<unknown[]> {
    checkItemRange(from, max);
    const { id, manifest } = await this.lifecycle.loaded();
    const end = Math.max(from, Math.min(this.itemCount, from + max));
    return readItemInputs(this.host.bus(), id, manifest, [from, end], decode);
  }

  async cells(from: number, max: number): Promise<(readonly TableCell[] | null)[]> {
    return (await this.inputs(from, max)).map((item) => cellsOf(item) ?? null);
  }
}
