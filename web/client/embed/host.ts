// Serves the public API to one embedding page over one port, restricting what it may call
// (embed/request-schemas.ts), how often (rate-limits.ts), and on which jobs (own-jobs-guard.ts).
// The page cannot donate, change limits, or see the jobs of other identities.
import { appMethods } from '../api/app-methods.ts';
import { isEarlierInput, isResultsInput } from '../api/data.ts';
import { jobMethods, type JobMethod } from '../api/job-methods.ts';
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import { TokenBucket } from '../../lib/async/token-bucket.ts';
import type { Cancel, Clock } from '../../platform/ports.ts';
import type { App, AppSource, HostOptions } from '../api/app-types.ts';
import { statementsTrackerKey } from '../../protocol/contracts/usage.ts';
import { wakeTabs } from '../sdk/host/waking-bus.ts';
import type { UsageOptions } from '../api/usage-types.ts';
import { checkOptions } from '../sdk/argument-checks.ts';
import { LullError } from '../sdk/errors.ts';
import type { SentList, StateUpdate, ToPage, WireFault } from '../sdk/remote/port-protocol.ts';
import type { Semaphore } from '../../platform/runtime/semaphore.ts';
import { callSemaphore } from '../sdk/lib/call-semaphore.ts';
import type { Inputs, Job, JobSpec, ObjectRef, PutOptions } from '../api/types.ts';
import { defaultEmbedLimits, type EmbedLimits } from './rate-limits.ts';
import { StateMirror, toSentJob } from './state-mirror.ts';
import { OwnJobs } from './own-jobs-guard.ts';
import { argsOf, parseFrame, type ArgsOf, type EmbedFrame } from './request-schemas.ts';
import { ResultStream } from './result-stream.ts';
import type { Analyzer } from '../sdk/functions/analysis-types.ts';
import { jobFeed, type LocalLull } from '../sdk/jobs/job-feed.ts';
import type { Port } from '../sdk/remote/port-calls.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import type { KernelHost } from '../sdk/host/kernel-host.ts';
import { handOver } from '../sdk/inputs/capture-inputs.ts';
import { isSoleCopy } from '../sdk/storage/is-sole-copy.ts';
import { serviceBackend } from '../sdk/services/service-backend.ts';
import { PageServices } from './page-services.ts';

export interface EmbedHostOptions {
  readonly lull: LocalLull;
  readonly port: Port;
  readonly kernel: Pick<KernelHost, 'bus' | 'clock'>;
  readonly exportIdentity: () => Promise<string>;
  /** The identity outlives the page. */
  readonly kept: boolean;
  /** Without it, the page's functions are sent unchecked. */
  readonly analyze?: Analyzer;
  readonly allowances?: Partial<EmbedLimits>;
  /**
   * The client is a program of this machine's user, so it may read any job whose id it has, as the
   * site's own pages may.
   */
  readonly readsAnyJob?: boolean;
}

/** Changes are batched and sent at most this often. */
const pushEveryMs = 50;
const costly = new Set<string>([
  'start',
  'find',
  'usage',
  'put',
  'get',
  'deleteFile',
  'isSoleCopy',
  'storage',
  'host',
  'findApps',
  'findJobs',
  'findPeers',
  'roster',
  'services',
]);
const appHandlesMax = 256;

type Call = Extract<EmbedFrame, { t: 'call' }>;

export class EmbedHost {
  readonly #lull: LocalLull;
  readonly #port: Port;
  readonly #clock: Clock;
  readonly #limits: EmbedLimits;
  readonly #jobs: OwnJobs;
  readonly #services: PageServices;
  readonly #mirror: StateMirror;
  /** The jobs that may have changed since the last push. */
  #touched = new Set<Job>();
  readonly #messages: TokenBucket;
  readonly #callRate: TokenBucket;
  readonly #costlyRate: TokenBucket;
  /** Pending calls. A `start` call is pending until its job is submitted. */
  readonly #calls = new Map<number, AbortController>();
  readonly #streams = new Map<number, ResultStream>();
  #streamsEnding = 0;
  readonly #watched = new Map<string, Cancel>();
  readonly #lists = new Map<number, { readonly values: unknown[]; whole: boolean }>();
  #listValues = 0;
  /** Cached, because a handle signs its credential once. */
  readonly #apps = new Map<string, App>();
  #admitted: Promise<unknown> = Promise.resolve();
  readonly #puts: Semaphore;
  #cancelPush: Cancel | undefined;
  #watches: readonly Cancel[] = [];
  #up = false;
  #stopped = false;

  constructor(private readonly options: EmbedHostOptions) {
    this.#lull = options.lull;
    this.#port = options.port;
    this.#clock = options.kernel.clock;
    this.#limits = { ...defaultEmbedLimits, ...options.allowances };
    this.#jobs = new OwnJobs(options.lull, options.readsAnyJob === true);
    this.#mirror = new StateMirror(options.lull);
    const nowMs = () => this.#clock.now();
    this.#messages = new TokenBucket(this.#limits.messages, nowMs);
    this.#callRate = new TokenBucket(this.#limits.calls, nowMs);
    this.#costlyRate = new TokenBucket(this.#limits.costly, nowMs);
    const requestRate = new TokenBucket(this.#limits.calls, nowMs);
    this.#services = new PageServices(
      options.lull[serviceBackend],
      this.#clock,
      () => this.#throttle(requestRate),
      (message) => this.#send(message),
    );
    this.#puts = callSemaphore(this.#limits.putsAtOnceMax);
    options.port.addEventListener('message', ({ data }) => this.#onMessage(data));
    options.port.addEventListener('messageerror', () => this.#onMessage(undefined));
    options.port.addEventListener('close', () => this.stop());
    options.port.start();
    options.lull.ready.then(
      () => this.#onReady(),
      (error: unknown) => this.refuse(faultOf(error)),
    );
  }

  /** Sends the page a fatal error and disconnects. */
  refuse(fault: WireFault): void {
    this.#send({ t: 'refused', fault });
    this.stop();
  }

  /** Idempotent. */
  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#cancelPush?.();
    for (const unwatch of [...this.#watches, ...this.#watched.values()]) unwatch();
    for (const stream of this.#streams.values()) void stream.close();
    this.#streams.clear();
    this.#lists.clear();
    this.#services.close();
    this.#port.close();
  }

  async #throttle(rate: TokenBucket): Promise<void> {
    const waitMs = rate.reserve();
    if (waitMs > 0) await new Promise<void>((resolve) => void this.#clock.after(waitMs, resolve));
  }

  #onReady(): void {
    if (this.#stopped) return;
    this.#up = true;
    this.#touched = new Set(this.#lull.jobs());
    const bus = this.options.kernel.bus();
    this.#watches = [
      this.#lull[jobFeed].subscribe((job) => {
        this.#touched.add(job);
        this.#changed();
      }),
      bus.watch(ledgerContract, 'jobs', () => this.#changed()),
      bus.watch(membershipContract, 'view', () => this.#changed()),
      bus.watch(groupsContract, 'view', () => this.#changed()),
      this.#lull.onApps((apps) => {
        this.#mirror.setApps(apps);
        this.#changed();
      }),
    ];
    this.#send({ t: 'up', kept: this.options.kept, state: this.#takeChanges() ?? {} });
  }

  #onMessage(data: unknown): void {
    if (this.#stopped) return;
    if (!this.#messages.take())
      return this.refuse({
        code: 'overloaded',
        message: 'The embedding page exceeded the message rate limit.',
      });
    const frame = parseFrame(data);
    if (frame === undefined)
      return this.refuse({
        code: 'malformed',
        message: 'Invalid message from the embedding page.',
      });
    switch (frame.t) {
      case 'call':
        return this.#reportingFaults(frame.id, () => this.#call(frame));
      case 'abort':
        return this.#calls.get(frame.id)?.abort();
      case 'open':
        return this.#reportingFaults(frame.id, () => this.#open(frame));
      case 'pull':
        return void this.#pull(frame.id, frame.max);
      case 'shut':
        return this.#closeStream(frame.id);
      case 'watch':
        // Watching an unknown job fails silently.
        return this.#reportingFaults(null, () => this.#watch(frame.job, frame.on));
      case 'reply':
        return this.#services.settle(frame.id, frame.reply);
      case 'ping':
        return this.#send({ t: 'pong', n: frame.n });
    }
  }

  #call(call: Call): void {
    const { id } = call;
    if (this.#calls.has(id))
      throw new LullError('conflict', 'A call with this id is already in progress.');
    if (this.#calls.size >= this.#limits.callsAtOnceMax)
      throw tooMany(`concurrent calls (the limit is ${this.#limits.callsAtOnceMax})`);
    this.#calls.set(id, new AbortController());
    const value = this.#admit(call).finally(() => this.#calls.delete(id));
    void this.#respond(id, async () => ({ t: 'answer', id, value: await value }));
  }

  async #admit(call: Call): Promise<unknown> {
    const { method } = call;
    // An app must receive its calls in order, even if one was delayed and the next was not.
    const turn = this.#throttle(this.#callRate);
    await (this.#admitted = this.#admitted.then(() => turn));
    if (isJobMethod(method) ? jobMethods[method].costly : costly.has(method))
      await this.#throttle(this.#costlyRate);
    return method === 'put' ? this.#puts.run(() => this.#dispatch(call)) : this.#dispatch(call);
  }

  /** The state goes first, so that what the page reads afterwards is not older than the response. */
  async #respond(id: number, work: () => Promise<ToPage>): Promise<void> {
    try {
      const response = await work();
      this.#pushState();
      this.#send(response);
    } catch (error) {
      this.#pushState();
      this.#send({ t: 'fault', id, fault: faultOf(error) });
    }
  }

  async #dispatch(call: Call): Promise<unknown> {
    const { id, method, args } = call;
    if (isJobMethod(method)) return this.#callJob(method, call);
    const signal = this.#calls.get(id)!.signal;
    const onProgress = (done: number, all: number) => this.#send({ t: 'progress', id, done, all });
    const onStatus = (message: string) => this.#send({ t: 'status', id, sentence: message });
    switch (method) {
      case 'analyze':
        return this.options.analyze?.(argsOf(method, args)[0]);
      case 'findApps':
        return this.#lull.findApps();
      case 'findJobs':
        // The jobs themselves are sent as state, ahead of the response.
        return void (await this.#lull.findJobs());
      case 'findPeers':
        return this.#lull.findPeers();
      case 'roster':
        return this.#lull.roster(args[0] as string | undefined);
      case 'services':
        return this.#lull.services(...argsOf(method, args));
      case 'request':
        return this.#lull[serviceBackend].request(...argsOf(method, args));
      case 'serve':
        return this.#services.add(...argsOf(method, args));
      case 'removeService':
        return this.#services.remove(...argsOf(method, args));
      case 'host': {
        const [code, options] = argsOf(method, args);
        const app = await this.#lull.host(code as AppSource, {
          ...(options as HostOptions),
          onStatus,
        });
        // Programs exit as soon as they have the id, and one that gets an error has no id to end.
        await app.uploaded().catch(async (error: unknown) => {
          await app.end();
          throw error;
        });
        return app.id;
      }
      case 'app':
        return this.#callApp(argsOf(method, args), onStatus);
      case 'start': {
        const [number, spec] = argsOf(method, args);
        return this.#start(number, spec, signal);
      }
      case 'values': {
        const [list, values, last] = argsOf(method, args);
        return this.#takeValues(list, values, last);
      }
      case 'find': {
        const job = await this.#lull.find(args[0] as string);
        if (!this.#jobs.admit(job))
          throw new LullError(
            'refused',
            "That job belongs to another identity. Open its link on the site, or use its submitter's identity.",
          );
        return { ...toSentJob(this.#jobs.mirrored(job)), args: job.args };
      }
      case 'put':
        return this.#lull.put(args[0] as Blob, { ...(args[1] as PutOptions), signal, onProgress });
      case 'get':
        return this.#lull.get(args[0] as ObjectRef, { signal, onProgress });
      case 'deleteFile':
        return this.#lull.deleteFile(args[0] as ObjectRef);
      case 'isSoleCopy':
        return isSoleCopy(this.options.kernel.bus(), argsOf(method, args)[0]);
      case 'storage':
        return this.#lull.storage();
      case 'usage': {
        const { identity } = this.#lull.self;
        const options = args[0] as UsageOptions | undefined;
        checkOptions(options);
        if ((options?.submitter ?? identity) !== identity)
          throw new LullError('refused', 'This client cannot read the usage of other identities.');
        // The client may be new here, while its jobs are in other groups or on dormant tabs.
        await this.#lull.findJobs();
        await wakeTabs(this.options.kernel.bus(), [statementsTrackerKey(identity)]);
        return this.#lull.usage({ ...options, submitter: identity });
      }
      case 'exportIdentity':
        argsOf(method, args);
        return this.options.exportIdentity();
    }
  }

  async #callApp(
    [{ id, credential }, method, args]: ArgsOf<'app'>,
    onStatus: (message: string) => void,
  ): Promise<unknown> {
    const key = `${id} ${credential}`;
    const app = this.#apps.get(key) ?? this.#lull.app(id, { credential });
    evictOldest(this.#apps.set(key, app), appHandlesMax);
    if (appMethods[method].costly) await this.#throttle(this.#costlyRate);
    if (method !== 'upgrade') return Reflect.apply(app[method], app, args) as unknown;
    const [code, options] = argsOf('app.upgrade', args);
    return app.upgrade(code as AppSource, { ...(options as HostOptions), onStatus });
  }

  async #callJob(method: JobMethod, { job: key, args }: Call): Promise<unknown> {
    if (key === null)
      throw new LullError('malformed', `The call to ${method} does not specify a job.`);
    const job = this.#jobs.of(key);
    if (method === 'append') return job.append(this.#inputsOf(args[0]));
    if (jobMethods[method].paged) argsOf('page', args);
    return Reflect.apply(job[method], job, args) as unknown;
  }

  /** Resolves when the tab may be closed. */
  async #start(key: number, spec: ArgsOf<'start'>[1], signal: AbortSignal): Promise<void> {
    if (this.#jobs.has(key))
      throw new LullError('conflict', 'A job with this key has already been started.');
    const { code, inputs, ...options } = spec;
    // The SDK validates the options.
    const job = this.#lull.map(code as string | ObjectRef, this.#inputsOf(inputs), {
      ...(options as Partial<JobSpec>),
      signal,
    });
    this.#jobs.started(key, job);
    try {
      await job.ready;
    } catch (error) {
      this.#jobs.forget(key);
      throw error;
    }
  }

  #takeValues(number: number, values: readonly unknown[], last: boolean): void {
    let list = this.#lists.get(number);
    if (list === undefined) {
      if (this.#lists.size >= this.#limits.listsAtOnceMax)
        throw tooMany(`input lists in transit (the limit is ${this.#limits.listsAtOnceMax})`);
      this.#lists.set(number, (list = { values: [], whole: false }));
    }
    if (list.whole) throw new LullError('conflict', 'The input list is already complete.');
    if (this.#listValues + values.length > this.#limits.listValuesMax) {
      this.#listValues -= list.values.length;
      this.#lists.delete(number);
      throw new LullError(
        'too-large',
        `At most ${this.#limits.listValuesMax.toLocaleString('en')} items can be in transit at a time.`,
      );
    }
    this.#listValues += values.length;
    for (const value of values) list.values.push(value);
    list.whole = last;
  }

  /** Takes a list that was sent ahead, which is used once. The SDK validates other inputs. */
  #inputsOf(inputs: unknown): Inputs {
    // Its own job would show the page the results or the input of another identity.
    if (isResultsInput(inputs)) this.#jobs.of(inputs.results as string);
    if (isEarlierInput(inputs)) this.#jobs.of(inputs.job);
    const { list: number } = Object(inputs) as Partial<SentList>;
    if (number === undefined) return inputs as Inputs;
    const list = this.#lists.get(number);
    if (list === undefined || !list.whole)
      throw new LullError('bad-input', 'The input list is missing, incomplete or already used.');
    this.#lists.delete(number);
    this.#listValues -= list.values.length;
    return { items: handOver(list.values) };
  }

  #open({ id, job: key, order, encoded, partial }: Extract<EmbedFrame, { t: 'open' }>): void {
    if (this.#streams.has(id))
      throw new LullError('conflict', 'A result stream with this id is already open.');
    if (this.#streams.size + this.#streamsEnding >= this.#limits.streamsAtOnceMax)
      throw tooMany(`open result streams (the limit is ${this.#limits.streamsAtOnceMax})`);
    const job = this.#jobs.of(key);
    // The page reads ahead, so only it knows when its program has the results.
    const results = job.stream({ order, encoded, partial });
    this.#streams.set(id, new ResultStream(results[Symbol.asyncIterator](), this.#clock));
  }

  async #pull(id: number, max: number): Promise<void> {
    const stream = this.#streams.get(id);
    // Opening the stream failed, and that was already reported.
    if (stream === undefined) return;
    if (stream.state === 'pulling' || !this.#callRate.take()) {
      this.#closeStream(id);
      return this.#send({ t: 'fault', id, fault: faultOf(tooMany('requests for results')) });
    }
    await this.#respond(id, async () => ({ t: 'results', id, ...(await stream.pull(max)) }));
    if (stream.state === 'over') this.#streams.delete(id);
  }

  #closeStream(id: number): void {
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    this.#streams.delete(id);
    this.#streamsEnding++;
    void stream.close().finally(() => this.#streamsEnding--);
  }

  #watch(key: number | string, on: boolean): void {
    const job = this.#jobs.of(key);
    const id = String(job.id);
    if (!on) {
      this.#watched.get(id)?.();
      this.#watched.delete(id);
      return;
    }
    if (this.#watched.has(id) || this.#watched.size >= this.#limits.watchedMax) return;
    this.#watched.set(
      id,
      job.subscribe(() => this.#changed()),
    );
  }

  /** Runs `work`, and reports an exception as the fault of request `id`. */
  #reportingFaults(id: number | null, work: () => void): void {
    try {
      if (!this.#up)
        throw new LullError('overloaded', 'The connection is not ready yet. Await "ready" first.');
      work();
    } catch (error) {
      if (id !== null) this.#send({ t: 'fault', id, fault: faultOf(error) });
    }
  }

  #changed(): void {
    this.#cancelPush ??= this.#clock.after(pushEveryMs, () => {
      this.#cancelPush = undefined;
      this.#pushState();
    });
  }

  #takeChanges(): StateUpdate | undefined {
    const jobs = this.#jobs.update(this.#touched);
    this.#touched.clear();
    return this.#mirror.changes(jobs);
  }

  #pushState(): void {
    if (this.#stopped || !this.#up) return;
    const state = this.#takeChanges();
    if (state !== undefined) this.#send({ t: 'state', state });
  }

  #send(message: ToPage): void {
    if (!this.#stopped) this.#port.postMessage(message);
  }
}

const isJobMethod = (method: string): method is JobMethod => Object.hasOwn(jobMethods, method);

const tooMany = (what: string) =>
  new LullError('overloaded', `Too many ${what}. Try again in a moment.`);

function faultOf(error: unknown): WireFault {
  if (error instanceof LullError) return { code: error.code, message: error.message };
  // An internal error: send its message, but no stack or other details.
  const message = `Internal error in Lull: ${error instanceof Error ? error.message : 'unknown'}`;
  return { code: 'internal', message: message.slice(0, 300) };
}
