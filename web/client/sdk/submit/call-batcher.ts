// Sends the calls of a wrapped function. Calls made in the same tick share an append. A job accepts
// a limited number of appends, so calls roll over to a new job before that limit.
//
// The jobs are transient, so a call waits for messages, never for the disk or a timer.
import { estimateBytes } from '../../../lib/encoding/estimate-bytes.ts';
import { appendsPerJobMax } from '../../../protocol/limits.ts';
import type { Clock } from '../../../platform/ports.ts';
import type { ItemFailure, JobSpec, Lull } from '../../api/types.ts';
import { abortedError, LullError } from '../errors.ts';
import type { ModuleFile } from '../functions/module-file.ts';
import { handOver } from '../inputs/capture-inputs.ts';
import { bisectOnError } from '../lib/bisect-on-error.ts';
import { onAbort } from '../lib/on-abort.ts';
import { snapshot } from '../lib/snapshot.ts';
import { jobEndedError } from '../results/collect.ts';
import { CallJob, type PendingCall } from './call-job.ts';

/** Each call searches the job's own events, which is faster in smaller jobs. */
const appendsMax = appendsPerJobMax / 4;
const callsMax = 100_000;
/** Only this page reads the results, so the jobs expire sooner than the default. */
const lifeMs = 24 * 3_600_000;
/**
 * The size at which a batch ends. It is small, because an append's input is freed only when all of
 * its calls have returned.
 */
const batchBytesMax = 4 * 2 ** 20;
/**
 * Beyond this much input in flight, further calls wait, because input that donors have no room for
 * stays in this tab's store.
 */
const bytesInFlightMax = 256 * 2 ** 20;

/** Gives the module that runs the calls. */
export type CodeFor = () => Promise<string | ModuleFile>;

interface Call extends PendingCall {
  readonly bytes: number;
  readonly args: readonly unknown[];
  isAborted: boolean;
}

/** The job that takes further calls. */
interface OpenJob {
  readonly callJob: CallJob;
  /** No more calls are added after this time. */
  readonly until: number;
  appends: number;
  taken: number;
}

export class CallBatcher {
  #waiting: Call[] = [];
  #sending = false;
  #bytesInFlight = 0;
  #onRoom: () => void = () => undefined;
  #current: OpenJob | undefined;
  #endError: LullError | undefined;
  #closing: Promise<void> | undefined;
  #idle: () => void = () => undefined;

  constructor(
    private readonly map: Lull['map'],
    private readonly clock: Pick<Clock, 'wall' | 'after'>,
    private readonly codeFor: CodeFor,
    private readonly errorOf: (failure: ItemFailure, index: number) => unknown,
    private readonly options: Partial<JobSpec>,
  ) {}

  call(given: readonly unknown[], signal?: AbortSignal): Promise<unknown> {
    if (this.#endError !== undefined) return Promise.reject(this.#endError);
    if (signal?.aborted) return Promise.reject(abortedError());
    let stopListening: (() => void) | undefined;
    return new Promise((resolve, reject) => {
      const call = this.#callOf(snapshot(given), resolve, reject);
      if (signal)
        stopListening = onAbort(signal, () => {
          call.isAborted = true;
          reject(abortedError());
          call.onAbort?.();
        });
      this.#waiting.push(call);
      if (this.#sending) return;
      this.#sending = true;
      // Batch the calls made in the same tick.
      queueMicrotask(() => void this.#send());
    }).finally(() => stopListening?.());
  }

  /** Resolves once the job is closed. Pending calls still get their results. */
  close(): Promise<void> {
    this.#endError ??= new LullError(
      'aborted',
      'This wrapped function was closed. Call wrap() for a new one.',
    );
    return (this.#closing ??= (async () => {
      if (this.#sending) await new Promise<void>((resolve) => (this.#idle = resolve));
      this.#current?.callJob.receipts.flush();
      await this.#current?.callJob.job.close();
    })());
  }

  #callOf(
    args: readonly unknown[],
    resolve: (value: unknown) => void,
    reject: (error: unknown) => void,
  ): Call {
    // The limit also ends the estimate of a cyclic value.
    const bytes = estimateBytes(args, 4 * batchBytesMax);
    const drop = () => {
      this.#bytesInFlight -= bytes;
      this.#onRoom();
    };
    const fail = (error: unknown) => {
      drop();
      reject(error);
    };
    const settle: Call['settle'] = (result) => {
      if ('error' in result) return fail(this.errorOf(result.error, result.index));
      drop();
      return resolve(result.value);
    };
    return { args, bytes, isAborted: false, settle, fail, drop };
  }

  async #send(): Promise<void> {
    while (this.#waiting.length > 0) {
      while (this.#bytesInFlight >= bytesInFlightMax)
        await new Promise<void>((resolve) => (this.#onRoom = resolve));
      const batch = this.#takeBatch();
      if (batch.length === 0) continue;
      await bisectOnError(
        batch,
        (calls) => this.#submit(calls),
        (call, error) => call.fail(error),
      );
    }
    this.#sending = false;
    this.#idle();
  }

  /** Takes the next batch, without the calls that were aborted while they waited. */
  #takeBatch(): Call[] {
    let [count, bytes] = [0, 0];
    while (count < Math.min(this.#waiting.length, callsMax) && bytes < batchBytesMax) {
      const call = this.#waiting[count++]!;
      if (!call.isAborted) bytes += call.bytes;
    }
    this.#bytesInFlight += bytes;
    return this.#waiting.splice(0, count).filter(({ isAborted }) => !isAborted);
  }

  async #submit(calls: readonly Call[]): Promise<void> {
    if (this.#endError?.code === 'storage') throw this.#endError;
    const items = handOver(calls.map(({ args }) => args));
    const code = await this.codeFor();
    const current = this.#current;
    if (
      current !== undefined &&
      current.callJob.job.open &&
      current.appends < appendsMax &&
      current.taken + calls.length <= callsMax &&
      this.clock.wall() < current.until
    ) {
      current.appends++;
      current.taken += calls.length;
      current.callJob.expect(await current.callJob.job.append({ items }), calls);
      return;
    }
    // The old job ends once its pending calls have finished.
    void current?.callJob.job.close().catch(() => undefined);
    this.#current = undefined;
    const expiresAt = this.options.expiresAt ?? new Date(this.clock.wall() + lifeMs);
    const job = this.map(code as string, { items }, { ...this.options, expiresAt, open: true });
    const until = (this.clock.wall() + expiresAt.getTime()) / 2;
    await job.ready;
    const callJob = new CallJob(job, this.clock);
    // The first flush takes the lease.
    callJob.receipts.flush();
    this.#current = { callJob, until, appends: 0, taken: calls.length };
    callJob.expect(0, calls);
    void this.#read(callJob);
  }

  async #read(callJob: CallJob): Promise<void> {
    const { job } = callJob;
    let reason: unknown;
    await callJob.read().catch((error: unknown) => (reason = error));
    if (reason instanceof LullError && reason.code === 'storage') {
      this.#endError ??= reason;
      await job.cancel().catch(() => undefined);
    } else if (job.state === 'done') callJob.receipts.flush();
    else this.#endError ??= jobEndedError(job);
    callJob.failAll(reason ?? this.#endError);
  }
}
