// The relay in the sandbox's frame. It is the only script that the frame's policy allows, pinned by
// hash, and it never runs untrusted code. It starts the Worker, grants it credits, validates every
// message, and forwards plain bytes to the page. It makes no decisions by timer, because timers
// stop in hidden frames. Instead the page sends 'ping' and decides.
import { taskRuntime } from 'virtual:task-runtime';
import {
  chatterBurstMax,
  chatterPerSecondMax,
  isStillMessage,
  parseWorkerRequest,
  parseSavedState,
  parseWorkerMessage,
  pendingRequestsMax,
  reportsIdle,
  sandboxCreditsMax,
  type FrameToHost,
  type FrameToWorker,
  type HostToFrame,
  type StillMessage,
} from '../../web/protocol/sandbox/frame-messages.ts';
import { isIsolated } from '../../web/protocol/jobs/runtimes.ts';
import {
  isCodeCacheEntry,
  isNewerCodeRequest,
  newerCodeRequest,
} from '../../web/protocol/sandbox/code-cache.ts';
import { memoryReportsMax } from '../../web/protocol/sandbox/memory-use.ts';
import type { SandboxEvent, SandboxJob } from '../../web/protocol/sandbox/sandbox-types.ts';
import { CheckpointThrottle } from './checkpoint-throttle.ts';
import { CodeCacheWriter } from './code-cache-writer.ts';
import { TicketIssuer } from './memory-tickets.ts';
import { PausableClock } from './pausable-clock.ts';
import { PauseVerifier } from './pause-verifier.ts';
import { ReadTime } from './read-time.ts';
import { SafepointController } from './safepoint-controller.ts';
import { SleepMeter } from './sleep-meter.ts';
import { WorkerThrottle } from './worker-throttle.ts';

type WorkerEvent = Exclude<ReturnType<typeof parseWorkerMessage>, undefined | { t: 'idle' }>;

function relay(host: MessagePort): void {
  const worker = new Worker(blobUrl([taskRuntime]));
  const clock = new PausableClock(() => performance.now());
  /** Also stands still while the Worker waits for memory. */
  const unblockedClock = new PausableClock(clock.now);
  /** Also stands still while the Worker blocks at a safepoint. */
  const runningClock = new PausableClock(unblockedClock.now);
  /** Also stands still during a throttle, as the Worker's own clock does. */
  const unthrottledClock = new PausableClock(runningClock.now);
  /** For time limits. It also stands still during a sleep; each ping reads it. */
  const itemClock = new SleepMeter(unthrottledClock.now);
  let readTime = new ReadTime(() => itemClock.now());
  const chargedNow = () => itemClock.now() - readTime.excusedMs;
  let job: SandboxJob | undefined;
  let urls: string[] = [];
  let cacheWriter: CodeCacheWriter | undefined;
  let running: { next: number; readonly end: number } | undefined;
  let loading = false;
  let rewinding = false;
  /**
   * The earliest time at which the current item can have begun: at the last result, or at the end
   * of the last wait for credits.
   */
  let sinceMs = 0;
  let creditsOut = 0;
  /** The last message may wait until the Worker is idle, so that all its time is counted. */
  let held: WorkerEvent | undefined;
  /** Save requests from the page that have no response yet. */
  let pendingSaves = 0;
  let pendingPreloads = 0;
  /** The Worker's pending read requests. */
  const pendingReads = new Set<number>();
  let tokens = chatterBurstMax;
  let refilledAt = clock.now();
  let memoryReports = 0;
  let isPauseWanted = false;
  let dead = false;

  const sendToPage = (message: FrameToHost, transfer: Transferable[] = []) =>
    host.postMessage(message, transfer);
  const emit = (event: SandboxEvent) => sendToPage({ t: 'event', event });
  const sendToWorker = (message: FrameToWorker, transfer: Transferable[] = []) =>
    worker.postMessage(message, transfer);
  const verifier = new PauseVerifier(sendToWorker);
  const throttle = new WorkerThrottle(unthrottledClock, sendToWorker, () =>
    sendToPage({ t: 'suspended' }),
  );
  const tickets = new TicketIssuer(sendToWorker);
  const safepoints = new SafepointController(sendToWorker, runningClock, {
    onBlocked() {
      if (throttle.isWanted) sendToPage({ t: 'suspended' });
    },
    onProof: () => verifier.settle(),
    onEscape: () => die('garbled', 'The code ran while it was paused.'),
  });
  // Code that yields hears the request as a message, and other code at its next poll.
  const reviewSafepoints = () => safepoints.request(isPauseWanted || throttle.isWanted);
  const die = (cause: 'flood' | 'garbled', message: string) => {
    if (dead) return;
    dead = true;
    worker.terminate();
    emit({ type: 'dead', cause, index: running?.next ?? null, message });
  };
  const exceedsRateLimit = () => {
    const now = clock.now();
    tokens = Math.min(chatterBurstMax, tokens + ((now - refilledAt) * chatterPerSecondMax) / 1000);
    refilledAt = now;
    return --tokens < 0;
  };
  const checkpoints = new CheckpointThrottle(
    () => performance.now(),
    (run, ms) => void setTimeout(run, ms),
    (state) => {
      if (!dead) sendToPage(state, [state.state.buffer as ArrayBuffer]);
    },
  );

  const fromWorker = (data: unknown) => {
    if (dead || verifier.accept(data) || throttle.accept(data) || safepoints.accept(data)) return;
    if (pendingSaves > 0 && isStillMessage(data, job))
      return host.postMessage({ t: 'still' } satisfies StillMessage);
    const saved = parseSavedState(data, running, pendingSaves > 0);
    if (saved === 'wrong')
      return die('garbled', 'The code sent a saved state that was not requested.');
    if (saved !== undefined) {
      pendingSaves--;
      return sendToPage(saved);
    }
    if (clock.isPaused || runningClock.isPaused)
      return die('garbled', 'The code ran while it was paused.');
    if (cacheWriter !== undefined && isCodeCacheEntry(data))
      return cacheWriter.add(data.entry)
        ? undefined
        : die('flood', 'The code overfilled its cache.');
    if (cacheWriter !== undefined && isNewerCodeRequest(data)) {
      if (pendingReads.has(newerCodeRequest.id))
        return die('flood', 'The code made too many requests at once.');
      pendingReads.add(newerCodeRequest.id);
      return host.postMessage(newerCodeRequest);
    }
    const request = parseWorkerRequest(data, job);
    if (request === 'wrong')
      return die('garbled', 'The code sent a request that is not valid for its job.');
    if (request?.t === 'keep') {
      if (!checkpoints.offer(request)) sendToWorker({ t: 'answer', id: request.id, message: '' });
      return undefined;
    }
    if (request !== undefined) {
      if (pendingReads.size >= pendingRequestsMax || pendingReads.has(request.id))
        return die('flood', 'The code made too many requests at once.');
      pendingReads.add(request.id);
      readTime.onRequest(request.id, request.range);
      return sendToPage(request);
    }
    const expected = running &&
      job && { next: running.next, end: running.end, resultItemBytesMax: job.resultItemBytesMax };
    const message = parseWorkerMessage(data, expected);
    if (message === undefined) return die('garbled', 'The code sent an invalid message.');
    const isLast =
      message.t === 'ready' ||
      (message.t === 'results' && running!.next + message.results.ends.length === running!.end);
    if (isLast && job !== undefined && reportsIdle(job)) held = message;
    else if (message.t !== 'idle') forward(message);
    else if (held === undefined) die('garbled', 'The code sent an invalid message.');
    else {
      forward(held);
      held = undefined;
    }
    return undefined;
  };
  const forward = (message: WorkerEvent) => {
    switch (message.t) {
      case 'ready':
      case 'failed':
        if (!loading) return die('garbled', 'The code sent an invalid message.');
        loading = false;
        cacheWriter?.flush();
        for (const url of urls) URL.revokeObjectURL(url);
        urls = [];
        return emit(
          message.t === 'ready'
            ? { type: 'ready' }
            : { type: 'failed', error: message.error, ...(message.isEngine && { isEngine: true }) },
        );
      case 'preloaded':
        if (pendingPreloads-- === 0) return die('garbled', 'The code sent an invalid message.');
        return sendToPage(message);
      case 'rewound':
        if (!rewinding) return die('garbled', 'The code sent an invalid message.');
        rewinding = false;
        // The page would take a late checkpoint or read for the next job's.
        checkpoints.dropQueued();
        return sendToPage({ ...message, isClean: message.isClean && pendingReads.size === 0 });
      case 'results': {
        if (++creditsOut > sandboxCreditsMax)
          return die('flood', 'The code sent too many messages.');
        const { results, sleptMs } = itemClock.deduct(message.results);
        if (sleptMs > 0) sendToWorker({ t: 'slept', ms: sleptMs });
        running!.next += results.ends.length;
        sinceMs = chargedNow();
        const event = { type: 'results', results } as const;
        sendToPage({ t: 'event', event, lines: message.lines }, [
          results.bytes.buffer,
          results.ends.buffer,
          results.tookMs.buffer,
        ] as Transferable[]);
        if (running!.next === running!.end) {
          running = undefined;
          cacheWriter?.flush();
          emit({ type: 'finished' });
        }
        return undefined;
      }
      case 'progress':
        if (exceedsRateLimit()) return die('flood', 'The code sent too many reports.');
        return emit({ type: 'progress', index: message.index, fraction: message.fraction });
      case 'log':
        if (exceedsRateLimit()) return die('flood', 'The code wrote to its log too often.');
        return emit({ type: 'log', lines: message.lines });
      case 'memory':
        if (++memoryReports > memoryReportsMax || unblockedClock.isPaused)
          return die('flood', 'The code sent too many reports.');
        if (message.waits) unblockedClock.pause();
        return sendToPage(message);
      case 'pausable':
      case 'probe':
        if (exceedsRateLimit()) return die('flood', 'The code sent too many reports.');
        return sendToPage(message);
    }
  };
  worker.addEventListener('message', (event) => fromWorker(event.data));
  worker.addEventListener('messageerror', () =>
    die('garbled', 'The code sent an invalid message.'),
  );
  worker.addEventListener('error', (event) => {
    event.preventDefault();
    if (dead) return;
    if (exceedsRateLimit()) return die('flood', 'The code threw too many uncaught errors.');
    const text = `An error outside of any item: ${String(event.message).slice(0, 500)}`;
    emit({ type: 'log', lines: [{ index: running?.next ?? 0, text }] });
  });

  host.addEventListener('message', (event: MessageEvent<HostToFrame>) => {
    const message = event.data;
    switch (message.t) {
      case 'rewind':
        rewinding = true;
        return sendToWorker(message);
      case 'open': {
        const { engine, modules = [], codeCache } = message;
        cacheWriter ??=
          codeCache && new CodeCacheWriter(codeCache as Blob, (update) => host.postMessage(update));
        job = message.job;
        readTime = new ReadTime(() => itemClock.now());
        loading = true;
        sinceMs = chargedNow();
        const url = blobUrl([job.code as string | Uint8Array<ArrayBuffer>]);
        const moduleUrls = modules.map((source) => blobUrl([source as Blob]));
        urls = [url, ...moduleUrls];
        if (engine === undefined) return sendToWorker({ t: 'open', url, job, moduleUrls });
        const imported = { url: blobUrl([engine.script as Blob]), assets: engine.assets };
        urls.push(imported.url);
        return sendToWorker({ t: 'open', url, job, moduleUrls, engine: imported, codeCache });
      }
      case 'answer':
        if (checkpoints.acknowledge(message.id)) return sendToWorker(message);
        if (!pendingReads.delete(message.id)) return undefined;
        readTime.onAnswer(message.id);
        return sendToWorker(message);
      case 'layers':
        return sendToWorker(message);
      case 'restore':
        if (message.isAhead) pendingPreloads++;
        return sendToWorker(message);
      case 'save':
        pendingSaves++;
        return sendToWorker(message);
      case 'throttle':
        throttle.set(message.on);
        return reviewSafepoints();
      case 'pause':
        isPauseWanted = true;
        verifier.challenge(message.forGood, () => {
          clock.pause();
          sendToPage({ t: 'paused' });
        });
        return reviewSafepoints();
      case 'resume':
        isPauseWanted = false;
        verifier.reset();
        clock.resume();
        sendToWorker(message);
        return reviewSafepoints();
      case 'run': {
        running = { next: message.span.first, end: message.span.end };
        sinceMs = chargedNow();
        const { inputs } = message.span;
        const buffers = inputs.kind === 'range' ? [] : [inputs.bytes.buffer as ArrayBuffer];
        return sendToWorker({ t: 'run', span: message.span }, buffers);
      }
      case 'grant':
        unblockedClock.resume();
        return tickets.revokeNext();
      case 'taken':
        // A Worker without credits has to wait for the page, so that time does not count as its
        // own.
        if (creditsOut >= sandboxCreditsMax) sinceMs = chargedNow();
        creditsOut -= message.messages;
        return sendToWorker({ t: 'credits', messages: message.messages });
      case 'ping': {
        // Other sandboxes may be waiting for it, and a stop during a long item then loses little.
        cacheWriter?.flush();
        if (clock.isPaused) {
          const pong = () => sendToPage({ t: 'pong', n: message.n, stalledMs: 0 });
          // An isolated program cannot wake itself, and its Worker may be busy copying its state.
          if (isIsolated(job!)) return pong();
          // A blocked Worker reads no messages, but repeats its proof.
          return runningClock.isPaused ? verifier.expect(pong) : verifier.challenge(false, pong);
        }
        const busy = loading || (running !== undefined && creditsOut < sandboxCreditsMax);
        const now = chargedNow();
        return sendToPage({
          t: 'pong',
          n: message.n,
          stalledMs: busy ? Math.max(0, now - sinceMs) : 0,
        });
      }
    }
  });
  host.start();
  sendToPage({ t: 'up' });
}

const blobUrl = (parts: BlobPart[]) =>
  URL.createObjectURL(new Blob(parts, { type: 'text/javascript' }));

// Accepts one port, once, and only from the page that created this frame.
function takePort(event: MessageEvent): void {
  const port = event.ports[0];
  if (event.source !== window.parent || window.parent === window || port === undefined) return;
  // Refuse to run with the site's own origin: then the sandbox that should have removed it is
  // missing.
  if (window.origin !== 'null') return;
  window.removeEventListener('message', takePort);
  relay(port);
}
window.addEventListener('message', takePort);
