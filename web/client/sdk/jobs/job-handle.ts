// The local implementation of `Job`: adds to its view the changes that only the submitter may make.
import { jobOptions } from '../../api/job-spec.ts';
import { countItems, subtract } from '../../../lib/collections/range-list.ts';
import type { JobId } from '../../../lib/ids.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { failedRangesMax } from '../../../protocol/jobs/ledger-event.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { AppendQueue, jobClosed } from './append-queue.ts';
import type { LayerSpec } from '../../api/layer-spec.ts';
import { badInput, LullError, valueOf } from '../errors.ts';
import { throwIfStopped } from '../results/collect.ts';
import { moveItem } from './move-item.ts';
import {
  checkedExtension,
  checkIndices,
  checkRanges,
  checkWithdrawal,
} from '../argument-checks.ts';
import { checkValue } from '../spec/validate-spec.ts';
import type { Inputs, Job } from '../../api/types.ts';
import { resolveLayersFor } from '../spec/resolve-layers.ts';
import { stopJob } from '../release/stop-job.ts';
import { hasInputs } from '../results/new-round.ts';
import { removalMessages, throwIfRemoved } from '../release/removal.ts';
import { Transfers } from '../storage/transfers.ts';
import { rangesToRetry } from './ranges-to-retry.ts';
import { writeSetting, type Setting } from '../lib/write-setting.ts';
import { captureInputs, hasJobHandle, withJobId } from '../inputs/capture-inputs.ts';
import { listOf } from '../inputs/input-forms.ts';
import { CallOrder } from '../lib/call-order.ts';
import { snapshot } from '../lib/snapshot.ts';
import { isResultsInput } from '../../api/data.ts';
import { waitForEarlierJob } from '../inputs/earlier-job.ts';
import { JobView } from './job-view.ts';
import { extendsItself, hasWork, renewalOf } from '../../../protocol/jobs/job-life.ts';
import { extendJob, renewJob } from '../release/job-expiry.ts';
import { CallerHeartbeat } from '../release/caller-heartbeat.ts';
import { renewHolds } from '../release/file-holds.ts';
import { findRetentionRecord } from '../release/retention-records.ts';
import { isEvictable } from '../../../protocol/objects/retention.ts';

/**
 * The ledger waits for members and then for other groups, which can exceed the default timeout
 * while they are cut off.
 */
const settingTimeoutMs = 30_000;
const renewalRetryMs = 60_000;

export class JobHandle extends JobView implements Job {
  /** Only then is this the job's program, whose receipt of the results counts. */
  #isSubmittedHere = false;
  #isExtendedHere = false;
  #renewAt = 0;
  readonly #heartbeat = new CallerHeartbeat(this.host);
  readonly uploads = new Transfers(this.host, (sum, isBehind) =>
    this.lifecycle.report('upload', sum && { ...sum, isBehind }),
  );
  #appendQueue: AppendQueue | undefined;
  readonly #inputOrder = new CallOrder();

  get #appends(): AppendQueue {
    return (this.#appendQueue ??= new AppendQueue(
      () => this.host.bus(),
      () => this.lifecycle.summary!.id,
      async (inputs) => {
        const { manifest } = await this.lifecycle.loaded();
        // Only a sole caller knows its indices in advance. If another tab takes them after all, that
        // caller never releases them.
        const count = this.autoRelease.hasCaller ? listOf(inputs)?.length : undefined;
        const items: Range | undefined = count
          ? [this.itemCount, this.itemCount + count]
          : undefined;
        const uploaded = await this.host.upload(
          inputs,
          { ...manifest, expires: this.expiresAt },
          this.uploads.track,
          items,
        );
        this.addNotes(uploaded.notes ?? []);
        return uploaded;
      },
      () => this.lifecycle.report('isInputLost', true),
      () => this.poller.membersChanged(),
    ));
  }

  /** Summaries are throttled, but a caller must see its own append. */
  protected get itemCount(): number {
    const { items, open } = this.lifecycle.summary!;
    return Math.max(items, open ? (this.#appendQueue?.end ?? 0) : 0);
  }

  protected changed(): void {
    this.host.changed(this);
  }

  /** Call once the manifest is signed, which gives the job its id. */
  assignId(id: JobId): void {
    this.id = id;
    this.#isSubmittedHere = true;
    this.lifecycle.notify();
  }

  addNotes(notes: readonly string[]): void {
    this.inputNotes = [...new Set([...this.inputNotes, ...notes])];
  }

  update(summary: JobSummary): void {
    const before = this.lifecycle.summary;
    if (this.isRemoved || summary === before) return;
    this.name = summary.manifest.name;
    this.lifecycle.update(summary);
    if (before?.tail !== summary.tail || before.open !== summary.open)
      void this.#appendQueue?.check(summary.open);
  }

  /** Call when the job has left the ledger's memory. Frees what grows with its size. */
  compact(): void {
    this.output.dropReader();
    // Until its submitter is done with the job, a displaced append must be noticed.
    if (isEvictable(this.lifecycle.summary?.release)) this.#appendQueue = undefined;
  }

  /** Called periodically. Keeps the job from lapsing while it is waited for or runs. */
  renew(): void {
    const { isActive } = this.output.streams;
    if (isActive) this.autoRelease.renewLease();
    const { summary } = this.lifecycle;
    if (summary === undefined || hasEnded(this)) return;
    this.#heartbeat.sendIfDue(summary);
    // A program behind a port waits unseen. A gateway's forgotten jobs are paused or idle.
    const mayWaitUnseen = this.#isSubmittedHere && !this.host.runsCode && hasWork(summary);
    const isOwn = summary.manifest.submitter === this.host.bus().self.identity;
    const isTended = isOwn && extendsItself(summary, this.host.wall());
    if (!(isActive || this.isAwaited || mayWaitUnseen || isTended)) return;
    const until = renewalOf(summary, this.host.wall());
    if (until === undefined || this.host.now() < this.#renewAt) return;
    this.#renewAt = this.host.now() + renewalRetryMs;
    void this.#requireSubmitter()
      .then(() => renewJob(this.host.bus(), summary, until, this.host.wall()))
      .then(() => this.extended(until))
      .catch(() => this.lifecycle.checkExpired());
  }

  /** Called when the job's expiry has been postponed. */
  protected async extended(_until: number): Promise<void> {}

  /**
   * Keeps the job until its rerun `expires`. Returns its own items without a successful result, as
   * `ranges` of its input and as the `indices` that their code saw.
   */
  async beginRerun(expires: number): Promise<{ ranges: Range[]; indices: Uint32Array }> {
    const summary = await this.#requireSubmitter();
    const { state, items } = summary;
    if (!hasEnded(summary))
      throw new LullError('refused', `The earlier job is ${state}, so its items cannot be rerun.`);
    const succeeded = (await this.output.reader.spans(0, items))
      .filter(({ outcome }) => outcome === 'ok')
      .map(({ range }) => range);
    const ranges = subtract([[0, items]], succeeded);
    if (ranges.length === 0) throw badInput('The earlier job has no failed items.');
    await this.extend(expires);
    const indices = new Uint32Array(countItems(ranges));
    let at = 0;
    for (const [first, end] of ranges)
      for (let item = first; item < end; item++) indices[at++] = item;
    return { ranges, indices };
  }

  async pause(): Promise<void> {
    await this.#writeSetting({ paused: true }, ({ state }) => state === 'paused');
  }
  async resume(): Promise<void> {
    await this.#heartbeat.detachOthers(await this.#requireSubmitter());
    await this.#writeSetting(
      { paused: false },
      ({ state, activity }) => state !== 'paused' || activity.kind === 'suspended',
    );
    if (this.state === 'paused') throw new LullError('refused', this.reason);
  }
  async attach(): Promise<void> {
    const summary = await this.#requireSubmitter();
    if (!hasEnded(summary)) await this.#heartbeat.attach(summary);
  }
  async cancel(): Promise<void> {
    if (this.submission && (await this.abortSubmission())) return;
    await this.#writeSetting({ cancelled: true }, ({ state }) => state === 'cancelled');
    await stopJob(this.host.bus(), this.lifecycle.summary!, 'cancelled');
  }
  async delete(): Promise<void> {
    // Other stores may still have a job that this one has evicted.
    const isOwnRemoved = this.isRemoved && this.submitter === this.host.bus().self.identity;
    const summary = isOwnRemoved ? this.lifecycle.summary! : await this.#requireSubmitter();
    if (!hasEnded(summary)) await this.cancel();
    await stopJob(this.host.bus(), summary, 'deleted');
    this.lifecycle.markRemoved(removalMessages.deleted);
  }
  async extend(until?: Date | number | string): Promise<void> {
    const extendedTo = checkedExtension(until, this.host.wall());
    const summary = await this.#requireSubmitter();
    // Like an expiry that was chosen at submission, it also keeps what has been received.
    this.#isExtendedHere = true;
    await extendJob(this.host.bus(), summary, { extendedTo, evictableAt: null });
    const release = await findRetentionRecord(this.host.bus(), summary);
    this.update({ ...this.lifecycle.summary!, ...(release && { release }) });
    await this.extended(extendedTo);
  }
  async acknowledge(): Promise<void> {
    if (this.#isSubmittedHere && !this.#isExtendedHere && this.lifecycle.summary !== undefined)
      await this.autoRelease.acknowledge();
  }
  async release(given: Parameters<Job['release']>[0]): Promise<void> {
    const ranges = snapshot(given);
    await this.#requireSubmitter();
    checkRanges(ranges, this.itemCount);
    await this.autoRelease.release(ranges);
  }
  async withdraw(given: Parameters<Job['withdraw']>[0]): Promise<void> {
    const withdrawal = snapshot(given);
    const { manifest } = await this.#requireSubmitter();
    checkWithdrawal(withdrawal, this.itemCount);
    if (!manifest.open && withdrawal.ranges.length > 0)
      throw badInput('Only items of a job that was submitted open can be withdrawn.');
    await this.withdrawals.add(withdrawal);
  }
  async move(index: number): Promise<boolean> {
    checkIndices([index]);
    const { id } = await this.#requireSubmitter();
    return moveItem(this.host.bus(), id, index);
  }

  async setLayers(given: readonly LayerSpec[]): Promise<void> {
    checkValue('layers', jobOptions.layers, given);
    const specs = snapshot(given);
    const { manifest, layers: current } = await this.#requireSubmitter();
    if (current === undefined)
      throw badInput(
        'The job was submitted without layers, so they cannot be changed. Submit it with layers: [].',
      );
    const layers = await resolveLayersFor(this.host.bus(), manifest, specs);
    await this.#writeSetting(
      { layers },
      (summary) => JSON.stringify(summary.layers) === JSON.stringify(layers),
    );
  }

  async setPriority(priority: number): Promise<void> {
    checkValue('priority', jobOptions.priority, priority);
    await this.#writeSetting({ priority }, (summary) => summary.priority === priority);
  }

  async append(given: Inputs | readonly unknown[]): Promise<number> {
    const captured = captureInputs(given);
    const first = await this.#inputOrder.run(async (placed) => {
      const inputs = hasJobHandle(captured) ? await withJobId(captured) : captured;
      const { id } = await this.#requireSubmitter();
      if (isResultsInput(inputs) && this.open)
        await waitForEarlierJob(inputs, this.host.find, { id });
      throwIfStopped(this);
      if (!this.open) throw jobClosed();
      const appending = this.#appends.append(inputs);
      placed();
      return this.lifecycle.explainDelay(appending);
    });
    this.changed();
    return first;
  }

  async close(): Promise<void> {
    await this.#inputOrder.run(async (placed) => {
      await this.#requireSubmitter();
      const closing = this.#appends.close();
      placed();
      await Promise.all([this.lifecycle.explainDelay(closing), this.withdrawals.flush()]);
    });
    await this.autoRelease.markClosed();
  }

  async retry(given?: readonly number[]): Promise<void> {
    const indices = snapshot(given);
    checkIndices(indices);
    const { items } = await this.lifecycle.loaded();
    const ranges = rangesToRetry(await this.output.reader.spans(0, items), items, indices);
    const summary = await this.#requireSubmitter();
    const bus = this.host.bus();
    const lacksInputs = async () => !(await hasInputs(bus, summary, ranges));
    await throwIfRemoved(bus, summary, ranges, this.host.wall(), lacksInputs);
    await this.autoRelease.retain();
    await this.#heartbeat.detachOthers(summary);
    if (isEvictable(summary.release)) await renewHolds(bus, summary, this.expiresAt);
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
