// The host's side of the protocol with one sandbox frame, from loading its first job until it is killed.
import { waitAtMost } from '../../lib/async/wait-at-most.ts';
import { failure } from '../../lib/outcome.ts';
import { isIsolated } from '../../protocol/jobs/runtimes.ts';
import type {
  Cancel,
  Clock,
  LoadNextJob,
  SandboxHost,
  SandboxInstance,
} from '../../platform/ports.ts';
import {
  isCodeCacheUpdate,
  isNewerCodeRequest,
  newerCodeRequest,
} from '../../protocol/sandbox/code-cache.ts';
import { loadTimeLimitMs } from './load-time-limit.ts';
import {
  isPausedMessage,
  isStillMessage,
  parseFrameMessage,
  parseWorkerRequest,
  parseSavedState,
  type EngineFiles,
  type ExpectedResults,
  type FrameToHost,
  type HostToFrame,
  type PausedMessage,
  type WorkerRequest,
  type SavedStateMessage,
} from '../../protocol/sandbox/frame-messages.ts';
import type { MemoryReport } from '../../protocol/sandbox/memory-use.ts';
import { isStoppableWith } from '../../protocol/jobs/job-manifest.ts';
import type {
  SandboxEvent,
  SandboxJob,
  SavedStateChunk,
} from '../../protocol/sandbox/sandbox-types.ts';
import type { CodeCacheSlot } from './shared-code-cache.ts';
import type { SharedProcess } from './shared-process.ts';
import { Watchdog, type SandboxState } from './watchdog.ts';

/** Of the 100 ms in which input stops all work, this leaves enough to end the frames' process. */
export const pauseMsMax = 70;
/** For code that is throttled already: on an overloaded machine its proof can be slow to arrive. */
export const gracefulPauseMsMax = 2_000;
/** An item that does not stop for its last save within this time is killed. */
export const stopMsMax = 500;
/**
 * Once the item is paused, only our own code runs, to copy its state. That takes longer for a large
 * memory.
 */
const copyMsMax = 5_000;
/** Also how long it takes to notice that an idle frame has died with its process. */
export const rewindMsMax = 1_000;

interface Loading {
  readonly job: SandboxJob;
  readonly engine: EngineFiles | undefined;
  readonly modules: readonly Blob[];
  readonly codeCache: CodeCacheSlot | undefined;
}

interface Frame {
  readonly port: MessagePort;
  readonly process: SharedProcess;
  remove(mayBeRunning: boolean): void;
}

type Suspension =
  | { readonly is: 'none' | 'verified' }
  | { readonly is: 'requested'; settle(isPaused: boolean): void; hasten(): void };

export function createInstance(
  frame: Frame,
  { job: firstJob, engine, modules, codeCache }: Loading,
  clock: Clock,
  firstHost: SandboxHost,
): SandboxInstance {
  let job: SandboxJob;
  let host: SandboxHost;
  let watchdog: Watchdog;
  const { port, process } = frame;
  let state: Exclude<SandboxState, 'paused'> = 'loading';
  let suspension: Suspension = { is: 'none' };
  let isPausable = false;
  /** From a call of `pause` until `resume`. */
  let pausing: Promise<boolean> | undefined;
  let next = 0;
  let end = 0;
  /** Kills an item that takes too long to pause or to return its state. */
  let cancelKill: Cancel | undefined;
  /** Pending `save` calls, in order. */
  const pendingSaves: ((saved: SavedStateMessage | undefined) => void)[] = [];
  /** States are read sequentially, because each delta builds on the previous state. */
  let lastRead: Promise<unknown> = Promise.resolve();
  /** A read that fails between two spans ends the next one. */
  let missingData: SandboxEvent | undefined;
  let preloaded: readonly Uint8Array[] = [];
  const pendingPreloads: (() => void)[] = [];
  let settleRewind: ((isClean: boolean) => void) | undefined;
  let onSuspended: (() => void) | undefined;
  let isThrottled = false;

  const send = (message: HostToFrame) => port.postMessage(message);
  const markDead = () => {
    state = 'dead';
    watchdog.stop();
    codeCache?.endLoad();
    for (const settle of pendingSaves.splice(0)) settle(undefined);
    for (const settle of pendingPreloads.splice(0)) settle();
    settleRewind?.(false);
  };
  const remove = (mayBeRunning = true) => {
    markDead();
    if (suspension.is === 'requested') suspension.settle(false);
    frame.remove(mayBeRunning);
  };
  const suspend = (forGood: boolean) =>
    new Promise<boolean>((resolve) => {
      let cancel: Cancel | undefined;
      const removeAfter = (ms: number) => {
        cancel?.();
        // If the page was busy, a timely confirmation may still be in its queue of tasks.
        cancel = clock.after(ms, () => (cancel = clock.after(0, () => remove())));
      };
      const hasGrace = process.hasGrace && isThrottled;
      removeAfter(hasGrace ? gracefulPauseMsMax : pauseMsMax);
      const settle = (isPaused: boolean) => {
        cancel?.();
        resolve(isPaused);
      };
      suspension = { is: 'requested', settle, hasten: () => hasGrace && removeAfter(pauseMsMax) };
      send({ t: 'pause', forGood });
      process.review();
    });
  const onPaused = () => {
    if (suspension.is !== 'requested') return;
    if (state === 'dead') return remove(false);
    suspension.settle(true);
    suspension = { is: 'verified' };
    watchdog.watchPause();
  };
  const kill = () => {
    if (state === 'dead') return;
    markDead();
    // Saving a paused program may have woken its layer module.
    if (suspension.is === 'verified') remove(isStoppableWith(job.shared) && !isIsolated(job));
    else if (!process.isWorthKeeping()) remove();
    // Unless this Worker verifiably stops, its neighbours cannot stay paused.
    else if (suspension.is === 'none') void suspend(true);
  };
  const finish = (event: SandboxEvent) => {
    remove();
    host.event(event);
  };
  const expected = (): ExpectedResults | undefined =>
    state === 'running' ? { next, end, resultItemBytesMax: job.resultItemBytesMax } : undefined;
  const load: LoadNextJob = (nextJob, nextHost) => {
    [job, host, state] = [nextJob, nextHost, 'loading'];
    [isPausable, missingData, preloaded] = [false, undefined, []];
    watchdog = new Watchdog(clock, job.itemMs, loadTimeLimitMs(job, engine !== undefined), {
      state: () => (suspension.is === 'verified' && state !== 'dead' ? 'paused' : state),
      nextItem: () => next,
      ping: (n) => send({ t: 'ping', n }),
      fail: finish,
    });
    codeCache?.beginLoad();
    send({
      t: 'open',
      job,
      modules,
      codeCache: codeCache?.initial,
      ...(engine !== undefined && { engine }),
    });
    watchdog.start();
  };
  const rewind = async () => {
    watchdog.stop();
    if (state === 'dead') return undefined;
    if (state !== 'ready') throw new Error(`a sandbox that is ${state} cannot be rewound`);
    const cancel = clock.after(rewindMsMax, kill);
    const isClean = await new Promise<boolean>((resolve) => {
      settleRewind = resolve;
      send({ t: 'rewind' });
    });
    cancel();
    if (!isClean) kill();
    return state === 'ready' ? load : undefined;
  };
  process.enter(port, {
    isSuspended: () => suspension.is !== 'none',
    isWorthKeeping: () =>
      state !== 'dead' && (suspension.is !== 'none' || (isPausable && state === 'running')),
    hasten: () => suspension.is === 'requested' && suspension.hasten(),
    evict() {
      if (suspension.is !== 'verified') return remove();
      const message = 'The paused sandbox was closed in order to stop another one.';
      finish({ type: 'dead', cause: 'unresponsive', index: null, message });
    },
  });

  const onCheckpoint = ({ id, index, state: bytes }: Extract<WorkerRequest, { t: 'keep' }>) => {
    host.event({ type: 'checkpoint', index, state: bytes, follows: false });
    if (state !== 'dead') send({ t: 'answer', id, message: '' });
  };
  /** A job's code must not see the error: it could swallow it, and return a wrong result. */
  const onFailedRead = (id: number, message: string) => {
    if (job.app) return send({ t: 'answer', id, message });
    missingData = { type: 'dead', cause: 'no-data', index: null, message };
    return state === 'loading' || state === 'running' ? finish(missingData) : undefined;
  };
  const serveRead = async ({ id, range }: Extract<WorkerRequest, { t: 'ask' }>) => {
    // Code that reads files while it loads may have as much to compile as an engine.
    if (state === 'loading') watchdog.loadMsMax = loadTimeLimitMs(job, true);
    const read = (await host.read?.(range)) ?? failure('not-found', 'The job has no shared files.');
    if (state === 'dead') return;
    if (!read.ok) return onFailedRead(id, read.fault.message);
    return send({
      t: 'answer',
      id,
      file: new Blob(read.value as Uint8Array<ArrayBuffer>[]),
      message: '',
    });
  };

  const onMemory = ({ use, waits }: MemoryReport) => {
    const grant = waits ? () => send({ t: 'grant' }) : undefined;
    if (host.grow === undefined) grant?.();
    else host.grow(use, grant);
  };

  const onFrame = (message: Exclude<FrameToHost, PausedMessage> | undefined) => {
    if (message === undefined) {
      finish({
        type: 'dead',
        cause: 'garbled',
        index: state === 'running' ? next : null,
        message: 'The sandbox sent an invalid message.',
      });
      return;
    }
    if (message.t === 'pong')
      return watchdog.onPong(message.n, message.stalledMs - (codeCache?.waitedMs() ?? 0));
    if (message.t === 'up') return undefined;
    if (message.t === 'rewound') return settleRewind?.(message.isClean);
    if (message.t === 'preloaded') return pendingPreloads.shift()?.();
    if (message.t === 'pausable') return void (isPausable = true);
    if (message.t === 'suspended') {
      isThrottled = onSuspended !== undefined;
      return onSuspended?.();
    }
    if (message.t === 'memory') return onMemory(message);
    if (message.t === 'probe') return host.probe?.(message.reading);
    if (message.t === 'ask') return void serveRead(message);
    if (message.t === 'keep') return onCheckpoint(message);
    if (message.t === 'saved') return pendingSaves.shift()!(message);
    const { event } = message;
    switch (event.type) {
      case 'ready':
        state = 'ready';
        codeCache?.endLoad();
        break;
      case 'failed':
      case 'dead':
        return finish(event);
      case 'results':
        next += event.results.ends.length;
        watchdog.lastTookMs = event.results.tookMs.reduce((sum, ms) => sum + ms, 0);
        if (message.lines !== undefined && message.lines.length > 0)
          host.event({ type: 'log', lines: message.lines });
        send({ t: 'taken', messages: 1 });
        break;
      case 'finished':
        if (next !== end)
          return finish({
            type: 'dead',
            cause: 'garbled',
            index: next,
            message: 'The sandbox reported completion before sending all results.',
          });
        state = 'ready';
        break;
      case 'progress':
      case 'log':
      case 'checkpoint':
        break;
    }
    return host.event(event);
  };

  port.addEventListener('message', (event) => {
    if (isPausedMessage(event.data)) return onPaused();
    if (state === 'dead') return;
    if (cancelKill !== undefined && isStillMessage(event.data, job)) {
      cancelKill();
      cancelKill = clock.after(copyMsMax, () => remove());
      return;
    }
    if (codeCache !== undefined && isCodeCacheUpdate(event.data)) {
      codeCache.append(event.data.entries as Blob);
      return;
    }
    if (codeCache !== undefined && isNewerCodeRequest(event.data)) {
      const { id } = newerCodeRequest;
      void codeCache.newer().then((file) => send({ t: 'answer', id, file, message: '' }));
      return;
    }
    const request =
      parseWorkerRequest(event.data, job) ??
      parseSavedState(
        event.data,
        state === 'running' ? { end } : undefined,
        pendingSaves.length > 0,
      );
    onFrame(
      request === 'wrong' ? undefined : (request ?? parseFrameMessage(event.data, expected())),
    );
  });
  port.addEventListener('messageerror', () => {
    if (state !== 'dead') onFrame(undefined);
  });
  load(firstJob, firstHost);

  const sendState = (chunks: readonly Uint8Array[], isAhead: boolean) => {
    let keep = 0;
    while (keep < chunks.length && chunks[keep] === preloaded[keep]) keep++;
    send({ t: 'restore', keep, pieces: chunks.slice(keep).map(blobOf), isAhead });
    preloaded = chunks;
  };

  return {
    async preload(chunks) {
      if (state === 'dead') return;
      sendState(chunks, true);
      const done = new Promise<void>((resolve) => pendingPreloads.push(resolve));
      await waitAtMost(clock, copyMsMax, done);
    },
    run(span) {
      if (state === 'dead') return;
      if (state !== 'ready') throw new Error(`a sandbox that is ${state} cannot run a span`);
      if (missingData !== undefined) {
        finish(missingData);
        return;
      }
      state = 'running';
      next = span.first;
      end = span.end;
      const { restored = [], ...rest } = span;
      if (restored.length + preloaded.length > 0) sendState(restored, false);
      preloaded = [];
      send({ t: 'run', span: rest });
      watchdog.start(span.careful, span.pace?.shareOfTime);
    },
    save(stay, options) {
      if (state !== 'running' || !isStoppableWith(job.shared)) return Promise.resolve(undefined);
      if (stay) cancelKill = clock.after(stopMsMax, () => remove());
      const responded = new Promise<SavedStateMessage | undefined>((resolve) =>
        pendingSaves.push(resolve),
      ).then((saved) => {
        if (stay) cancelKill?.();
        if (stay && state === 'running') state = 'still';
        return saved;
      });
      send({ t: 'save', stay, options });
      const read = Promise.all([responded, lastRead]).then(
        ([saved]) => saved && readSavedState(saved),
      );
      lastRead = read;
      return read;
    },
    setLayers(layers) {
      if (state !== 'dead') send({ t: 'layers', layers });
    },
    throttle(listener) {
      [onSuspended, isThrottled] = [listener, false];
      if (state !== 'dead') send({ t: 'throttle', on: listener !== undefined });
    },
    pause() {
      if (!isPausable) kill();
      return state === 'dead' ? Promise.resolve(false) : (pausing ??= suspend(false));
    },
    resume() {
      if (state === 'dead' || suspension.is !== 'verified') return;
      suspension = { is: 'none' };
      pausing = undefined;
      send({ t: 'resume' });
    },
    rewind,
    kill,
  };
}

const blobOf = (bytes: Uint8Array) => new Blob([bytes as Uint8Array<ArrayBuffer>]);

/** Also undefined if the sandbox crashed before the bytes were read. */
async function readSavedState({
  index,
  follows,
  state,
}: SavedStateMessage): Promise<SavedStateChunk | undefined> {
  const bytes = await state?.arrayBuffer().catch(() => undefined);
  return bytes && { index, follows, state: new Uint8Array(bytes) };
}
