// The public API over a port. Synchronous members read state that the site's frame sends; the rest
// are calls to it.
import { bytesIn } from '../../../lib/bytes/buffer-views.ts';
import { unsendable } from '../../../lib/encoding/inspect-value.ts';
import { deferred } from '../lib/deferred.ts';
import { warnOnConsole, type Notifier } from '../lib/notifier.ts';
import { badInput, LullError, throwIfAborted, unlessAborted } from '../errors.ts';
import { jobStarters } from '../submit/job-starters.ts';
import { hasJobHandle, withJobId } from '../inputs/capture-inputs.ts';
import { asyncDispose } from '../lib/disposal.ts';
import { JobQuota } from '../submit/job-quota.ts';
import { checkOptions } from '../argument-checks.ts';
import { filesAsItems } from '../inputs/files-input.ts';
import { callSemaphore } from '../lib/call-semaphore.ts';
import { refuseUnsendable, unsendableItem } from '../inputs/unsendable-item.ts';
import type { Inputs, Job, JobSpec, Lull } from '../../api/types.ts';
import { wrap } from '../submit/wrap.ts';
import type { Net } from '../../api/connection-types.ts';
import { PortCalls, type Port } from './port-calls.ts';
import { valuesPerMessageMax, type SentJob, type StateUpdate } from './port-protocol.ts';
import { remoteApps } from './remote-apps.ts';
import { RemoteJob, type ReduceRunner, type SentInputs, type WaitListener } from './remote-job.ts';
import type { Analysis } from '../functions/analysis-types.ts';
import { moduleFileOf, type ModuleBundler } from '../functions/module-file.ts';
import { Preflight, type OuterNames } from '../functions/preflight.ts';
import { optionNames, refuseUnknown } from '../option-names.ts';
import { noProgress } from '../jobs/job-snapshot.ts';
import type { IdentityId } from '../../../lib/ids.ts';
import { isResultsInput, type ResultsInput } from '../../api/data.ts';
import { waitForEarlierJob, type Waiter } from '../inputs/earlier-job.ts';
import { checkInputNames, listOf } from '../inputs/input-forms.ts';
import { SoleCopies } from './sole-copies.ts';
import { jobLifeMsDefault } from '../../../protocol/limits.ts';
import { createServices } from '../services/services-api.ts';
import { remoteServices } from './remote-services.ts';

/** How many lists the site's frame may buffer while it waits for the calls that use them. */
const concurrentListsMax = 32;

const pageClock = {
  wall: () => Date.now(),
  after(ms: number, run: () => void) {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  },
};

export interface Connection {
  readonly net: Net;
  /** Resolves when the site's frame has joined a group, or found that it is alone. */
  readonly up: Promise<void>;
  readonly soleCopies: SoleCopies;
  end(error: LullError): void;
}

/** What differs between a page and Node. */
export interface ConnectionHooks {
  /** Called once when either side has ended the connection. */
  readonly onEnd: () => void;
  /** Called by `close`, after which the connection may take a moment to end. */
  readonly onClose?: () => void;
  readonly runReduce: ReduceRunner;
  /** Receives the warnings about jobs. By default they go to the console. */
  readonly onNotice?: Notifier | undefined;
  readonly onWait?: WaitListener | undefined;
  readonly outerNamesOf?: OuterNames;
  readonly bundler?: ModuleBundler;
  /** Awaited before a job is sent. */
  readonly beforeStart?: (spec: JobSpec) => Promise<void>;
}

export function createPortConnection(port: Port, site: string, hooks: ConnectionHooks): Connection {
  const byKey = new Map<number, RemoteJob>();
  const byId = new Map<string, RemoteJob>();
  const ids = new Set<string>();
  const listed = () => [...ids].flatMap((id): Job | [] => byId.get(id) ?? []);
  /** The latest value of each field. */
  let mirror: StateUpdate = {};
  let persistent = false;
  let nextKey = 1;
  let nextList = 1;
  const lists = callSemaphore(concurrentListsMax);
  const quota = new JobQuota(() => listed().map(({ state }) => state));
  const { promise: up, resolve, reject } = deferred<void>();
  up.catch(() => undefined);

  const services = remoteServices(request);
  const calls = new PortCalls(port, {
    request: services.answer,
    up: (isPersistent) => {
      persistent = isPersistent;
      resolve();
    },
    state: (state) => take(state),
    ended: (error) => {
      reject(error);
      for (const job of byId.values()) void job.disconnect(error);
      hooks.onEnd();
    },
  });

  const soleCopies = new SoleCopies(calls);
  const preflight = new Preflight(
    async (request) => calls.call('analyze', [request]) as Promise<Analysis | undefined>,
    hooks.outerNamesOf,
    hooks.onNotice,
    hooks.bundler,
  );
  const { apps, take: takeApps } = remoteApps(calls, preflight);

  function take(state: StateUpdate): void {
    mirror = { ...mirror, ...state };
    for (const snapshot of state.jobs ?? []) jobOf(snapshot);
    if (state.apps !== undefined) takeApps(state.apps);
  }

  function jobOf(snapshot: SentJob): RemoteJob {
    const existing =
      (snapshot.key === null ? undefined : byKey.get(snapshot.key)) ?? byId.get(snapshot.id);
    if (snapshot.isListed) ids.add(snapshot.id);
    else ids.delete(snapshot.id);
    existing?.update(snapshot);
    const job = existing ?? new RemoteJob(host, snapshot);
    if (snapshot.activity.kind === 'removed') forget(job);
    else if (snapshot.id !== '') byId.set(snapshot.id, job);
    return job;
  }

  /** A removed job no longer changes, so only the program's own references need to keep it. */
  function forget(job: RemoteJob): void {
    if (typeof job.key === 'number') byKey.delete(job.key);
    byId.delete(job.id);
    soleCopies.deleteJob(job);
  }

  const host = {
    calls,
    runReduce: hooks.runReduce,
    onNotice: hooks.onNotice ?? warnOnConsole,
    onWait: hooks.onWait,
    withInputs: <T>(inputs: Inputs, call: (sendInputs: SentInputs) => Promise<T>) =>
      lists.run(async () => call(await sendInputs(inputs))),
    waitForEarlierJob: waitForResults,
  };

  /** The frame would wait too, but the call would hold a slot that the earlier job may need. */
  async function waitForResults(inputs: ResultsInput, waiter: Waiter): Promise<void> {
    await waitForEarlierJob(inputs, async (id) => net.job(id) ?? net.find(id), waiter);
  }

  async function sendInputs(inputs: Inputs): Promise<SentInputs> {
    checkInputNames(inputs);
    const raw: unknown = inputs;
    if (typeof raw === 'object' && raw !== null && 'files' in inputs)
      return sendInputs({ items: filesAsItems(inputs.files) });
    // The frame uses only jobs that this client has, or may find.
    const { job: earlier } = Object(raw) as { job?: string };
    if (earlier !== undefined && !net.job(earlier)) await net.find(earlier);
    const items = listOf(inputs);
    // The frame rejects invalid inputs, with the proper message.
    if (items === undefined) return inputs as SentInputs;
    const list = nextList++;
    let at = 0;
    do {
      const last = at + valuesPerMessageMax >= items.length;
      const run = items.slice(at, at + valuesPerMessageMax);
      for (const [i, item] of run.entries()) refuseUnsendable(item, `Item ${at + i}`);
      await calls.call('values', [list, run, last]).catch((error: unknown) => {
        throw error instanceof LullError && error.cause instanceof Error
          ? badInput(unsendableItem(run, at, error.cause))
          : error;
      });
      at += valuesPerMessageMax;
    } while (at < items.length);
    return { list };
  }

  function begin(spec: JobSpec, fn?: object): RemoteJob {
    const { signal: callerSignal, inputs, ...plain } = spec;
    const key = nextKey++;
    const job = new RemoteJob(host, {
      key,
      isListed: false,
      id: '',
      name: String(spec.name),
      state: 'uploading',
      activity: { kind: 'preparing', message: '' },
      reason: '',
      open: spec.open === true,
      progress: noProgress,
      closable: false,
      notes: [],
      noteKinds: [],
      hasReduce: spec.reduce !== undefined,
      createdAt: Date.now(),
      expiresAt: Number(spec.expiresAt ?? Date.now() + jobLifeMsDefault),
      submitter: mirror.self?.identity ?? ('' as IdentityId),
      args: spec.args,
    });
    byKey.set(key, job);
    soleCopies.markFilesUsed();
    if (spec.transient !== true) soleCopies.addJob(job);
    const start = async () => {
      checkOptions(spec);
      const signal = callerSignal && job.untilEnded(callerSignal);
      refuseUnsendable(spec.args, 'The arguments');
      const file = moduleFileOf(spec.code, spec);
      Reflect.deleteProperty(plain, 'export');
      if (file !== undefined) {
        const { code, shared, mapStack } = await preflight.bundle(file, spec.shared);
        Object.assign(plain, { code, shared });
        job.mapStack = mapStack;
      }
      await up;
      const modules = await preflight.modulesOf(spec, fn);
      Object.assign(plain, modules, file && { code: plain.code });
      const resolved = hasJobHandle(inputs)
        ? await unlessAborted(withJobId(inputs), signal)
        : inputs;
      await hooks.beforeStart?.(spec);
      if (isResultsInput(resolved))
        await waitForResults(resolved, { signal, report: (message) => job.markPreparing(message) });
      throwIfAborted(signal);
      await quota
        .take(() =>
          host.withInputs(resolved, (raw) =>
            calls.call('start', [key, { ...plain, inputs: raw }], { signal }),
          ),
        )
        .catch((error: unknown) => {
          throw error instanceof LullError && error.cause instanceof Error
            ? (unsendableOption(plain) ?? error)
            : error;
        });
      job.markSubmitted();
      // From here on, the signal cancels the job.
      const cancel = () => void job.cancel().catch(() => undefined);
      if (signal?.aborted) cancel();
      else signal?.addEventListener('abort', cancel, { once: true });
    };
    start().catch((error: unknown) => {
      job.failSubmission(
        error instanceof LullError ? error : new LullError('internal', String(error)),
      );
      byKey.delete(key);
      soleCopies.deleteJob(job);
    });
    return job;
  }

  async function request<T>(...call: Parameters<PortCalls['call']>): Promise<T> {
    await up;
    return (await calls.call(...call)) as T;
  }

  const end = (error: LullError) => calls.end(error);
  const net: Net = {
    ...apps,
    ...createServices(services.backend, () => net.self),
    site,
    ready: up,
    get kept() {
      return persistent;
    },
    get self() {
      return mirror.self ?? throwNotUp();
    },
    donate: () =>
      Promise.reject(
        new LullError(
          'refused',
          `A page that embeds Lull cannot donate. Donate on ${site} itself.`,
        ),
      ),
    ...jobStarters({ clock: pageClock, begin, submit: begin }),
    wrap: ((fn, options) =>
      wrap(net.map, preflight, pageClock, fn as () => unknown, options)) as Lull['wrap'],
    jobs: () => listed().toSorted((a, b) => b.createdAt - a.createdAt),
    async findJobs() {
      await up;
      await calls.call('findJobs', []);
      return net.jobs();
    },
    job(id) {
      const job = byId.get(id);
      // An own job that is no longer listed may have been deleted.
      return job?.submitter !== mirror.self?.identity || ids.has(id) ? job : undefined;
    },
    find: async (id) => jobOf(await request('find', [id])),
    async put(data, raw) {
      checkOptions(raw);
      const { signal, onProgress, ...options } = raw ?? {};
      // Copy the bytes, because cloning a view would send its entire underlying buffer.
      const args = [bytesIn(data)?.slice() ?? data, options];
      const stored = await request<Awaited<ReturnType<Lull['put']>>>('put', args, {
        signal,
        onProgress,
      });
      soleCopies.addFile(stored);
      return stored;
    },
    async get(ref, raw) {
      refuseUnknown(raw, optionNames.get);
      checkOptions(raw);
      soleCopies.markFilesUsed();
      return request('get', [ref], { signal: raw?.signal, onProgress: raw?.onProgress });
    },
    deleteFile: (ref) => request('deleteFile', [ref]),
    storage: () => request('storage', []),
    usage: (options = {}) => request('usage', [options]),
    peers: () => [...(mirror.peers ?? [])],
    groups: () => [...(mirror.groups ?? [])],
    metrics: () => mirror.metrics ?? throwNotUp(),
    exportIdentity: () => request('exportIdentity', []),
    [asyncDispose]: async () => net.close(),
    close() {
      hooks.onClose?.();
      calls.close(
        new LullError('aborted', 'The connection was closed by close(). Call connect() again.'),
      );
    },
  };
  return { net, up, soleCopies, end };
}

function unsendableOption(options: object): LullError | undefined {
  for (const [name, value] of Object.entries(options)) {
    const reason = unsendable(value);
    if (reason !== undefined)
      return badInput(
        `${name === 'args' ? 'The arguments' : `"${name}"`} cannot be sent: ${reason}.`,
      );
  }
  return undefined;
}

function throwNotUp(): never {
  throw new LullError('overloaded', 'Not connected yet: await ready first.');
}
