// The Sandbox port in a browser. Each instance is an invisible frame of /sandbox.html with an
// opaque origin. In it, a relay (worker/sandbox/frame-relay.ts) runs one Worker with the untrusted
// code. Removing the frame is the only way to stop it immediately. To stop everything, all frames
// must be removed or paused (shared-process.ts).
//
//   opening -> up (warm) -> loading -> ready <-> running <-> paused
//                           ^--rewind--'
//      any of them -> dead: by kill(), or by the watchdog, after which no event follows
import { isGecko } from '../../../worker/sandbox/is-gecko.ts';
import { mergeSnapshots } from '../../protocol/checkpoints/merge-snapshots.ts';
import { killedWorkerMsMax } from '../../protocol/limits.ts';
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import type { Cancel, Clock, Sandbox } from '../../platform/ports.ts';
import { sandboxFramesMax } from '../../protocol/contracts/usable-cores.ts';
import { CodeCacheStore } from './code-cache-store.ts';
import { EngineHealth } from './engine-health.ts';
import { layerSources } from './layer-sources.ts';
import { asStoppable, refusalOf, supportOf, type WasmPolicy } from './stoppable-code.ts';
import { serviceWorkers } from '../storage/site-data.ts';
import { parseFrameMessage, type HostToFrame } from '../../protocol/sandbox/frame-messages.ts';
import { createInstance } from './sandbox-instance.ts';
import { SharedProcess } from './shared-process.ts';
import { engineLoader } from './site-engines.ts';

export interface WorkerSandboxOptions {
  readonly clock: Clock;
  /** Default '/sandbox.html'. */
  readonly url?: string;
  /** Whether tabs pass engines to each other. */
  readonly sharesEngines?: boolean;
  /** Only in WebKit. */
  readonly wasm?: WasmPolicy | undefined;
}

const frameUpMsMax = 15_000;
/** If the site is cached, the server counts as down when it has not sent the page by then. */
const fetchMsMax = 4_000;
/** The relay responds immediately. On a very busy machine a frame may be opened twice. */
const responseMsMax = 1_500;
const serverDownMs = 30_000;
/**
 * Lets the job that took the warm frame start first, yet has the next frame ready soon for a series
 * of small jobs.
 */
const rewarmAfterMs = 100;

interface Frame {
  readonly element: HTMLIFrameElement;
  readonly port: MessagePort;
}

/** A frame that waits for the next job, or is still being opened. */
interface WarmFrame {
  readonly opened: Promise<Outcome<Frame>>;
  /** Removes it, in either state. */
  readonly dropping: AbortController;
}

export function workerSandbox(options: WorkerSandboxOptions): Sandbox {
  const { clock, url = '/sandbox.html', wasm } = options;
  const codeCaches = new CodeCacheStore(clock);
  const health = new EngineHealth(clock);
  const nextTurn = () => new Promise<void>((resolve) => clock.after(0, resolve));
  let keepWarm = false;
  let warm: WarmFrame | undefined;
  let rewarm: Cancel | undefined;
  const process = new SharedProcess(clock, isGecko() ? 0 : killedWorkerMsMax);
  /** After a failed fetch, the cached page is used until this time. */
  let serverDownUntil = Number.NEGATIVE_INFINITY;

  async function openFrame(address: string, dropped?: AbortSignal): Promise<Outcome<Frame>> {
    if (process.size >= sandboxFramesMax)
      return failure('overloaded', `This tab already runs ${process.size} sandboxes.`);
    const cached = isSiteCached();
    if (!cached || clock.now() >= serverDownUntil) {
      const opened = await tryFrame(
        address,
        'fetched',
        cached ? fetchMsMax : frameUpMsMax,
        dropped,
      );
      if (opened.ok || !cached || dropped?.aborted === true) return opened;
      serverDownUntil = clock.now() + serverDownMs;
    }
    return tryFrame(url, 'kept', frameUpMsMax, dropped);
  }

  function tryFrame(
    address: string,
    from: PageSource,
    upMsMax: number,
    dropped?: AbortSignal,
  ): Promise<Outcome<Frame>> {
    return new Promise((resolve) => {
      const element = frameElement(address, from);
      const { port1: port, port2 } = new MessageChannel();
      const frame = { element, port };
      process.enter(port);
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

  function closeFrame({ element, port }: Frame, mayBeRunning = false): void {
    if (!element.isConnected) return;
    port.close();
    element.remove();
    process.leave(port, mayBeRunning);
  }

  function makeWarm(): void {
    rewarm = undefined;
    if (!keepWarm || warm !== undefined) return;
    const dropping = new AbortController();
    const making: WarmFrame = { opened: openFrame(url, dropping.signal), dropping };
    warm = making;
    void making.opened.then((opened) => {
      if (!opened.ok && warm === making) warm = undefined;
    });
  }

  return {
    async open(requested, host) {
      const refusal = health.refusalOf(requested.runtime);
      if (refusal !== undefined) return refusal;
      const stoppable = wasm ? await asStoppable(requested, wasm) : success(requested);
      if (!stoppable.ok) return stoppable;
      const job = stoppable.value;
      const engine = await engineLoader.load(job.runtime);
      if (!engine.ok) return engine;
      const modules = await layerSources(job, host);
      if (!modules.ok) return modules;
      // An isolated frame gets its own process, and would compile the engine and packages again.
      const address = engine.value === undefined ? url : `${url}?shared-process`;
      let opened = address === url ? await takeWarm() : undefined;
      // A warm frame dies silently if another frame crashes their shared process.
      if (opened?.ok && !(await isResponsive(opened.value, clock))) {
        closeFrame(opened.value);
        opened = undefined;
      }
      opened ??= await openFrame(address);
      if (keepWarm && rewarm === undefined) rewarm = clock.after(rewarmAfterMs, makeWarm);
      if (!opened.ok) return opened;
      const frame = opened.value;
      const codeCache =
        host.codeCacheKey === undefined ? undefined : codeCaches.open(host.codeCacheKey);
      return success(
        createInstance(
          { port: frame.port, process, remove: (mayBeRunning) => closeFrame(frame, mayBeRunning) },
          { job, engine: engine.value, modules: modules.value, codeCache },
          clock,
          { ...host, event: (event) => host.event(health.review(job, event)) },
        ),
      );
    },
    async fetchEngine(runtime, onProgress, fromPeers) {
      const refusal = wasm && runtime !== 'js' ? await refusalOf(wasm) : undefined;
      return refusal ?? engineLoader.load(runtime, onProgress, fromPeers);
    },
    missingEngineBytes: async (runtime) =>
      (await engineLoader.shared(runtime)?.missingBytes()) ?? 0,
    watchDownloads: (listener) => engineLoader.watchDownloads(listener),
    lacksEngine: (runtime) => health.refusalOf(runtime) !== undefined,
    webKit: () => wasm && supportOf(wasm),
    sharedEngine: (runtime) => (options.sharesEngines ? engineLoader.shared(runtime) : undefined),
    allowGrace: (on) => process.allowGrace(on),
    // It fails if memory is short.
    mergeChunks: (chunks, from) => mergeSnapshots(chunks, from, nextTurn).catch(() => undefined),
    warm(on) {
      keepWarm = on;
      if (on) {
        if (rewarm === undefined) makeWarm();
        return;
      }
      rewarm?.();
      rewarm = undefined;
      warm?.dropping.abort();
      warm = undefined;
    },
  };

  function takeWarm(): Promise<Outcome<Frame>> | Promise<undefined> {
    const taken = warm;
    warm = undefined;
    return taken?.opened ?? Promise.resolve(undefined);
  }
}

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
