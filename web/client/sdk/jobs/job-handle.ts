// The local implementation of `Job`. Its state machine is drawn in job-lifecycle.ts.
import { jobOptions } from '../../api/job-spec.ts';
import type { IdentityId, JobId } from '../../../kernel/lib/ids.ts';
import { hasEnded } from '../../../kernel/lib/jobs/terminal-states.ts';
import { groupNameOf } from '../../../kernel/lib/identity/generated-names.ts';
import type { TableCell } from '../../../data/values/table-cell.ts';
import { cellsOf } from '../../../data/values/table-row-codec.ts';
import { decodeItemForPython } from '../../../data/values/python/decode-item.ts';
import type { JobSummary } from '../../../kernel/protocol/contracts/ledger.ts';
import { reduceSemanticsOf } from '../../../kernel/protocol/sandbox/clock-and-seed-semantics.ts';
import { failedRangesMax } from '../../../kernel/protocol/jobs/ledger-event.ts';
import type { Range } from '../../../kernel/protocol/schemas.ts';
import { AppendQueue } from './append-queue.ts';
import type { LayerSpec } from '../../api/layer-spec.ts';
import { badInput, LullError, valueOf } from '../errors.ts';
import { allValues, throwIfStopped } from '../results/collect.ts';
import {
  readItemInput,
  type ValueDecoder,
  type InputPageCache,
} from '../inputs/read-item-input.ts';
import { Listeners } from '../lib/listeners.ts';
import { fetchObjectText } from '../storage/put-get-objects.ts';
import { moveItem } from './move-item.ts';
import { overviewOf } from '../status/overview.ts';
import { runReduceStep } from '../results/reduce-step.ts';
import { checkIndices, checkItemRange, checkRanges } from '../argument-checks.ts';
import { checkValue } from '../spec/validate-spec.ts';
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
} from '../../api/types.ts';
import type { Finding } from '../../api/usage-types.ts';
import { jobFindings } from '../status/anomaly-findings.ts';
import { resolveLayersFor } from '../spec/resolve-layers.ts';
import { AutoRelease } from '../release/auto-release.ts';
import { dropJob } from '../release/discard-cancelled.ts';
import { hasInputs } from '../results/new-round.ts';
import { deletedReason, throwIfRemoved } from '../release/removal.ts';
import { JobResults } from '../results/job-results.ts';
import type { JobActivity } from '../../../kernel/lib/jobs/activity.ts';
import { describeActivity } from '../../../data/text/describe-activity.ts';
import { Transfers } from '../storage/transfers.ts';
import type { JobHost } from './job-host.ts';
import { JobLifecycle } from './job-lifecycle.ts';
import { JobOutput } from './job-output.ts';
import { JobPoller } from './job-poller.ts';
import { noProgress } from './job-snapshot.ts';
import { rangesToRetry } from './ranges-to-retry.ts';
import { writeSetting, type Setting } from '../lib/write-setting.ts';
import { decodeArgs } from '../lib/decode-args.ts';
import { inputsOf, listOf } from '../inputs/input-forms.ts';

/**
 * The ledger waits for members and then for other groups, which can exceed the default timeout
 * while they are cut off.
 */
const settingTimeoutMs = 30_000;

export class JobHandle extends JobResults implements Job {
  notes: readonly string[] = [];
  readonly lifecycle: JobLifecycle;
  readonly poller: JobPoller;
  readonly uploads: Transfers;
  readonly #output: JobOutput;
  readonly #autoRelease = new AutoRelease(
    { bus: () => this.host.bus(), wall: () => this.host.wall() },
    () => ({ ...this.lifecycle.summary!, items: this.#items }),
  );
  readonly #appends = new AppendQueue(
    () => this.host.bus(),
    () => this.lifecycle.summary!.id,
    async (inputs) => {
      const { manifest } = await this.lifecycle.loaded();
      // Only a sole caller knows its indices in advance. If another tab takes them after all, that
      // caller never releases them.
      const count = this.#autoRelease.hasCaller ? listOf(inputs)?.length : undefined;
      const items: Range | undefined = count ? [this.#items, this.#items + count] : undefined;
      const uploaded = await this.host.upload(inputs, manifest, this.uploads.track, items);
      this.addNotes(uploaded.notes ?? []);
      return uploaded;
    },
    () => this.lifecycle.report('isInputLost', true),
    () => this.poller.membersChanged(),
  );
  readonly #listeners = new Listeners();

  constructor(
    private readonly host: JobHost,
    public id: JobId | '',
    public name: string,
    private readonly handleCreatedAt: number,
  ) {
    super();
    this.lifecycle = new JobLifecycle(host, () => {
      host.changed(this);
      this.#listeners.notify();
    });
    this.poller = new JobPoller(host, this.lifecycle, () => this.#listeners.size > 0);
    this.uploads = new Transfers(host, (sum, isBehind) =>
      this.lifecycle.report('upload', sum && { ...sum, isBehind }),
    );
    this.#output = new JobOutput(host, this.lifecycle, this.#autoRelease);
  }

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

  /** Summaries are throttled, but a caller must see its own append. */
  get #items(): number {
    const { items, open } = this.lifecycle.summary!;
    return Math.max(items, open ? this.#appends.end : 0);
  }

  get progress(): Progress {
    const summary = this.lifecycle.summary;
    if (summary === undefined) return noProgress;
    const { committed, failed, ratePerSecond } = summary;
    const items = this.#items;
    const left = items - committed - failed;
    const etaSeconds =
      left > 0 && ratePerSecond > 0 ? left / ratePerSecond : left > 0 || this.open ? null : 0;
    return {
      items,
      committed,
      running: hasEnded(this) ? 0 : Math.min(this.poller.claimed, left),
      failed,
      ratePerSecond,
      etaSeconds,
    };
  }

  /** Call once the manifest is signed, which gives the job its id. */
  assignId(id: JobId): void {
    this.id = id;
    this.lifecycle.notify();
  }

  addNotes(notes: readonly string[]): void {
    this.notes = [...new Set([...this.notes, ...notes])];
  }

  update(summary: JobSummary): void {
    const before = this.lifecycle.summary;
    if (this.isRemoved || summary === before) return;
    this.name = summary.manifest.name;
    this.lifecycle.update(summary);
    if (before?.tail !== summary.tail || before.open !== summary.open)
      void this.#appends.check(summary.open);
  }

  /** Call when these items have been decided. */
  decided(ranges: readonly Range[]): void {
    this.#output.streams.decided(ranges);
  }

  /** Called periodically. */
  renewLease(): void {
    if (this.#output.streams.isActive) this.#autoRelease.renewLease();
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  stream(options?: StreamOptions): AsyncGenerator<Result, void> {
    return this.#output.stream(this, options);
  }

  peek(from: number, max: number): Promise<Result[]> {
    return this.#output.peek(from, max);
  }

  protected async runReduceStep(options: ReduceOptions): Promise<unknown> {
    const { id, manifest } = await this.lifecycle.loaded();
    if (manifest.reduce === null) throw new LullError('not-found', 'This job has no reduce step.');
    const bus = this.host.bus();
    const code = await fetchObjectText(bus, manifest.reduce);
    const program = {
      ...reduceProgram(manifest, code),
      ...(manifest.v >= 3 && { semantics: reduceSemanticsOf(id, manifest) }),
    };
    const values = await allValues(this, options.onProgress, this.stream({ encoded: true }));
    return runReduceStep(bus, program, manifest.args, values);
  }

  async source(): ReturnType<Job['source']> {
    const { id, manifest } = await this.lifecycle.loaded();
    const { runtime, code, reduce } = manifest;
    const { seeded, seed } = reduceSemanticsOf(id, manifest);
    return {
      runtime,
      code: await fetchObjectText(this.host.bus(), code),
      reduce: reduce === null ? null : await fetchObjectText(this.host.bus(), reduce),
      ...(seeded && { reduceSeed: seed }),
    };
  }

  async overview(): Promise<Overview> {
    const summary = await this.lifecycle.loaded();
    return overviewOf(this.host.bus(), summary, this.#output.reader, (peer) =>
      this.host.identityOf(peer),
    );
  }

  async status(): Promise<JobStatus> {
    const { id, away, home } = await this.lifecycle.loaded();
    return {
      ...(await queryJobStatus(this.host.bus(), id)),
      ...(away && { homeGroup: groupNameOf(home) }),
    };
  }

  async standing(): Promise<Standing> {
    return toStanding(await this.status());
  }

  async findings(): Promise<Finding[]> {
    const summary = await this.lifecycle.loaded();
    return jobFindings(this.host.bus(), summary.id, hasEnded(summary));
  }

  inputs(from: number, max: number): Promise<unknown[]> {
    return this.#inputs(from, max);
  }

  encodedInputs(from: number, max: number): Promise<unknown[]> {
    return this.#inputs(from, max, decodeItemForPython);
  }

  async #inputs(from: number, max: number, decode?: ValueDecoder): Promise<unknown[]> {
    checkItemRange(from, max);
    const { id, items, manifest } = await this.lifecycle.loaded();
    const indices = Array.from(
      { length: Math.max(0, Math.min(items, from + max) - from) },
      (_, i) => from + i,
    );
    const pages: InputPageCache = new Map();
    return Promise.all(
      indices.map((index) => readItemInput(this.host.bus(), id, manifest, index, pages, decode)),
    );
  }

  async cells(from: number, max: number): Promise<(readonly TableCell[] | null)[]> {
    return (await this.inputs(from, max)).map((item) => cellsOf(item) ?? null);
  }

  async pause(): Promise<void> {
    await this.#writeSetting({ paused: true }, ({ state }) => state === 'paused');
  }
  async resume(): Promise<void> {
    await this.#writeSetting(
      { paused: false },
      ({ state, activity }) => state !== 'paused' || activity.kind === 'suspended',
    );
    if (this.state === 'paused') throw new LullError('refused', this.reason);
  }
  async cancel(): Promise<void> {
    await this.#writeSetting({ cancelled: true }, ({ state }) => state === 'cancelled');
    await dropJob(this.host.bus(), this.lifecycle.summary!, 'discarded');
  }
  async delete(): Promise<void> {
    // Other stores may still have a job that this one has evicted.
    const isOwnRemoved = this.isRemoved && this.submitter === this.host.bus().self.identity;
    const summary = isOwnRemoved ? this.lifecycle.summary! : await this.#requireSubmitter();
    if (!hasEnded(summary)) await this.cancel();
    await dropJob(this.host.bus(), summary, 'deleted');
    this.lifecycle.markRemoved(deletedReason);
  }
  async acknowledge(): Promise<void> {
    if (this.lifecycle.summary !== undefined) await this.#autoRelease.acknowledge();
  }
  async release(ranges: Parameters<Job['release']>[0]): Promise<void> {
    await this.#requireSubmitter();
    checkRanges(ranges, this.#items);
    await this.#autoRelease.release(ranges);
  }
  async move(index: number): Promise<boolean> {
    checkIndices([index]);
    const { id } = await this.#requireSubmitter();
    return moveItem(this.host.bus(), id, index);
  }

  async setLayers(specs: readonly LayerSpec[]): Promise<void> {
    checkValue('layers', jobOptions.layers, specs);
    if (this.lifecycle.summary?.layers === undefined)
      throw badInput(
        'The job was submitted without layers, so they cannot be changed. Submit it with layers: [].',
      );
    const layers = await resolveLayersFor(this.host.bus(), this.lifecycle.summary.manifest, specs);
    await this.#writeSetting(
      { layers },
      (summary) => JSON.stringify(summary.layers) === JSON.stringify(layers),
    );
  }

  async setPriority(priority: number): Promise<void> {
    checkValue('priority', jobOptions.priority, priority);
    await this.#writeSetting({ priority }, (summary) => summary.priority === priority);
  }

  async append(inputs: Inputs | readonly unknown[]): Promise<number> {
    await this.#requireSubmitter();
    throwIfStopped(this);
    if (!this.open) throw new LullError('job-ended', 'The job is closed.');
    const first = await this.#appends.append(inputsOf(inputs));
    this.host.changed(this);
    return first;
  }

  async close(): Promise<void> {
    await this.#requireSubmitter();
    await this.#appends.close();
    await this.#autoRelease.markClosed();
  }

  async retry(indices?: readonly number[]): Promise<void> {
    checkIndices(indices);
    const { items } = await this.lifecycle.loaded();
    const ranges = rangesToRetry(await this.#output.reader.spans(0, items), items, indices);
    const summary = await this.#requireSubmitter();
    const bus = this.host.bus();
    const lacksInputs = async () => !(await hasInputs(bus, summary, ranges));
    await throwIfRemoved(bus, summary, ranges, this.host.wall(), lacksInputs);
    await this.#autoRelease.retain();
    for (let at = 0; at < ranges.length; at += failedRangesMax)
      await this.#writeSetting({
        round: { round: 1, ranges: ranges.slice(at, at + failedRangesMax) },
      });
    await this.lifecycle.waitUntil(() => !hasEnded(this));
  }

  /** @throws LullError 'refused' unless this identity is the submitter */
  async #requireSubmitter(): Promise<JobSummary> {
    const summary = await this.lifecycle.loaded();
    if (summary.manifest.submitter !== this.host.bus().self.identity)
      throw new LullError('refused', 'Only the submitter of the job may change it.');
    return summary;
  }

  async #writeSetting(
    change: Setting,
    isPublished: (summary: JobSummary) => boolean = () => true,
  ): Promise<void> {
    const { id } = await this.#requireSubmitter();
    const reply = await writeSetting(this.host.bus(), id, change, { timeoutMs: settingTimeoutMs });
    valueOf(reply, 'The change could not be recorded');
    await this.lifecycle.waitUntil((summary) => hasEnded(this) || isPublished(summary));
  }
}
