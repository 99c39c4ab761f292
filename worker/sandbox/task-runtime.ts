// The entry point of the sandbox's Worker. It captures the built-ins that it needs, scrubs the
// global scope, and passes the relay's messages to job-loader.ts and span-runner.ts. Untrusted code
// shares this realm and may break whatever it reaches here. That only breaks its own results,
// because the relay (frame-relay.ts) refuses invalid messages.
import { pinLocaleAndTimeZone } from '../../web/data/values/pin-locale.ts';
import { zoneOffsets } from '../../web/data/values/zone-offsets.ts';
import type { FileLike } from '../../web/lib/encoding/file-values.ts';
import { sliceMs, type FrameToWorker } from '../../web/protocol/sandbox/frame-messages.ts';
import { heldFiles } from './in-memory-blobs.ts';
import { PageRequests } from './page-requests.ts';
import { quietConsole, TaskLog } from './task-log.ts';
import { scrub } from './scrub-globals.ts';
import { ActivityGate } from './activity-gate.ts';
import { gateGlobals, hideEvent, isCompiling } from './gate-globals.ts';
import { PausableClock } from './pausable-clock.ts';
import { pausableTimers, type StartTimer } from './pausable-timers.ts';
import { queueTask } from './task-queue.ts';
import { MemoryMeter, type Allocation } from './memory-meter.ts';
import { TicketHolder } from './memory-tickets.ts';
import { watchAllocations } from './watch-allocations.ts';
import { blockFor, isValidUrl } from './blocking-calls.ts';
import { coarsenClocks } from './coarse-clock.ts';
import { safepointPoll } from './safepoint-poll.ts';
import type { Realm } from './realm.ts';
import { jobLoader } from './job-loader.ts';
import { spanRunner } from './span-runner.ts';

const scope = globalThis as unknown as DedicatedWorkerGlobalScope & {
  console: unknown;
  AbortSignal: typeof AbortSignal;
};
const post = scope.postMessage.bind(scope) as Realm['post'];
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

const taskLog: TaskLog = new TaskLog(
  clockNow,
  () => runner.currentIndex(),
  (lines) => post({ t: 'log', lines }),
);

function onThrown(thrown: unknown): void {
  if (loaded.exitOnUncaught) loaded.exitOnUncaught.report(thrown, 'uncaughtException');
  else taskLog.line(['A callback threw:', thrown]);
}
const pauseGate = new ActivityGate(onThrown);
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
    const waits = isGrowing && tickets.canWait && !clock.isPaused && !runner.isStopping();
    if (!waits) return pauseGate.run(() => post({ t: 'memory', use, waits }));
    post({ t: 'memory', use, waits });
    clock.pause();
    // A stoppable program must stay able to save its state during a pause.
    tickets.wait(() => loaded.task?.program.save === undefined && loaded.poll?.());
    return clock.resume();
  },
});

const readBlob = Blob.prototype.arrayBuffer;
/** The page sends native Blobs, which can be read without a copy in the page. */
const bytesOf = (file: FileLike) => readBlob.call(file as Blob);
const pageRequests = new PageRequests(post, (file) => gate.follow(bytesOf(file)), clockNow);

const realm: Realm = {
  post,
  clockNow,
  bytesOf,
  pauseGate,
  throttleGate,
  gate,
  isThrottled: () => isThrottled,
  timers,
  taskLog,
  memory,
  pageRequests,
};
const loader = jobLoader(realm);
const { loaded } = loader;
const runner = spanRunner(realm, loader);
/** Serialises save requests. */
let saving = Promise.resolve();

const dataOf = Object.getOwnPropertyDescriptor(MessageEvent.prototype, 'data')!.get!;

function onMessage(event: MessageEvent): void {
  hideEvent(event);
  // The code can dispatch events of its own.
  if (!event.isTrusted) return;
  const message = apply(dataOf, event, []) as FrameToWorker;
  if (message.t === 'pause') pause(message);
  else if (message.t === 'resume') resume();
  else if (message.t === 'tickets') tickets.receive(message);
  else if (message.t === 'safepoints') loaded.poll = safepointPoll(message, clock, post);
  else if (message.t === 'throttle') throttle(message.on);
  else if (message.t === 'save') saving = saving.then(() => runner.save(message));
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
    runner.addCredits(message.messages);
  } else if (message.t === 'slept') {
    runner.slept(message.ms);
  } else if (message.t === 'answer') {
    gate.run(() => pageRequests.onResponse(message));
  } else if (message.t === 'layers') {
    loaded.task?.program.setLayers?.(message.layers);
  } else if (message.t === 'restore') {
    runner.restore(message);
  } else if (message.t === 'rewind') {
    post({ t: 'rewound', isClean: runner.rewind() });
  } else if (message.t === 'open') {
    void loader.open(message, {
      unremovable,
      chooseLocalSettings,
      restartItem: runner.currentContext,
      onReady: runner.reportIdle,
    });
  } else {
    void runner.runSpan(message.span);
  }
}

const { apply } = Reflect;
const { preventDefault } = Event.prototype;
function onUnhandledRejection(event: PromiseRejectionEvent): void {
  // Log it for the submitter. The console is the donor's, and reporting 100 000 rejections there
  // would slow the page.
  apply(preventDefault, event, []);
  gate.run(() => {
    if (loaded.exitOnUncaught)
      loaded.exitOnUncaught.report(event.reason, 'unhandledRejection', event.promise);
    else taskLog.line(['Unhandled promise rejection:', event.reason]);
  });
}

function onError(event: ErrorEvent): void {
  // Otherwise the relay logs it.
  if (!loaded.exitOnUncaught) return;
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
