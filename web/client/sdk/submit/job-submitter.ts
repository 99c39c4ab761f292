// Submits a job: validates, prepares, stores, announces and queues it, then waits until other peers
// hold it. Donors start while large data is still being sent.
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import type { JobId } from '../../../lib/ids.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { callTimeoutMs, jobsPublishEveryMs } from '../../../protocol/limits.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import { retentionOf } from '../../../protocol/objects/retention.ts';
import { throwIfAborted, unlessAborted, valueOf } from '../errors.ts';
import type { SharedFileInput } from '../inputs/list-shared-files.ts';
import { hasJobHandle, withJobId } from '../inputs/capture-inputs.ts';
import type { KernelHost } from '../host/kernel-host.ts';
import type { KernelMonitor } from '../host/kernel-monitor.ts';
import type { JobHandle } from '../jobs/job-handle.ts';
import type { JobRegistry } from '../jobs/job-registry.ts';
import { withResolvedLayers } from '../spec/resolve-layers.ts';
import { fetchObjectBytes, objectIdOf } from '../storage/put-get-objects.ts';
import { StagedUploads } from '../storage/staged-uploads.ts';
import { preparationOf } from '../runtimes/preparation.ts';
import { chooseCheck } from './default-check.ts';
import { JobQuota } from './job-quota.ts';
import { JobUploads } from './job-uploads.ts';
import { checkSpec } from '../spec/validate-spec.ts';
import { callSemaphore } from '../lib/call-semaphore.ts';
import { isEarlierInput, isResultsInput } from '../../api/data.ts';
import { waitForEarlierJob } from '../inputs/earlier-job.ts';
import type { JobSpec } from '../../api/types.ts';
import { uploadJob, type JobUploadDeps } from './upload-job.ts';
import type { Preflight } from '../functions/preflight.ts';
import { writeSetting } from '../lib/write-setting.ts';

const closableMsMax = 15_000;
/** Its caller stays anyway, and stores that are half full leave its input there. */
const transientClosableMsMax = 2_000;
/**
 * Polling is cheap: other peers are queried only once this tab believes that they have the data.
 */
const closablePollMs = 100;
/** Further submissions queue here, because the services accept only so many requests. */
const concurrentSubmissionsMax = 16;

export class JobSubmitter {
  readonly #submissions = callSemaphore(concurrentSubmissionsMax);
  readonly #quota: JobQuota;
  readonly #uploadDeps: JobUploadDeps;

  constructor(
    private readonly host: KernelHost,
    private readonly kernel: KernelMonitor,
    private readonly jobs: JobRegistry,
    private readonly preflight: Preflight,
  ) {
    this.#quota = new JobQuota(() =>
      jobs
        .ownLoaded()
        .filter(
          ({ release, items }) =>
            retentionOf({ release, itemCount: items }, host.clock.wall()).verdict === 'keep',
        )
        .map(({ state }) => state),
    );
    this.#uploadDeps = {
      host,
      findJob: jobs.find,
      readObject: (ref) =>
        kernel.retryOnRestart(() => fetchObjectBytes(host.bus(), objectIdOf(ref))),
    };
  }

  /** Returns the job's handle immediately. Its `ready` settles when the submission does. */
  start(spec: JobSpec, fn?: object): JobHandle {
    const isRerun = isEarlierInput(spec.inputs) && spec.inputs.failed === true;
    const handle = this.jobs.createHandle(spec.name, isRerun);
    if (spec.signal) spec = { ...spec, signal: handle.lifecycle.promises.untilEnded(spec.signal) };
    const submitting = this.#submit(handle, spec, fn);
    void unlessAborted(submitting, spec.signal)
      .catch(async (error: unknown) => {
        // An aborted submission should be undone before its caller hears, but a disk may hang.
        await waitAtMost(this.host.clock, callTimeoutMs, submitting);
        throw error;
      })
      .then(
        () => handle.lifecycle.markSubmitted(),
        (error: unknown) => handle.lifecycle.failSubmission(error),
      );
    return handle;
  }

  async #submit(handle: JobHandle, spec: JobSpec, fn: object | undefined): Promise<void> {
    spec = { ...spec, ...(await this.preflight.modulesOf(spec, fn)) };
    if (hasJobHandle(spec.inputs)) spec = { ...spec, inputs: await withJobId(spec.inputs) };
    await this.host.started;
    if (isResultsInput(spec.inputs)) {
      // A mistake in the options must not wait for the earlier job.
      checkSpec(spec);
      await waitForEarlierJob(spec.inputs, this.jobs.find, {
        signal: spec.signal,
        report: (message) => handle.lifecycle.report('earlierJob', message),
      });
    }
    const staged = new StagedUploads(this.host, handle.uploads.track);
    const uploads = new JobUploads(this.host, spec, staged);
    try {
      const announce = () => handle.lifecycle.explainDelay(this.#announce(handle, spec, uploads));
      await this.#quota.take(() => this.#submissions.run(announce));
      await this.#finishUploads(handle, staged, spec.signal);
      await this.#waitUntilClosable(
        handle,
        spec.transient === true ? transientClosableMsMax : closableMsMax,
      );
      throwIfAborted(spec.signal);
    } catch (error) {
      // A job that is already announced must not run after the caller has received an error.
      if (handle.id !== '') await writeSetting(this.host.bus(), handle.id, { cancelled: true });
      await uploads.release(handle.id);
      throw error;
    }
    spec.signal?.addEventListener('abort', () => void handle.cancel().catch(() => undefined), {
      once: true,
    });
  }

  /** Stores, signs, announces and queues the job. */
  async #announce(handle: JobHandle, spec: JobSpec, uploads: JobUploads): Promise<void> {
    const { host, kernel, jobs } = this;
    throwIfAborted(spec.signal);
    const check = chooseCheck(spec, host);
    checkSpec({ ...spec, redundancy: check.redundancy });
    const resolved = {
      ...(await kernel.retryOnRestart(() => withResolvedLayers(host.bus(), spec))),
      ...check,
    };
    const files = await this.#prepareFiles(resolved, (message) =>
      handle.lifecycle.report('preparation', message),
    );
    const { manifest, notes } = await kernel.retryOnRestart(() =>
      uploads.staged.abandonOnError(() =>
        uploadJob(this.#uploadDeps, resolved, files, uploads, handle.lifecycle),
      ),
    );
    handle.addNotes(notes);
    throwIfAborted(spec.signal);
    jobs.submitting.set(manifest.nonce, handle);
    try {
      const created = valueOf(
        await host.bus().ask(ledgerContract.createJob, { manifest }),
        'The job could not be announced',
      );
      const { job } = created.body;
      jobs.register(job, handle);
      const queued = await host.bus().ask(schedulerContract.queueFirstParts, { job });
      // If the holders are only slow, the job's steward queues the parts (rule 7).
      if (queued.ok || queued.fault.code !== 'too-late')
        valueOf(queued, 'The job could not be queued');
      // Wait for the ledger to publish the job, because callers read its state as soon as `ready`
      // resolves.
      for (let tries = 0; tries < 3 && jobs.summaryOf(job) === undefined; tries++)
        await jobs.nextChange(2 * jobsPublishEveryMs);
      const summary = jobs.summaryOf(job);
      if (summary !== undefined) jobs.updateHandle(summary);
    } finally {
      jobs.submitting.delete(manifest.nonce);
    }
  }

  /** A cancelled job's data is not sent. */
  async #finishUploads(
    handle: JobHandle,
    uploads: StagedUploads,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const { kernel, jobs } = this;
    const id = handle.id as JobId;
    const onProgress = async () => {
      if (jobs.summaryOf(id)?.state === 'cancelled') await uploads.abandon();
    };
    await kernel.retryOnRestart(() => uploads.finish(signal, onProgress));
  }

  /** Takes minutes for a large program, so it is not repeated after a kernel restart. */
  async #prepareFiles(
    spec: JobSpec,
    onStatus: (message: string) => void,
  ): Promise<readonly SharedFileInput[] | undefined> {
    const { rewrite } = this.host;
    const signal = spec.signal ?? new AbortController().signal;
    return preparationOf(spec).files?.(spec, {
      rewrite,
      read: this.#uploadDeps.readObject,
      onStatus,
      signal,
    });
  }

  /** Waits, for a limited time, until copies reach other stores, unless there are none. */
  async #waitUntilClosable(handle: JobHandle, waitMs: number): Promise<void> {
    const { host, kernel, jobs } = this;
    const deadline = host.clock.now() + waitMs;
    const isOver = () => hasEnded(jobs.summaryOf(handle.id as JobId) ?? handle);
    for (;;) {
      const isPending = (await handle.poller.checkClosable(true)) || kernel.group === undefined;
      if (handle.closable || !isPending || isOver() || host.clock.now() >= deadline) return;
      await jobs.nextChange(closablePollMs);
    }
  }
}
