// `Job` over a port: properties come from snapshots that the site's frame sends, and methods are
// forwarded to it.
import type { ReduceSemantics } from '../../api/job-methods.ts';
import { withMappedStacks } from '../../api/failures.ts';
import { jobMethods, type JobMethod, type JobMethods } from '../../api/job-methods.ts';
import { isResultsInput, type ResultsInput } from '../../api/data.ts';
import { pageItemsMax } from '../../api/method.ts';
import { descriptorOf } from '../../api/runtimes.ts';
import { checkItemRange } from '../argument-checks.ts';
import { badInput, LullError } from '../errors.ts';
import { allValues } from '../results/collect.ts';
import { JobResults } from '../results/job-results.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { isWaitingFor } from '../../../protocol/jobs/activity.ts';
import type {
  Inputs,
  Job,
  JobSnapshot,
  JobState,
  ReduceOptions,
  Result,
  StreamOptions,
} from '../../api/types.ts';
import type { JobKey, SentJob, SentList } from './port-protocol.ts';
import { CallOrder } from '../lib/call-order.ts';
import { callListener, Listeners } from '../lib/listeners.ts';
import type { PortCalls } from './port-calls.ts';
import type { Notifier } from '../lib/notifier.ts';
import { snapshot as snapshotOf } from '../lib/snapshot.ts';
import { JobPromises } from '../jobs/job-promises.ts';
import type { Waiter } from '../inputs/earlier-job.ts';
import { captureInputs, hasJobHandle, withJobId } from '../inputs/capture-inputs.ts';
import { snapshotFields } from '../jobs/job-snapshot.ts';

/**
 * Inputs as sent over the port, where a list is replaced by a reference to one that was sent ahead.
 */
export type SentInputs = Exclude<Inputs, { items: unknown } | { files: unknown }> | SentList;

/** Runs the reduce step of `job` on the caller's side. */
export type ReduceRunner = (
  job: Job,
  code: string,
  values: readonly unknown[],
  semantics: ReduceSemantics,
) => Promise<unknown>;

/** Receives the reason when a job that the program awaits has stalled. */
export type WaitListener = (reason: string, job: Job) => void;

export interface RemoteJobHost {
  readonly calls: PortCalls;
  readonly runReduce: ReduceRunner;
  readonly onNotice: Notifier;
  readonly onWait?: WaitListener | undefined;
  /**
   * Sends a list of items ahead in batches, then makes the call that refers to it. Limits how many
   * lists are in flight.
   */
  withInputs<T>(inputs: Inputs, call: (sent: SentInputs) => Promise<T>): Promise<T>;
  waitForEarlierJob(inputs: ResultsInput, waiter: Waiter): Promise<void>;
}

/** A program may exit without waiting for these, which must still free its job. */
const freeingMethods = new Set<JobMethod>(['acknowledge', 'release', 'close']);

// oxlint-disable-next-line typescript/no-unsafe-declaration-merging -- the static block below defines these members
export interface RemoteJob
  extends JobSnapshot, Omit<JobMethods, 'append' | 'cancel' | 'close' | 'peek'> {}

export class RemoteJob extends JobResults implements Job {
  static {
    for (const field of snapshotFields)
      Object.defineProperty(this.prototype, field, {
        get(this: RemoteJob) {
          return this.#snapshot[field];
        },
        configurable: true,
      });
    for (const method of Object.keys(jobMethods) as JobMethod[]) {
      if (method in this.prototype) continue;
      const forward = function (this: RemoteJob, ...args: unknown[]) {
        if (jobMethods[method].paged) return this.#readPages(method, ...(args as [number, number]));
        // Surplus arguments, such as the event that a listener gets, may be impossible to send.
        const taken = args.slice(0, jobMethods[method].arity ?? 0);
        return this.#call(method, ...snapshotOf(taken.filter((arg) => arg !== undefined)));
      };
      Object.defineProperty(this.prototype, method, {
        value: forward,
        writable: true,
        configurable: true,
      });
    }
  }

  #snapshot: SentJob;
  readonly args: unknown;
  /** Whether the program has ever waited for the job's results or its end. */
  wasAwaited = false;
  wasRead = false;
  /** Maps the stack traces of a bundled module to its source files. */
  mapStack: ((stack: string) => string) | undefined;
  readonly #listeners = new Listeners();
  readonly #inputOrder = new CallOrder();
  #watched = false;
  #reportedWait = '';
  readonly #promises = new JobPromises();
  readonly ready = this.#promises.ready.promise;

  constructor(
    private readonly host: RemoteJobHost,
    snapshot: SentJob,
  ) {
    super();
    this.#snapshot = snapshot;
    this.args = snapshot.args;
    this.onNotice = host.onNotice;
    // A job that this connection did not start has already been submitted.
    if (snapshot.key === null) this.#promises.ready.resolve();
    this.update(snapshot);
  }

  get done(): Promise<JobState> {
    this.wasAwaited = true;
    this.#reportWait();
    this.feed?.ignoreReaders();
    return this.#promises.done.promise;
  }

  get key(): JobKey {
    return this.#snapshot.key ?? this.#snapshot.id;
  }

  update(snapshot: SentJob): void {
    this.#snapshot = { ...snapshot, key: this.#snapshot.key ?? snapshot.key };
    this.#promises.follow(snapshot.state);
    this.#listeners.notify();
    this.#reportWait();
  }

  /** Tells a program that awaits the job why it has stalled. Checks are a normal part of a job. */
  #reportWait(): void {
    const { activity, reason } = this;
    const isStalled = activity.kind === 'waiting' && !isWaitingFor(this, 'audit', 'last-checks');
    const wait = this.wasAwaited && isStalled ? reason : '';
    if (wait === this.#reportedWait) return;
    this.#reportedWait = wait;
    if (wait !== '') callListener(() => this.host.onWait?.(wait, this));
  }

  untilEnded(signal: AbortSignal): AbortSignal {
    return this.#promises.untilEnded(signal);
  }

  /** Shows what the job waits for, until the site's frame knows the job. */
  markPreparing(message: string): void {
    this.update({ ...this.#snapshot, activity: { kind: 'preparing', message }, reason: message });
  }

  markSubmitted(): void {
    this.#promises.ready.resolve();
  }

  failSubmission(error: LullError): void {
    this.#promises.ready.reject(error);
    const { message } = error;
    const activity = { kind: 'failed', cause: 'submission', message } as const;
    this.update({ ...this.#snapshot, state: 'failed', activity, reason: message });
  }

  /** The job goes on in the network, so it keeps its state. A pending submission fails instead. */
  async disconnect({ message }: LullError): Promise<void> {
    this.isDisconnected = true;
    await this.ready.catch(() => undefined);
    if (hasEnded(this)) return;
    this.update({ ...this.#snapshot, activity: { kind: 'unknown', message }, reason: message });
    this.#promises.done.resolve(this.state);
  }

  protected async *read({ order, encoded, partial }: StreamOptions): AsyncGenerator<Result, void> {
    this.wasAwaited = this.wasRead = true;
    this.#reportWait();
    if (!this.#isAnnounced) await this.ready;
    const { mapStack } = this;
    const results = this.host.calls.results(this.key, {
      order: order === 'completed' ? order : 'input',
      encoded: Boolean(encoded),
      partial: Boolean(partial),
    });
    if (mapStack === undefined) return yield* results;
    for await (const result of results)
      yield 'error' in result
        ? { ...result, error: withMappedStacks(result.error, mapStack) }
        : result;
  }

  readAvailable(from: number, max: number): Promise<Result[]> {
    return this.#readPages('peek', from, max) as Promise<Result[]>;
  }

  /** The site's frame answers for a limited number of items at a time. */
  async #readPages(method: JobMethod, from: number, max: number): Promise<unknown[]> {
    checkItemRange(from, max);
    const pages: unknown[][] = [];
    let at = from;
    do {
      const count = Math.min(pageItemsMax, from + max - at);
      pages.push((await this.#call(method, at, count)) as unknown[]);
      at += count;
    } while (at < Math.min(from + max, this.progress.items));
    return pages.flat();
  }

  async cancel(): Promise<void> {
    if (!(this.submission && (await this.abortSubmission()))) await this.#call('cancel');
  }

  /** The step runs on the caller's side, because the site's frame runs nothing. */
  protected async runReduceStep(options: ReduceOptions): Promise<unknown> {
    await this.ready;
    const { runtime, reduce, reduceSemantics } = await this.source();
    if (reduce === null) throw new LullError('not-found', 'This job has no reduce step.');
    if (descriptorOf(runtime).reducesIn !== 'js')
      throw badInput(
        'A Python reduce step runs only on the site. Open the job there, or use reduce(step, initial).',
      );
    const values = await allValues(this, this.stream(), options.onProgress);
    return this.host.runReduce(this, reduce, values, reduceSemantics!);
  }

  async append(given: Inputs | readonly unknown[]): Promise<number> {
    const captured = captureInputs(given);
    return this.#inputOrder.run(async (placed) => {
      const inputs = hasJobHandle(captured) ? await withJobId(captured) : captured;
      // Waiting lists would otherwise take every slot, and leave none for the job's own input.
      if (!this.#isAnnounced) await this.ready;
      if (isResultsInput(inputs)) await this.host.waitForEarlierJob(inputs, { id: this.id });
      return this.host.withInputs(inputs, (sent) => {
        const appending = this.#call('append', sent);
        placed();
        return appending as Promise<number>;
      });
    });
  }

  async close(): Promise<void> {
    await this.#inputOrder.run(() => this.#call('close'));
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    this.#watch();
    return () => {
      this.#listeners.delete(listener);
      this.#watch();
    };
  }

  /**
   * Reports to the site's frame whether the job has subscribers. Waits for submission, because
   * until then the frame does not know the job.
   */
  #watch(): void {
    const report = () => {
      const isWatched = this.#listeners.size > 0;
      if (isWatched === this.#watched) return;
      this.#watched = isWatched;
      this.host.calls.watch(this.key, isWatched);
    };
    this.ready.then(report, () => undefined);
  }

  /** A job that runs during its upload can be used before it is ready. */
  get #isAnnounced(): boolean {
    return this.id !== '' && this.state !== 'failed';
  }

  async #call(method: JobMethod, ...args: unknown[]): Promise<unknown> {
    if (!this.#isAnnounced) await this.ready;
    return this.host.calls.call(method, args, {
      job: this.key,
      lingers: freeingMethods.has(method),
    });
  }
}
