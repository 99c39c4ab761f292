// The Sandbox port in a browser. Each instance is an invisible frame of /sandbox.html with an
// opaque origin. In it, a relay (worker/sandbox/frame-relay.ts) runs one Worker with the untrusted
// code. Removing the frame is the only way to stop it immediately. Chromium runs all frames of a
// site in one process. When the last one is removed, an endless loop in it ends within
// milliseconds. While another one exists, even an unused one, a loop was measured to continue for
// up to 2 s. So to stop everything, all frames must be removed.
//
//   opening -> up (warm) -> loading -> ready <-> running
//      any of them -> dead: by kill(), or by the watchdog below, after which no event follows
import { failure, success, type Outcome } from '../../kernel/lib/outcome.ts';
import type {
  Cancel,
  Clock,
  Sandbox,
  SandboxHost,
  SandboxInstance,
} from '../../kernel/platform.ts';
import { engineFiles } from './fetch-engine-files.ts';
import { loadTimeLimitMs } from './load-time-limit.ts';
import { layerSources } from './layer-sources.ts';
import { asStoppable } from './stoppable-code.ts';
import { serviceWorkers } from '../storage/site-data.ts';
import {
  flushEveryMs,
  isPausedMessage,
  parseFrameMessage,
  parseWorkerRequest,
  parseSavedState,
  type EngineFiles,
  type ExpectedResults,
  type FrameToHost,
  type HostToFrame,
  type WorkerRequest,
  type SavedStateMessage,
} from '../../kernel/protocol/sandbox/frame-messages.ts';
import { isStoppableWith } from '../../kernel/protocol/jobs/job-manifest.ts';
import type {
  EngineKind,
  SandboxEvent,
  SandboxJob,
  SavedStateChunk,
} from '../../kernel/protocol/sandbox/sandbox-types.ts';

export interface WorkerSandboxOptions {
  readonly clock: Clock;
  /** Default '/sandbox.html'. */
  readonly url?: string;
}

export const framesMax = 64;
const frameUpMsMax = 15_000;
/** If the site is cached, the server counts as down when it has not sent the page by then. */
const fetchMsMax = 4_000;
/** The relay responds immediately. On a very busy machine a frame may be opened twice. */
const responseMsMax = 1_500;
const serverDownMs = 30_000;
const pingEveryMs = 500;
/** Used once the code should have loaded. */
const pingLateEveryMs = 250;
/**
 * Neither the frame nor the browser reports a crashed process, so this many missed pings detect it.
 * A few suffice if the only consequence is a careful rerun. Blaming an item takes twice as many,
 * because the machine may just be busy.
 */
const pingsMissedMax = 3;
const pingsMissedBlamingMax = 2 * pingsMissedMax;
/** How long an item may continue after `task.signal` has signalled its timeout. */
const itemGraceMs = 250;
/**
 * An item that does not pause within this time is killed, so that a returning user does not have to
 * wait.
 */
const pauseMsMax = 500;
/**
 * Once the item is paused, only our own code runs, to copy its state. That takes longer for a large
 * memory.
 */
const copyMsMax = 5_000;
/** Check right after the item's deadline, not up to a second later. */
const deadlineSlackMs = 20;
/**
 * Lets the job that took the warm frame start first, yet has the next frame ready soon for a series
 * of small jobs.
 */
const rewarmAfterMs = 100;
/** A prestarted engine holds memory, so it does not wait for a job for ever. */
const prestartedMsMax = 120_000;

interface Frame {
  readonly element: HTMLIFrameElement;
  readonly port: MessagePort;
}

/** A frame that waits for the next job, or is still being opened. */
interface WarmFrame {
  readonly opened: Promise<Outcome<Frame>>;
  /** Removes it, in either state. */
  readonly dropping: AbortController;
  /** Once it has an engine, it only suits jobs of that kind. */
  prestarted?: EngineKind;
}

export function workerSandbox(options: WorkerSandboxOptions): Sandbox {
  const { clock, url = '/sandbox.html' } = options;
  let keepWarm = false;
  let warm: WarmFrame | undefined;
  let rewarm: Cancel | undefined;
  let frames = 0;
  /** After a failed fetch, the cached page is used until this time. */
  let serverDownUntil = Number.NEGATIVE_INFINITY;

  async function openFrame(dropped?: AbortSignal): Promise<Outcome<Frame>> {
    if (frames >= framesMax)
      return failure('overloaded', `This tab already runs ${frames} sandboxes.`);
    const kept = isSiteCached();
    if (!kept || clock.now() >= serverDownUntil) {
      const opened = await tryFrame('fetched', kept ? fetchMsMax : frameUpMsMax, dropped);
      if (opened.ok || !kept || dropped?.aborted === true) return opened;
      serverDownUntil = clock.now() + serverDownMs;
    }
    return tryFrame('kept', frameUpMsMax, dropped);
  }

  function tryFrame(
    from: PageSource,
    upMsMax: number,
    dropped?: AbortSignal,
  ): Promise<Outcome<Frame>> {
    frames++;
    return new Promise((resolve) => {
      const element = frameElement(url, from);
      const { port1: port, port2 } = new MessageChannel();
      const frame = { element, port };
      const fail = () => {
        closeFrame(frame);
        resolve(failure('internal', 'The browser did not open a sandbox in time.'));
      };
      let cancel = clock.after(upMsMax, fail);
      dropped?.addEventListener('abort', () => {
        cancel();
        closeFrame(frame);
        resolve(failure('refused', 'The sandbox is no longer needed.'));
      });
      element.addEventListener(
        'load',
        () => {
          // Wherever the frame is navigated from here, it has no origin.
          element.setAttribute('sandbox', sandboxFlags);
          // If the fetch failed, the browser shows its own error page, which never responds.
          if (from === 'fetched' && isSiteCached()) {
            cancel();
            cancel = clock.after(responseMsMax, fail);
          }
          // An opaque origin has no name, hence '*'. The loaded page is ours, and nothing else can
          // navigate the frame.
          element.contentWindow?.postMessage({ t: 'port' }, '*', [port2]);
        },
        { once: true },
      );
      port.addEventListener(
        'message',
        (event) => {
          cancel();
          if (parseFrameMessage(event.data, undefined)?.t === 'up') return resolve(success(frame));
          closeFrame(frame);
          resolve(failure('internal', 'The sandbox failed to start.'));
        },
        { once: true },
      );
      port.start();
      document.body.append(element);
    });
  }

  function closeFrame({ element, port }: Frame): void {
    if (!element.isConnected) return;
    frames--;
    port.close();
    element.remove();
  }

  function makeWarm(): void {
    rewarm = undefined;
    if (!keepWarm || warm !== undefined) return;
    const dropping = new AbortController();
    const making: WarmFrame = { opened: openFrame(dropping.signal), dropping };
    warm = making;
    void making.opened.then((opened) => {
      if (!opened.ok && warm === making) warm = undefined;
    });
  }

  return {
    async open(requested, host) {
      const stoppable = asStoppable(requested);
      if (!stoppable.ok) return stoppable;
      const job = stoppable.value;
      const engine = await engineFiles(job.runtime);
      if (!engine.ok) return engine;
      const modules = await layerSources(job, host);
      if (!modules.ok) return modules;
      if (warm?.prestarted !== undefined && !isSameKind(warm.prestarted, job)) dropWarm();
      let opened = await takeWarm();
      // A warm frame dies silently if another frame crashes their shared process.
      if (opened?.ok && !(await isResponsive(opened.value, clock))) {
        closeFrame(opened.value);
        opened = undefined;
      }
      opened ??= await openFrame();
      if (keepWarm && rewarm === undefined) rewarm = clock.after(rewarmAfterMs, makeWarm);
      if (!opened.ok) return opened;
      const frame = opened.value;
      return success(
        createInstance(
          frame,
          { job, engine: engine.value, modules: modules.value },
          clock,
          host,
          () => closeFrame(frame),
        ),
      );
    },
    warm(on) {
      keepWarm = on;
      if (on) {
        if (rewarm === undefined) makeWarm();
        return;
      }
      rewarm?.();
      rewarm = undefined;
      dropWarm();
    },
    prestart(kind) {
      // A short job ends before the next frame is due.
      rewarm?.();
      makeWarm();
      const waiting = warm;
      if (waiting === undefined || waiting.prestarted !== undefined) return;
      waiting.prestarted = kind;
      void Promise.all([waiting.opened, engineFiles(kind.runtime)]).then(([opened, engine]) => {
        // If a job has taken the frame meanwhile, it starts the engine itself.
        if (warm !== waiting || !opened.ok || !engine.ok || engine.value === undefined) return;
        opened.value.port.postMessage({
          t: 'prestart',
          kind,
          engine: engine.value,
        } satisfies HostToFrame);
      });
      clock.after(prestartedMsMax, () => {
        if (warm !== waiting) return;
        dropWarm();
        makeWarm();
      });
    },
  };

  function dropWarm(): void {
    warm?.dropping.abort();
    warm = undefined;
  }

  function takeWarm(): Promise<Outcome<Frame>> | Promise<undefined> {
    const taken = warm;
    warm = undefined;
    return taken?.opened ?? Promise.resolve(undefined);
  }
}

const isSameKind = (a: EngineKind, b: EngineKind) =>
  a.runtime === b.runtime && a.memoryMiB === b.memoryMiB;

const sandboxFlags = 'allow-scripts';

/**
 * Where a frame's page comes from. A service worker does not see the requests of a frame whose
 * `sandbox` attribute removes its origin, so the cached page is requested without that attribute.
 * The `sandbox` directive of the page's own CSP, which is cached with it, then removes the origin
 * before anything runs, and the relay does nothing in a page that has an origin.
 */
type PageSource = 'fetched' | 'kept';

/** Whether the service worker of this site serves this page. */
const isSiteCached = () => (serviceWorkers()?.controller ?? null) !== null;

function frameElement(url: string, from: PageSource): HTMLIFrameElement {
  const element = document.createElement('iframe');
  if (from === 'fetched') element.setAttribute('sandbox', sandboxFlags);
  element.setAttribute('aria-hidden', 'true');
  element.tabIndex = -1;
  element.title = 'Lull sandbox';
  // In view but invisible, because browsers slow down frames that are not rendered at all.
  Object.assign(element.style, {
    position: 'fixed',
    left: '0',
    bottom: '0',
    width: '1px',
    height: '1px',
    border: '0',
    opacity: '0',
    pointerEvents: 'none',
  });
  element.src = url;
  return element;
}

/** Whether a frame that was waiting is still alive. */
function isResponsive({ port }: Frame, clock: Clock): Promise<boolean> {
  return new Promise((resolve) => {
    const cancel = clock.after(1_000, () => resolve(false));
    const listen = (event: MessageEvent) => {
      if (parseFrameMessage(event.data, undefined)?.t !== 'pong') return;
      cancel();
      port.removeEventListener('message', listen);
      resolve(true);
    };
    port.addEventListener('message', listen);
    port.postMessage({ t: 'ping', n: 0 } satisfies HostToFrame);
  });
}

interface Loading {
  readonly job: SandboxJob;
  readonly engine: EngineFiles | undefined;
  readonly modules: readonly Blob[];
}

function createInstance(
  frame: Frame,
  { job, engine, modules }: Loading,
  clock: Clock,
  host: SandboxHost,
  close: () => void,
): SandboxInstance {
  let loadMsMax = loadTimeLimitMs(job, engine !== undefined);
  /** The percentage of time spent computing. Pauses do not count as stalling. */
  let shareOfTime = 100;
  /** The time of the latest results, for which the Worker pauses before its next item. */
  let lastTookMs = 0;
  let state: 'loading' | 'ready' | 'running' | 'still' | 'dead' = 'loading';
  let next = 0;
  let end = 0;
  let pinged = 0;
  let ponged = 0;
  let careful = false;
  /** Since when it has been loading, or running its span. */
  let busySince = 0;
  let cancelCheck: Cancel | undefined;
  /** Kills an item that takes too long to pause or to return its state. */
  let cancelKill: Cancel | undefined;
  /** Pending `save` calls, in order. */
  const pendingSaves: ((saved: SavedStateMessage | undefined) => void)[] = [];
  /** States are read sequentially, because each delta builds on the previous state. */
  let lastRead: Promise<unknown> = Promise.resolve();

  const send = (message: HostToFrame) => frame.port.postMessage(message);
  const kill = () => {
    if (state === 'dead') return;
    state = 'dead';
    cancelCheck?.();
    close();
    for (const settle of pendingSaves.splice(0)) settle(undefined);
  };
  const finish = (event: SandboxEvent) => {
    kill();
    host.event(event);
  };
  const expected = (): ExpectedResults | undefined =>
    state === 'running' ? { next, end, resultItemBytesMax: job.resultItemBytesMax } : undefined;
  const pauseMs = () => (Math.min(lastTookMs, job.itemMs) + flushEveryMs) * (100 / shareOfTime - 1);
  const limitMs = () => (state === 'loading' ? loadMsMax : job.itemMs + pauseMs() + itemGraceMs);
  const busy = () => state === 'loading' || state === 'running';

  const loadsLate = () => state === 'loading' && clock.now() - busySince >= loadMsMax;
  /**
   * Whether a crash would be blamed on the code: in a careful run, or while it is loading within
   * its time limit.
   */
  const blames = () => (state === 'loading' ? !loadsLate() : careful);
  const checkLiveness = () => {
    if (!busy()) return;
    if (pinged - ponged >= (blames() ? pingsMissedBlamingMax : pingsMissedMax)) {
      finish({
        type: 'dead',
        cause: 'unresponsive',
        index: state === 'running' ? next : null,
        message: 'The sandbox stopped responding; the code may have run out of memory.',
      });
      return;
    }
    send({ t: 'ping', n: ++pinged });
    scheduleCheck(loadsLate() ? pingLateEveryMs : pingEveryMs);
  };
  const scheduleCheck = (ms: number) => {
    cancelCheck?.();
    cancelCheck = clock.after(ms, checkLiveness);
  };
  const startWatchdog = () => {
    pinged = ponged = 0;
    busySince = clock.now();
    scheduleCheck(Math.min(pingEveryMs, limitMs() + deadlineSlackMs));
  };

  const onPong = (n: number, stalledMs: number) => {
    if (n < ponged || n > pinged || !busy()) return;
    ponged = n;
    const leftMs = limitMs() - stalledMs;
    if (leftMs > 0) {
      if (leftMs + deadlineSlackMs < pingEveryMs) scheduleCheck(leftMs + deadlineSlackMs);
      return;
    }
    if (state === 'loading') {
      const message = `The code did not finish loading within ${loadMsMax / 1000} s.`;
      finish({
        type: 'failed',
        error: { index: 0, name: 'LoadError', message, stack: '' },
        timedOut: true,
      });
      return;
    }
    finish({
      type: 'dead',
      cause: 'item-time',
      index: next,
      message: `The item took longer than ${job.itemMs / 1000} s.`,
    });
  };

  const kept = ({ id, index, state: bytes }: Extract<WorkerRequest, { t: 'keep' }>) => {
    host.event({ type: 'checkpoint', index, state: bytes, follows: false });
    if (state !== 'dead') send({ t: 'answer', id, message: '' });
  };
  const serveRead = async ({ id, range }: Extract<WorkerRequest, { t: 'ask' }>) => {
    // Code that reads files while it loads may have as much to compile as an engine.
    if (state === 'loading') loadMsMax = loadTimeLimitMs(job, true);
    const read = (await host.read?.(range)) ?? failure('not-found', 'The job has no shared files.');
    if (state === 'dead') return;
    if (!read.ok) return send({ t: 'answer', id, message: read.fault.message });
    return send({
      t: 'answer',
      id,
      file: new Blob(read.value as Uint8Array<ArrayBuffer>[]),
      message: '',
    });
  };

  const onFrame = (message: FrameToHost | undefined) => {
    if (message === undefined) {
      finish({
        type: 'dead',
        cause: 'garbled',
        index: state === 'running' ? next : null,
        message: 'The sandbox sent an invalid message.',
      });
      return;
    }
    if (message.t === 'pong') return onPong(message.n, message.stalledMs);
    if (message.t === 'up') return undefined;
    if (message.t === 'probe') return host.probe?.(message.reading);
    if (message.t === 'ask') return void serveRead(message);
    if (message.t === 'keep') return kept(message);
    if (message.t === 'saved') return pendingSaves.shift()!(message);
    const { event } = message;
    switch (event.type) {
      case 'ready':
        state = 'ready';
        break;
      case 'failed':
      case 'dead':
        return finish(event);
      case 'results':
        next += event.results.ends.length;
        lastTookMs = event.results.tookMs.reduce((sum, ms) => sum + ms, 0);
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

  frame.port.addEventListener('message', (event) => {
    if (state === 'dead') return;
    if (cancelKill !== undefined && isPausedMessage(event.data, job)) {
      cancelKill();
      cancelKill = clock.after(copyMsMax, kill);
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
  frame.port.addEventListener('messageerror', () => {
    if (state !== 'dead') onFrame(undefined);
  });
  send({ t: 'open', job, modules, ...(engine !== undefined && { engine }) });
  startWatchdog();

  let preloaded: readonly Uint8Array[] = [];
  const preload = (pieces: readonly Uint8Array[]) => {
    if (state === 'dead' || pieces.length + preloaded.length === 0) return;
    let keep = 0;
    while (keep < pieces.length && pieces[keep] === preloaded[keep]) keep++;
    send({ t: 'restore', keep, pieces: pieces.slice(keep).map(blobOf) });
    preloaded = pieces;
  };

  return {
    preload,
    run(span) {
      if (state === 'dead') return;
      if (state !== 'ready') throw new Error(`a sandbox that is ${state} cannot run a span`);
      state = 'running';
      next = span.first;
      end = span.end;
      careful = span.careful;
      lastTookMs = 0;
      shareOfTime = span.pace?.shareOfTime ?? 100;
      const { restored, ...rest } = span;
      preload(restored ?? []);
      preloaded = [];
      send({ t: 'run', span: rest });
      startWatchdog();
    },
    save(stay) {
      if (state !== 'running' || !isStoppableWith(job.shared)) return Promise.resolve(undefined);
      if (stay) cancelKill = clock.after(pauseMsMax, kill);
      const responded = new Promise<SavedStateMessage | undefined>((resolve) =>
        pendingSaves.push(resolve),
      ).then((saved) => {
        if (stay) cancelKill?.();
        if (stay && state === 'running') state = 'still';
        return saved;
      });
      send({ t: 'save', stay });
      const read = Promise.all([responded, lastRead]).then(
        ([saved]) => saved && readSavedState(saved),
      );
      lastRead = read;
      return read;
    },
    setLayers(layers) {
      if (state !== 'dead') send({ t: 'layers', layers });
    },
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
