// Implements lull.wrap(): each call becomes an item of an open job, and resolves with its result.
// Calls made in the same tick share an append. A job accepts a limited number of appends, so calls
// roll over to a new job before that limit.
//
// The jobs are transient, so a call waits for messages, never for the disk or a timer.
import { appendsPerJobMax } from '../../../kernel/limits.ts';
import { estimateBytes } from '../../../kernel/lib/encoding/estimate-bytes.ts';
import type { Clock } from '../../../kernel/platform.ts';
import { CallReceipts } from '../release/call-receipts.ts';
import { badInput, ItemError, LullError } from '../errors.ts';
import { jobEndedError } from '../results/collect.ts';
import { hintAtLogs } from '../results/log-hint.ts';
import { ModuleFile, moduleFileOf } from '../functions/module-file.ts';
import { callsModuleSourceOf } from '../functions/serialize-function.ts';
import { checkOptions } from '../argument-checks.ts';
import type { Job, JobSpec, Lull, Result, Wrapped, WrapOptions } from '../../api/types.ts';
import { bisectOnError } from '../lib/bisect-on-error.ts';
import type { Preflight } from '../functions/preflight.ts';
import { captureOptions } from '../inputs/capture-inputs.ts';
import { asyncDispose } from '../lib/disposal.ts';
import { snapshot } from '../lib/snapshot.ts';

/** Each call searches the job's own events, which is faster in smaller jobs. */
const appendsMax = appendsPerJobMax / 4;
const callsMax = 100_000;
/** Only this page reads the results, so the jobs expire sooner than the default. */
const lifeMs = 24 * 3_600_000;
/** The input of an append is freed only when all of its calls have returned. */
const batchBytesMax = 4 * 2 ** 20;
/** Input that donors have no room for stays in this tab's store, so further calls wait. */
const bytesInFlightMax = 256 * 2 ** 20;

interface Call {
  readonly bytes: number;
  readonly args: readonly unknown[];
  resolve(value: unknown): void;
  reject(error: unknown): void;
}

/** Checks the argument lists of some calls, and gives the module that runs them. */
type CodeFor = (items: readonly (readonly unknown[])[]) => Promise<string | ModuleFile>;

/** One job and its calls. */
interface CallJob {
  readonly job: Job;
  readonly receipts: CallReceipts;
  readonly calls: Map<number, Call>;
  /** Results that arrived before their append was acknowledged. */
  readonly early: Map<number, Result>;
  /** No more calls are added after this time. */
  readonly until: number;
  appends: number;
  taken: number;
}

/** @throws LullError 'bad-input' if `fn` is not a function, or cannot be sent */
export function wrap(
  map: Lull['map'],
  preflight: Preflight,
  clock: Pick<Clock, 'wall' | 'after'>,
  fn: ((...args: never[]) => unknown) | URL,
  options?: WrapOptions,
): Wrapped<unknown[], unknown> {
  checkOptions(options);
  if (typeof fn !== 'function' && !(fn instanceof URL))
    throw badInput('wrap() takes a function. For module source, use map().');
  const code = moduleFileOf(fn, options, true) ?? (fn as (...args: never[]) => unknown);
  const link =
    code instanceof ModuleFile
      ? bundlerOf(code, preflight, options?.shared)
      : linkerOf(code, preflight);
  const codeFor: CodeFor = async (items) => {
    preflight.checkValues(items);
    return link(items);
  };
  preflight.checkValues(options?.args);
  const calls = new CallBatcher(map, clock, codeFor, {
    name: code.name || 'wrap',
    transient: true,
    autoRelease: options?.expiresAt === undefined,
    ...captureOptions(options ?? {}),
  });
  return Object.assign((...args: unknown[]) => calls.call(snapshot(args)), {
    close: () => calls.close(),
    [asyncDispose]: () => calls.close(),
  });
}

/** Which parameter receives the task depends on the number of arguments. */
const argumentCountsOf = (items: readonly (readonly unknown[])[]) => [
  ...new Set(items.map(({ length }) => length)),
];

function bundlerOf(file: ModuleFile, preflight: Preflight, shared: JobSpec['shared']): CodeFor {
  return async (items) => {
    await preflight.bundle(file, shared, argumentCountsOf(items));
    return file;
  };
}

function linkerOf(fn: (...args: never[]) => unknown, preflight: Preflight): CodeFor {
  const source = callsModuleSourceOf(fn);
  const linked: Promise<string>[] = [];
  return async (items) => {
    const [code] = await Promise.all(
      argumentCountsOf(items).map(
        (count) => (linked[count] ??= preflight.link(source, [fn], count)),
      ),
    );
    return code!;
  };
}

class CallBatcher {
  #waiting: Call[] = [];
  #sending = false;
  #bytesInFlight = 0;
  #onRoom: () => void = () => undefined;
  #current: CallJob | undefined;
  #endError: LullError | undefined;
  #closing: Promise<void> | undefined;
  #idle: () => void = () => undefined;

  constructor(
    private readonly map: Lull['map'],
    private readonly clock: Pick<Clock, 'wall' | 'after'>,
    private readonly codeFor: CodeFor,
    private readonly options: Partial<JobSpec>,
  ) {}

  call(args: readonly unknown[]): Promise<unknown> {
    if (this.#endError !== undefined) return Promise.reject(this.#endError);
    // The limit also ends the estimate of a cyclic value.
    const bytes = estimateBytes(args, 4 * batchBytesMax);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ bytes, args, resolve, reject });
      if (this.#sending) return;
      this.#sending = true;
      // Batch the calls made in the same tick.
      queueMicrotask(() => void this.#send());
    }).finally(() => {
      this.#bytesInFlight -= bytes;
      this.#onRoom();
    });
  }

  /** Resolves once the job is closed. Pending calls still get their results. */
  close(): Promise<void> {
    this.#endError ??= new LullError(
      'aborted',
      'This wrapped function was closed. Call wrap() for a new one.',
    );
    return (this.#closing ??= (async () => {
      if (this.#sending) await new Promise<void>((resolve) => (this.#idle = resolve));
      this.#current?.receipts.flush();
      await this.#current?.job.close();
    })());
  }

  async #send(): Promise<void> {
    while (this.#waiting.length > 0) {
      while (this.#bytesInFlight >= bytesInFlightMax)
        await new Promise<void>((resolve) => (this.#onRoom = resolve));
      await bisectOnError(
        this.#takeBatch(),
        (calls) => this.#submit(calls),
        ({ reject }, error) => reject(error),
      );
    }
    this.#sending = false;
    this.#idle();
  }

  #takeBatch(): Call[] {
    let [count, bytes] = [0, 0];
    while (count < Math.min(this.#waiting.length, callsMax) && bytes < batchBytesMax)
      bytes += this.#waiting[count++]!.bytes;
    this.#bytesInFlight += bytes;
    return this.#waiting.splice(0, count);
  }

  async #submit(calls: readonly Call[]): Promise<void> {
    if (this.#endError?.code === 'storage') throw this.#endError;
    const items = calls.map(({ args }) => args);
    const code = await this.codeFor(items);
    const callJob = this.#current;
    if (
      callJob !== undefined &&
      callJob.job.open &&
      callJob.appends < appendsMax &&
      callJob.taken + calls.length <= callsMax &&
      this.clock.wall() < callJob.until
    ) {
      callJob.appends++;
      callJob.taken += calls.length;
      this.#expect(callJob, await callJob.job.append({ items }), calls);
      return;
    }
    // The old job ends once its pending calls have finished.
    void callJob?.job.close().catch(() => undefined);
    this.#current = undefined;
    const expiresAt = this.options.expiresAt ?? new Date(this.clock.wall() + lifeMs);
    const job = this.map(code as string, { items }, { ...this.options, expiresAt, open: true });
    const next: CallJob = {
      job,
      receipts: new CallReceipts(job, this.clock),
      calls: new Map(),
      early: new Map(),
      until: (this.clock.wall() + expiresAt.getTime()) / 2,
      appends: 0,
      taken: calls.length,
    };
    await job.ready;
    // Takes the lease.
    next.receipts.flush();
    this.#current = next;
    this.#expect(next, 0, calls);
    void this.#read(next);
  }

  #expect(callJob: CallJob, first: number, calls: readonly Call[]): void {
    for (const [i, call] of calls.entries()) {
      const result = callJob.early.get(first + i);
      if (result === undefined) callJob.calls.set(first + i, call);
      else {
        callJob.early.delete(first + i);
        settle(callJob, call, result);
      }
    }
  }

  async #read(callJob: CallJob): Promise<void> {
    const { job, calls, early } = callJob;
    let reason: unknown;
    try {
      for await (const result of job.asCompleted({ warn: false })) {
        hintAtLogs(job, result, "The job's page shows it if wrap() has autoRelease: false.");
        const call = calls.get(result.index);
        calls.delete(result.index);
        if (call === undefined) early.set(result.index, result);
        else settle(callJob, call, result);
      }
    } catch (error) {
      reason = error;
    }
    if (reason instanceof LullError && reason.code === 'storage') {
      this.#endError ??= reason;
      await job.cancel().catch(() => undefined);
    } else if (job.state === 'done') callJob.receipts.flush();
    else this.#endError ??= jobEndedError(job);
    for (const call of calls.values()) call.reject(reason ?? this.#endError);
    calls.clear();
  }
}

function settle({ receipts }: CallJob, call: Call, result: Result): void {
  receipts.add(result.index);
  if (!('error' in result)) return call.resolve(result.value);
  const error = new ItemError(result.index, result.error);
  // The caller knows which call it was, so the message need not name the item.
  error.message = result.error.message;
  call.reject(error);
}
