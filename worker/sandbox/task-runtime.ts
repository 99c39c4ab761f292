// The entry point of the sandbox's Worker. It captures the built-ins that it needs, scrubs the
// global scope, has the job's engine load the code, and runs items in sequence. Untrusted code
// shares this realm and may break whatever it reaches here. That only breaks its own results,
// because the relay (frame-relay.ts) refuses invalid messages.
import { hexOf } from '../../web/kernel/lib/bytes/bytes.ts';
import { isIsolated } from '../../web/kernel/lib/jobs/runtimes.ts';
import { pinLocaleAndTimeZone } from '../../web/data/values/pin-locale.ts';
import { zoneOffsets } from '../../web/data/values/zone-offsets.ts';
import type { FileLike } from '../../web/kernel/lib/encoding/file-values.ts';
import { encodePlain, encodeValue } from '../../web/kernel/lib/encoding/value-codec.ts';
import { decodeValue } from '../../web/data/values/decode-value.ts';
import { stateBytesMax, wasmMiBDefault } from '../../web/kernel/limits.ts';
import {
  checkpointBytesMaxOf,
  flushBytes,
  flushEveryMs,
  flushItems,
  reportsIdle,
  sandboxCreditsMax,
  sliceMs,
  type EngineFiles,
  type FrameToWorker,
  type ImportableEngine,
  type SafepointMessage,
  type SentSpan,
  type StillMessage,
  type WorkerToFrame,
} from '../../web/kernel/protocol/sandbox/frame-messages.ts';
import type { CodeCacheEntry } from '../../web/kernel/protocol/sandbox/code-cache.ts';
import type { SandboxError, SandboxJob } from '../../web/kernel/protocol/sandbox/sandbox-types.ts';
import type { CodeCache, Engine, Program, EngineContext } from '../engines/engine.ts';
import { instrumentScopes } from '../engines/instrument-scopes.ts';
import { js } from '../engines/js.ts';
import { ResultBatch } from './result-batch.ts';
import { heldFiles } from './in-memory-blobs.ts';
import { Prober } from '../timing/contention-probe.ts';
import { describeThrown, LoadError, withFields } from '../item/describe-error.ts';
import { encodeResult, inputOf, taskIndexOf } from '../item/item-value-codec.ts';
import { JobArgs } from '../item/item-args.ts';
import { itemRandom, type ItemRandom } from '../item/random.ts';
import { PageRequests, type PageRequest } from './page-requests.ts';
import { PackedFiles } from '../item/packed-files.ts';
import { runCheck } from './run-check.ts';
import {
  decodeItemCheckpoint,
  checkpointOverheadBytes,
  encodeItemCheckpoint,
} from './checkpoint-codec.ts';
import { SharedFiles } from './shared-file-reader.ts';
import { quietConsole, TaskLog } from './task-log.ts';
import { scrub } from './scrub-globals.ts';
import { provideRandomUUID } from './random-uuid.ts';
import { seedGlobals } from '../item/seeded-globals.ts';
import { providePortableMath } from '../math/portable-math.ts';
import { replacePowers } from '../math/replace-powers.ts';
import { unsignNaNs } from '../math/unsign-nans.ts';
import { capWebAssembly } from './wasm-memory-limit.ts';
import { pollWebAssembly } from './wasm-termination.ts';
import { ActivityGate } from './activity-gate.ts';
import { cancelTimers, gateGlobals, hideEvent, isCompiling } from './gate-globals.ts';
import { PausableClock } from './pausable-clock.ts';
import { pausableTimers, type StartTimer } from './pausable-timers.ts';
import { queueTask } from './task-queue.ts';
import { provideImportStandIn, replaceDynamicImports } from './replace-dynamic-imports.ts';
import { MemoryMeter, type Allocation } from './memory-meter.ts';
import { TicketHolder } from './memory-tickets.ts';
import { watchAllocations } from './watch-allocations.ts';
import { ItemTimeout } from './item-timeout.ts';
import { blockFor, isValidUrl } from './blocking-calls.ts';
import { coarsenClocks } from './coarse-clock.ts';
import { hidePollsInError, hidePollsInFunctions } from './hide-polls.ts';
import { insertPolls, pollName } from './insert-polls.ts';
import { safepointPoll } from './safepoint-poll.ts';
import { ExitOnUncaught } from './exit-on-uncaught.ts';
import { failsOnUncaught, uncaughtListenersKey } from '../../web/data/values/uncaught-errors.ts';
import { Meter } from '../item/usage-meter.ts';

const scope = globalThis as unknown as DedicatedWorkerGlobalScope & {
  console: unknown;
  AbortSignal: typeof AbortSignal;
};
const post = scope.postMessage.bind(scope) as (
  message:
    | WorkerToFrame
    | StillMessage
    | SafepointMessage
    | PageRequest
    | CodeCacheEntry
    | { readonly t: 'suspended' },
  transfer?: Transferable[],
) => void;
const closeWorker = scope.close.bind(scope);
// Isolation is for the relay's sake. The code must get neither of the things that come with it.
const clock = new PausableClock(
  scope.crossOriginIsolated ? coarsenClocks(globalThis) : performance.now.bind(performance),
);
Reflect.deleteProperty(scope, 'SharedArrayBuffer');
const clockNow = clock.now;
const nativeSetTimeout = setTimeout.bind(scope);
const nativeClearTimeout = clearTimeout.bind(scope);
const nativeTimer: StartTimer = (ms, callback) => {
  const id = nativeSetTimeout(callback, ms);
  return () => nativeClearTimeout(id);
};
const nothing = new Uint8Array(0);
const nothingToWaitFor = Promise.resolve();
const prober = new Prober(clockNow);
/** The shortest rest. Shorter waits cost more than they save. */
const restMsMin = 20;
/** A rest goes in steps, because the relay may report that its item was mostly a sleep. */
const restStepMsMax = 1_000;
/** An item that reads `task.now()` this often is probably trying to measure time. */
const pollingReadings = 100;
/** A bundle's `process.env.TZ` calls the global with this symbol (shims/node/own-process.ts). */
const setTimeZoneKey = 'lull.setTimeZone';
const randomAtLoadRefusal =
  'The module draws random numbers while it loads. With a seed, a generator created there would repeat in every worker: create it inside ' +
  "the function. If they are only constants or a library's id, add `export const allowRandomAtLoad = true`.";

/**
 * The code's random blob URL. It is replaced in stacks, so that the same error reads the same on
 * every donor.
 */
let codeUrl = '';
/** The source behind that URL, if it has polls. */
let polledSource: string | undefined;
/** Blocks while the relay wants the Worker to stop. Undefined if this browser cannot. */
let poll: (() => void) | undefined;
let task:
  | {
      readonly program: Program;
      readonly args: JobArgs;
      readonly files: SharedFiles;
      readonly packed: PackedFiles | undefined;
      readonly job: SandboxJob;
      readonly meter: Meter;
    }
  | undefined;

let isJavaScript = false;
/** Encodes results and checkpoints. Other engines build theirs as records of Lull's own. */
let encodeOutput = encodePlain;
/** Only for a JavaScript job whose code may leave an error uncaught. */
let exitOnUncaught: ExitOnUncaught | undefined;
/** These outlast a rewind. */
let loadedEngine: Engine | undefined;
let loadedCodeCache: CodeCache | undefined;
let credits = sandboxCreditsMax;
let whenCredited: (() => void) | undefined;
let onSlept: ((ms: number) => void) | undefined;
let currentIndex = 0;
/** What the code sees as the index, which differs in a rerun. */
let currentTaskIndex = 0;
let currentTimeout: ItemTimeout;
/** The `task.checkpoint` state from which the current item resumed. */
let currentCheckpoint: Uint8Array | undefined;
/**
 * Behind `Math.random` and `crypto` in a seeded or checked JavaScript job: one stream while the module
 * loads, then one per item.
 */
let globalRandom: ItemRandom | undefined;
/** Serialises save requests. */
let saving = Promise.resolve();
/** The saved state from which the next span's first item resumes. */
let restoring: readonly Promise<Uint8Array>[] = [];
/** Once set, no further item starts. */
let stopping = false;
let isKnownPausable = false;
const taskLog = new TaskLog(
  clockNow,
  () => currentIndex,
  (lines) => post({ t: 'log', lines }),
);

const log = (line: string) => taskLog.line([line]);
function onThrown(thrown: unknown): void {
  if (exitOnUncaught) exitOnUncaught.report(thrown, 'uncaughtException');
  else taskLog.line(['A callback threw:', thrown]);
}
/** Closed during a pause. It holds the runtime too, which calls built-ins that code can replace. */
const pauseGate = new ActivityGate(onThrown);
/** Closed during a throttle. It holds the code and the next item, but no finished result. */
const throttleGate = new ActivityGate(onThrown, pauseGate);
const gate = new ActivityGate(onThrown, throttleGate);
const timers = pausableTimers(nativeTimer, clock, throttleGate);
let isThrottled = false;

const tickets = new TicketHolder(isValidUrl, blockFor);
const finalizers = new FinalizationRegistry<Allocation>((freed) => memory.onCollected(freed));
const memory: MemoryMeter = new MemoryMeter({
  after: nativeTimer,
  register: finalizers.register.bind(finalizers),
  report(use, isGrowing) {
    // A stopped program allocates only to save its state, which must not be held up.
    const waits = isGrowing && tickets.canWait && !clock.isPaused && !stopping;
    if (!waits) return pauseGate.run(() => post({ t: 'memory', use, waits }));
    post({ t: 'memory', use, waits });
    clock.pause();
    // A stoppable program must stay able to save its state during a pause.
    tickets.wait(() => task?.program.save === undefined && poll?.());
    return clock.resume();
  },
});

const NativePromise = Promise;
const BrowserBlob = Blob;
const createObjectURL = URL.createObjectURL.bind(URL);
const revokeObjectURL = URL.revokeObjectURL.bind(URL);
const readBlob = Blob.prototype.arrayBuffer;
/** The page sends native Blobs, which can be read without a copy in the page. */
const bytesOf = (file: FileLike) => readBlob.call(file as Blob);
const pageRequests = new PageRequests(post, (file) => gate.follow(bytesOf(file)), clockNow);
const decodeText = TextDecoder.prototype.decode.bind(new TextDecoder());

const dataOf = Object.getOwnPropertyDescriptor(MessageEvent.prototype, 'data')!.get!;

function onMessage(event: MessageEvent): void {
  hideEvent(event);
  // The code can dispatch events of its own.
  if (!event.isTrusted) return;
  const message = apply(dataOf, event, []) as FrameToWorker;
  if (message.t === 'pause') pause(message);
  else if (message.t === 'resume') resume();
  else if (message.t === 'tickets') tickets.receive(message);
  else if (message.t === 'safepoints') poll = safepointPoll(message, clock, post);
  else if (message.t === 'throttle') throttle(message.on);
  else if (message.t === 'save') saving = saving.then(() => save(message));
  else pauseGate.run(() => handle(message));
}

function pause({ token, forGood }: Extract<FrameToWorker, { t: 'pause' }>): void {
  clock.pause();
  pauseGate.close();
  const prove = (): void => {
    if (isCompiling()) return void nativeTimer(sliceMs, prove);
    post({ t: 'paused', token });
    if (forGood) closeWorker();
  };
  queueTask(prove);
}

function resume(): void {
  if (!isThrottled) clock.resume();
  pauseGate.open();
}

function throttle(on: boolean): void {
  isThrottled = on;
  if (on) {
    clock.pause();
    throttleGate.close();
    return post({ t: 'suspended' });
  }
  if (pauseGate.isOpen) clock.resume();
  return throttleGate.open();
}

function handle(
  message: Exclude<
    FrameToWorker,
    { t: 'pause' | 'resume' | 'tickets' | 'safepoints' | 'throttle' | 'save' }
  >,
): void {
  if (message.t === 'credits') {
    credits += message.messages;
    whenCredited?.();
  } else if (message.t === 'slept') {
    onSlept?.(message.ms);
  } else if (message.t === 'answer') {
    gate.run(() => pageRequests.onResponse(message));
  } else if (message.t === 'layers') {
    task?.program.setLayers?.(message.layers);
  } else if (message.t === 'restore') {
    restoring = [
      ...restoring.slice(0, message.keep),
      ...message.pieces.map(
        async (piece) => new Uint8Array(await pauseGate.follow(bytesOf(piece))),
      ),
    ];
    if (message.isAhead) void preload(restoring);
  } else if (message.t === 'rewind') {
    post({ t: 'rewound', isClean: rewind() });
  } else if (message.t === 'open') {
    void open(message);
  } else {
    void runSpan(message.span);
  }
}

/** Returns whether nothing is left of the job. The gate stays closed until the next one opens. */
function rewind(): boolean {
  if (task?.program.rewind?.() !== true) return false;
  cancelTimers();
  gate.clear();
  pageRequests.abandon();
  taskLog.newSpan();
  task = currentCheckpoint = undefined;
  [currentIndex, restoring, isKnownPausable] = [0, [], false];
  return true;
}

const { apply } = Reflect;
const { preventDefault } = Event.prototype;
function onUnhandledRejection(event: PromiseRejectionEvent): void {
  // Log it for the submitter. The console is the donor's, and reporting 100 000 rejections there
  // would slow the page.
  apply(preventDefault, event, []);
  gate.run(() => {
    if (exitOnUncaught) exitOnUncaught.report(event.reason, 'unhandledRejection', event.promise);
    else taskLog.line(['Unhandled promise rejection:', event.reason]);
  });
}

function onError(event: ErrorEvent): void {
  // Otherwise the relay logs it.
  if (!exitOnUncaught) return;
  apply(preventDefault, event, []);
  gate.run(() => onThrown(event.error ?? event.message));
}

// Capturing listeners run before any that the code adds.
scope.addEventListener('message', onMessage, true);
scope.addEventListener('unhandledrejection', onUnhandledRejection, true);
scope.addEventListener('error', onError, true);
gateGlobals(globalThis, gate, pausableTimers(nativeTimer, clock, gate));
Performance.prototype.now = clockNow;
watchAllocations(globalThis, (owner, bytes) => memory.onAllocation(owner, bytes));
const unremovable = scrub(scope);
const chooseLocalSettings = pinLocaleAndTimeZone(globalThis, zoneOffsets);
Object.assign(scope, heldFiles);
// Packages assign to these, which Node allows and a Worker does not.
for (const name of ['self', 'crypto'] as const)
  Object.defineProperty(scope, name, { value: scope[name], configurable: true, writable: true });
Object.defineProperty(scope, 'console', {
  value: quietConsole(taskLog),
  configurable: true,
  writable: true,
});

let hasEngineFailed = false;
const startEngine = <T>(starting: Promise<T>): Promise<T> =>
  starting.catch((error: unknown) => {
    hasEngineFailed = true;
    throw error;
  });

/** Once per Worker: neither the memory limit nor the polls can be lifted again. */
async function loadEngine(
  { wasm }: SandboxJob,
  memoryMiB: number,
  engine: ImportableEngine | undefined,
): Promise<Engine> {
  if (unremovable.length > 0)
    throw new LoadError(
      `The sandbox cannot remove these globals in this browser: ${unremovable.join(', ')}.`,
    );
  if (wasm === 'removed') Reflect.deleteProperty(scope, 'WebAssembly');
  if (wasm === 'polled') pollWebAssembly(WebAssembly);
  if (typeof WebAssembly !== 'undefined') capWebAssembly(WebAssembly, memoryMiB);
  return engine === undefined
    ? js
    : ((await startEngine(import(/* @vite-ignore */ engine.url))) as { readonly default: Engine })
        .default;
}

async function open({
  url,
  job,
  engine,
  moduleUrls,
  codeCache,
}: Extract<FrameToWorker, { t: 'open' }>): Promise<void> {
  try {
    gate.open();
    codeUrl = url;
    chooseLocalSettings(job);
    isJavaScript = engine === undefined;
    encodeOutput = isJavaScript && job.formerValues !== true ? encodeValue : encodePlain;
    const memoryMiB = job.memoryMiB ?? wasmMiBDefault;
    const read: EngineContext['read'] = (file, from, end) => pageRequests.read(file, from, end);
    const shared = job.shared ?? [];
    const { open: start } = (loadedEngine ??= await loadEngine(job, memoryMiB, engine));
    const code = typeof job.code === 'string' ? job.code : decodeText(job.code);
    if (engine === undefined) {
      const contained = replaceDynamicImports(job.app ? instrumentScopes(code) : code);
      if (contained !== code) provideImportStandIn(globalThis);
      const polled = job.withPolls ? withPolls(contained) : contained;
      // After the polls, which would take the power for a slow call, and poll in every iteration.
      const source = job.portableMath ? replacePowers(polled) : polled;
      if (job.portableMath) providePortableMath(globalThis);
      if (source !== code)
        codeUrl = createObjectURL(new BrowserBlob([source], { type: 'text/javascript' }));
      if (code.includes(setTimeZoneKey))
        Reflect.set(scope, Symbol.for(setTimeZoneKey), (timeZone: string) =>
          chooseLocalSettings({ ...job, timeZone }),
        );
      if (!job.app && failsOnUncaught(code)) {
        exitOnUncaught = new ExitOnUncaught();
        Reflect.set(scope, Symbol.for(uncaughtListenersKey), exitOnUncaught.listeners);
      }
    }
    const packed = await PackedFiles.open(shared, read);
    const { epochMs, seed, version, checked, seeded, secretSeed, items, timeZone, formerIntegers } =
      job;
    const engineContext = {
      url: codeUrl,
      code,
      shared,
      packed,
      codeCache: (loadedCodeCache ??= codeCache && (await openCodeCache(codeCache))),
      restartItem: () => itemContext(currentIndex, job, currentCheckpoint),
      moduleUrls: new Map(job.modules?.map((path, i) => [path, moduleUrls[i]!])),
      read,
      asset: assetsOf(engine?.assets ?? {}),
      log,
      memoryMiB,
      epochMs,
      seed,
      ...(version && { version }),
      ...(checked && { checked }),
      ...(job.votes && { votes: job.votes }),
      ...(job.keepFiles && { keepFiles: job.keepFiles }),
      ...(seeded && { seeded }),
      ...(secretSeed && { secretSeed }),
      ...(items !== undefined && { items }),
      ...(timeZone && { timeZone }),
      ...(formerIntegers && { formerIntegers }),
      app: job.app === true,
      isRewindable: job.isRewindable === true,
      cancelTimers,
      startEngine,
      elapsed: clockNow,
      nextTurn: () => nextTurn(gate),
    };
    provideRandomUUID(crypto);
    let draws = 0;
    if ((seeded || job.votes === 3) && engine === undefined) {
      // If all workers loaded with the same numbers, a generator that the module seeds with them
      // would repeat in each, and donors would agree on that. With their own, they disagree.
      const isShared = seeded || code.includes('allowRandomAtLoad');
      globalRandom = itemRandom(isShared ? seed : randomSeed(), -1, undefined, 'globals');
      const random = () => {
        draws++;
        return globalRandom!();
      };
      seedGlobals(
        globalThis,
        random,
        secretSeed ? (key) => itemRandom(secretSeed, key) : undefined,
      );
    }
    const program = await unlessExited(start(engineContext));
    gate.close();
    // Whether a number became a constant or the seed of a generator cannot be observed, so the
    // author has to say.
    if (seeded && draws > 0 && !program.allowRandomAtLoad && !job.runsOnce)
      throw new LoadError(randomAtLoadRefusal);
    const meter = program.meter ?? new Meter({ files: true });
    task = {
      program,
      args: new JobArgs((program.decode ?? decodeValue)(job.args)),
      files: new SharedFiles(shared, read, meter.files, packed),
      packed,
      job,
      meter,
    };
    post({ t: 'ready' });
    reportIdle(job);
  } catch (thrown) {
    post({ t: 'failed', error: describe(thrown, 0), ...(hasEngineFailed && { isEngine: true }) });
  } finally {
    if (codeUrl !== url) revokeObjectURL(codeUrl);
  }
}

const randomSeed = () => hexOf(crypto.getRandomValues(new Uint8Array(32)));

function withPolls(code: string): string {
  const source = poll === undefined ? code : insertPolls(code);
  if (source === code) return code;
  Object.defineProperty(scope, pollName, { value: poll });
  hidePollsInFunctions(Function.prototype);
  post({ t: 'pausable' });
  return (polledSource = source);
}

function describe(thrown: unknown, index: number): SandboxError {
  const error = describeThrown(thrown, index, codeUrl);
  return polledSource === undefined ? error : hidePollsInError(error, polledSource);
}

async function openCodeCache(file: FileLike): Promise<CodeCache | undefined> {
  // The job can do without it.
  const entries = await bytesOf(file).catch(() => undefined);
  const newer = () => pageRequests.newerCode();
  return entries && { entries, newer, append: (entry) => post({ t: 'compiled', entry }) };
}

function reportIdle(job: SandboxJob): void {
  // It came from a Promise that the code may have replaced.
  whenCredited = undefined;
  if (reportsIdle(job)) queueTask(() => pauseGate.run(() => post({ t: 'idle' })));
}

/** Yields to the event loop, and goes on once `through` is open. */
const nextTurn = (through: ActivityGate) =>
  new Promise<void>((resolve) => queueTask(() => through.run(resolve)));

/** The browser reports a rejection in a task that it queues after the current one has ended. */
const rejectionsReported = (through: ActivityGate) =>
  new Promise<void>((resolve) => queueTask(() => queueTask(() => through.run(resolve))));

const unlessExited = <T>(work: PromiseLike<T>) => exitOnUncaught?.unlessExited(work) ?? work;

const assetsOf = (assets: EngineFiles['assets']) => (name: string) =>
  pauseGate.follow(bytesOf(assets[name]!));

/** Sends the running item's state to the page. */
async function save({ stay, options }: Extract<FrameToWorker, { t: 'save' }>): Promise<void> {
  stopping ||= stay;
  if (stay && task !== undefined && isIsolated(task.job)) post({ t: 'still' });
  const index = currentIndex;
  let state: Blob | null = null;
  let follows = false;
  try {
    const chunk = await task?.program.save?.(stay, options);
    if (chunk && chunk.parts.reduce((sum, part) => sum + part.length, 0) <= stateBytesMax)
      state = new BrowserBlob([...chunk.parts]);
    follows = chunk?.follows === true;
  } catch (thrown) {
    taskLog.line(['The state of this item could not be saved:', thrown]);
  }
  // Let an item that has just ended send its result first.
  if (state === null) await new NativePromise<void>(queueTask);
  post({ t: 'saved', index, follows, state });
}

async function preload(chunks: typeof restoring): Promise<void> {
  try {
    const from = await Promise.all(chunks);
    if (chunks === restoring) task?.program.preload?.(from);
  } catch {
    // The run meets the same error, and reports it.
  }
  post({ t: 'preloaded' });
}

async function runSpan(span: SentSpan): Promise<void> {
  const { program, job, meter, packed } = task!;
  const saved = await Promise.all(restoring);
  restoring = [];
  if (isThrottled) await nextTurn(throttleGate);
  const finished = new ResultBatch();
  taskLog.newSpan();
  let flushedAt = clockNow();
  const flush = () => {
    const lines = taskLog.take();
    const results = { ...finished.take(), metered: meter.take() };
    credits--;
    post({ t: 'results', results, lines }, [
      results.bytes.buffer,
      results.ends.buffer,
      results.tookMs.buffer,
    ]);
    flushedAt = clockNow();
  };
  // Flush finished results while a later item is awaiting.
  const stopFlushing = timers.every(flushEveryMs, () => {
    taskLog.sendDue();
    if (finished.count > 0 && credits > 0) flush();
  });
  const restRatio = 100 / (span.pace?.shareOfTime ?? 100) - 1;
  let owedMs = 0;
  onSlept = (ms) => (owedMs -= ms * restRatio);
  let startedAt = flushedAt;
  let yieldedAt = flushedAt;
  for (let index = span.first; index < span.end && !stopping; index++) {
    if (memory.mayHoldGarbage) {
      await memory.collectGarbage(sleep);
      if (stopping) break;
      startedAt = clockNow();
    }
    currentIndex = index;
    currentTaskIndex = taskIndexOf(span, index);
    packed?.trim();
    gate.open();
    taskLog.beginItem(span.end - index);
    let value = nothing;
    let error: SandboxError | undefined;
    const timeout = (currentTimeout = new ItemTimeout(
      job.itemMs,
      startedAt,
      clockNow,
      timers.after,
      pageRequests.readTime,
    ));
    try {
      exitOnUncaught?.beginItem();
      const from = index === span.first && saved.length > 0 ? saved : undefined;
      // A `task.checkpoint` state is one value. An engine with `save` restores its own snapshots.
      currentCheckpoint = program.save ? undefined : from?.at(-1);
      const context = itemContext(index, job, currentCheckpoint);
      const input = inputOf(span, index, program.decode);
      let result = span.check
        ? runCheck(span.check, program, input, context, saved)
        : program.run(input, context, program.save && from);
      if (isThenable(result)) {
        if (program.canPause && !isKnownPausable) post({ t: 'pausable' });
        isKnownPausable = true;
        result = await unlessExited(result);
      }
      value = encodeResult(result, job.resultItemBytesMax, 'result', encodeOutput);
      if (job.portableMath) unsignNaNs(value);
      if (exitOnUncaught) await unlessExited(rejectionsReported(gate));
    } catch (thrown) {
      value = nothing;
      error = describe(thrown, index);
      if (isJavaScript && !job.app)
        error = withFields(error, thrown, (inner) => describe(inner, index));
    }
    timeout.cancel();
    const isLast = index === span.end - 1;
    // A rejection that is only logged must still reach this part's log.
    if (isLast && isJavaScript && !job.app) await rejectionsReported(pauseGate);
    if (isLast) gate.close();
    // Promise chains that the code leaves behind count as its time.
    if (isLast && !isIsolated(job)) await nextTurn(pauseGate);
    taskLog.endItem();
    const endedAt = clockNow();
    const tookMs = endedAt - startedAt;
    finished.add(index, value, tookMs, error);
    if (program.memoryBytes) meter.recordMemory(program.memoryBytes(), tookMs);
    owedMs += tookMs * restRatio;
    if (
      span.careful ||
      tookMs >= flushEveryMs ||
      endedAt - flushedAt >= flushEveryMs ||
      finished.bytes >= flushBytes ||
      finished.count >= flushItems
    ) {
      while (credits <= 0) await nextCredit();
      if (finished.count > 0) flush();
      startedAt = flushedAt;
    } else startedAt = endedAt;
    // Neither probing nor resting counts as the next item's time.
    if (span.pace?.probe === true) {
      const reading = prober.between();
      if (reading !== undefined) post({ t: 'probe', reading });
      startedAt = clockNow();
    }
    // After the last item the page lets the core rest, because another sandbox may get it next.
    if (owedMs >= restMsMin && !isLast) {
      gate.close();
      if (finished.count > 0 && credits > 0) flush();
      while (owedMs >= restMsMin) {
        const stepMs = owedMs < restStepMsMax ? owedMs : restStepMsMax;
        owedMs -= stepMs;
        await sleep(stepMs);
      }
      yieldedAt = startedAt = clockNow();
    } else if ((isThrottled || endedAt - yieldedAt >= sliceMs) && !isLast) {
      await nextTurn(throttleGate);
      yieldedAt = clockNow();
    }
  }
  stopFlushing();
  while (credits <= 0) await nextCredit();
  if (finished.count > 0) flush();
  reportIdle(job);
}

const sleep = (ms: number) =>
  new Promise<void>((resolve) => {
    timers.after(ms, resolve);
  });

const nextCredit = () =>
  new Promise<void>((resolve) => {
    whenCredited = resolve;
  });

/** Catches a parameter that got the task by mistake, if the submitter could not read its function. */
const taskPrototype = {
  [Symbol.toPrimitive]() {
    throw new TypeError(
      'The task was used as a number or a text. The parameter after the item gets the task: wrap the function, as in (x) => f(x), or use task.index.',
    );
  },
};

/**
 * Builds the code's second argument. Its members are closures, so that `({ random }) => ...` works.
 */
function itemContext(index: number, job: SandboxJob, saved: Uint8Array | undefined): object {
  const taskIndex = currentTaskIndex;
  const before = saved === undefined ? undefined : decodeItemCheckpoint(saved);
  let random: ItemRandom | undefined;
  let ticks = before?.ticks ?? 0;
  const generator = () => (random ??= itemRandom(job.seed, taskIndex, before?.chance));
  globalRandom &&= itemRandom(job.seed, taskIndex, before?.globals, 'globals');
  const timeout = currentTimeout;
  return task!.args.addTo({
    __proto__: taskPrototype,
    index: taskIndex,
    get signal() {
      return timeout.signal;
    },
    progress: (fraction: number) => {
      if (taskLog.mayReport())
        post({ t: 'progress', index, fraction: Math.min(1, Math.max(0, Number(fraction) || 0)) });
    },
    log: (...parts: unknown[]) => taskLog.line(parts),
    read: async (path: unknown, from?: number, end?: number) => task!.files.read(path, from, end),
    text: async (path: unknown) => task!.files.text(path),
    now: () => {
      if (ticks === pollingReadings && task!.program.clockReadsNow !== true)
        taskLog.notice(
          'Lull: task.now() advances 1 ms per reading. Use performance.now() to measure time.',
        );
      return job.epochMs + ticks++;
    },
    random: () => generator()(),
    restored: before?.state,
    checkpoint: (value: unknown) => {
      const state = encodeResult(
        value,
        checkpointBytesMaxOf(job) - checkpointOverheadBytes,
        'state',
        encodeOutput,
      );
      return job.checkpoints === true
        ? pageRequests.storeCheckpoint(
            index,
            encodeItemCheckpoint({
              ticks,
              chance: generator().state(),
              globals: globalRandom?.state(),
              state,
            }),
          )
        : nothingToWaitFor;
    },
  });
}

const isThenable = (value: unknown): value is PromiseLike<unknown> =>
  typeof value === 'object' &&
  value !== null &&
  typeof (value as { then?: unknown }).then === 'function';
