// Runs the items of a span in sequence, sends their results, and saves and restores their state.
// Its state is in closures: a method would hand its `this` to callbacks that the code can replace.
import { isIsolated } from '../../web/protocol/jobs/runtimes.ts';
import { stateBytesMax } from '../../web/protocol/limits.ts';
import {
  flushBytes,
  flushEveryMs,
  flushItems,
  reportsIdle,
  sandboxCreditsMax,
  sliceMs,
  type FrameToWorker,
  type SentSpan,
} from '../../web/protocol/sandbox/frame-messages.ts';
import type { SandboxError, SandboxJob } from '../../web/protocol/sandbox/sandbox-types.ts';
import { ResultBatch } from './result-batch.ts';
import { Prober } from '../timing/contention-probe.ts';
import { withFields } from '../item/describe-error.ts';
import { encodeResult, inputOf, taskIndexOf } from '../item/item-value-codec.ts';
import { runCheck } from './run-check.ts';
import { unsignNaNs } from '../math/unsign-nans.ts';
import type { ActivityGate } from './activity-gate.ts';
import { cancelTimers } from './gate-globals.ts';
import { queueTask } from './task-queue.ts';
import { ItemTimeout } from './item-timeout.ts';
import { nextTurn, type Realm } from './realm.ts';
import { itemContext, type Item } from './item-context.ts';
import type { JobLoader } from './job-loader.ts';

type Message<T> = Extract<FrameToWorker, { t: T }>;

export interface SpanRunner {
  readonly currentIndex: () => number;
  /** Builds a new task for the current item. */
  readonly currentContext: () => object;
  readonly isStopping: () => boolean;
  readonly runSpan: (span: SentSpan) => Promise<void>;
  readonly addCredits: (messages: number) => void;
  /** Takes time that the code has slept off the rest that it owes. */
  readonly slept: (ms: number) => void;
  readonly save: (message: Message<'save'>) => Promise<void>;
  readonly restore: (message: Message<'restore'>) => void;
  readonly rewind: () => boolean;
  readonly reportIdle: (job: SandboxJob) => void;
}

const NativePromise = Promise;
const BrowserBlob = Blob;
const nothing = new Uint8Array(0);
/** The shortest rest. Shorter waits cost more than they save. */
const restMsMin = 20;
/** A rest goes in steps, because the relay may report that its item was mostly a sleep. */
const restStepMsMax = 1_000;

export function spanRunner(
  realm: Realm,
  { loaded, describe, unlessExited }: JobLoader,
): SpanRunner {
  const { post, clockNow, bytesOf, pauseGate, throttleGate, gate } = realm;
  const { isThrottled, timers, taskLog, memory, pageRequests } = realm;
  const prober = new Prober(clockNow);
  let credits = sandboxCreditsMax;
  let whenCredited: (() => void) | undefined;
  let onSlept: ((ms: number) => void) | undefined;
  /** The item that runs, or ran last. */
  let item: Item | undefined;
  /** The saved state from which the next span's first item resumes. */
  let restoring: readonly Promise<Uint8Array>[] = [];
  /** Once set, no further item starts. */
  let stopping = false;
  let isKnownPausable = false;
  let currentIndex = 0;
  const currentContext = () => itemContext(realm, loaded, item!);

  function addCredits(messages: number): void {
    credits += messages;
    whenCredited?.();
  }

  function restore(message: Message<'restore'>): void {
    restoring = [
      ...restoring.slice(0, message.keep),
      ...message.pieces.map(
        async (piece) => new Uint8Array(await pauseGate.follow(bytesOf(piece))),
      ),
    ];
    if (message.isAhead) void preload(restoring);
  }

  /** Returns whether nothing is left of the job. The gate stays closed until the next one opens. */
  function rewind(): boolean {
    if (loaded.task?.program.rewind?.() !== true) return false;
    cancelTimers();
    gate.clear();
    pageRequests.abandon();
    taskLog.newSpan();
    loaded.task = item = undefined;
    [currentIndex, restoring, isKnownPausable] = [0, [], false];
    return true;
  }

  function reportIdle(job: SandboxJob): void {
    // It came from a Promise that the code may have replaced.
    whenCredited = undefined;
    if (reportsIdle(job)) queueTask(() => pauseGate.run(() => post({ t: 'idle' })));
  }

  /** Sends the running item's state to the page. */
  async function save({ stay, options }: Message<'save'>): Promise<void> {
    stopping ||= stay;
    if (stay && loaded.task !== undefined && isIsolated(loaded.task.job)) post({ t: 'still' });
    const index = currentIndex;
    let state: Blob | null = null;
    let follows = false;
    try {
      const chunk = await loaded.task?.program.save?.(stay, options);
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
      if (chunks === restoring) loaded.task?.program.preload?.(from);
    } catch {
      // The run meets the same error, and reports it.
    }
    post({ t: 'preloaded' });
  }

  async function runSpan(span: SentSpan): Promise<void> {
    const { program, job, meter, packed } = loaded.task!;
    const { exitOnUncaught, isJavaScript, encodeOutput } = loaded;
    const saved = await Promise.all(restoring);
    restoring = [];
    if (isThrottled()) await nextTurn(throttleGate);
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
      packed?.trim();
      gate.open();
      taskLog.beginItem(span.end - index);
      let value = nothing;
      let error: SandboxError | undefined;
      const timeout = new ItemTimeout(
        job.itemMs,
        startedAt,
        clockNow,
        timers.after,
        pageRequests.readTime,
      );
      try {
        exitOnUncaught?.beginItem();
        const from = index === span.first && saved.length > 0 ? saved : undefined;
        // A `task.checkpoint` state is one value. An engine with `save` restores its own snapshots.
        const checkpoint = program.save ? undefined : from?.at(-1);
        item = { index, taskIndex: taskIndexOf(span, index), timeout, checkpoint };
        const context = currentContext();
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
      } else if ((isThrottled() || endedAt - yieldedAt >= sliceMs) && !isLast) {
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

  return {
    currentIndex: () => currentIndex,
    currentContext,
    isStopping: () => stopping,
    runSpan,
    addCredits,
    slept: (ms) => onSlept?.(ms),
    save,
    restore,
    rewind,
    reportIdle,
  };
}

/** The browser reports a rejection in a task that it queues after the current one has ended. */
const rejectionsReported = (through: ActivityGate) =>
  new Promise<void>((resolve) => queueTask(() => queueTask(() => through.run(resolve))));

const isThenable = (value: unknown): value is PromiseLike<unknown> =>
  typeof value === 'object' &&
  value !== null &&
  typeof (value as { then?: unknown }).then === 'function';
