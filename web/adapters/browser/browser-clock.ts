// The Clock port in a browser. A hidden tab's timers are throttled to once a second, and later once
// a minute, but a Worker's are not. So all timers live in a heap here, and a single Worker wakes
// the page. Timers that are already due use a MessageChannel, which is not throttled either.
import {
  dropCancelledTimers,
  popTimer,
  pushTimer,
  type Timer,
} from '../../lib/async/timer-heap.ts';
import type { Cancel, Clock } from '../../platform/ports.ts';
import { SiteClock } from './site-clock.ts';

/** Wakes the page once, `ms` from now or a little later. Another call replaces the earlier one. */
interface Waker {
  wake(ms: number): void;
  stop(): void;
}

export interface BrowserClock extends Clock {
  /** Terminates the Worker. No callback runs afterwards. */
  stop(): void;
  /** From then on, `wall` compensates for a wrong system clock. */
  readonly followSite: SiteClock['follow'];
  /**
   * What wakes the page. 'page': no Worker could be created, so timers are throttled in a hidden
   * tab.
   */
  readonly ticksFrom: 'worker' | 'page';
}

const wakeMsMax = 2 ** 30;

/**
 * `makeWorker` may be null or throw, or its Worker may fail to load. Ordinary timers are used then.
 */
export function browserClock(makeWorker: (() => Worker) | null = tickerWorker): BrowserClock {
  const heap: Timer[] = [];
  let order = 0;
  let cancellations = 0;
  /** When the waker fires. It stays armed during immediate timers: re-arming wakes a thread. */
  let armedFor = Infinity;
  let isImmediatePending = false;
  let stopped = false;
  let ticksFrom: 'worker' | 'page' = 'worker';

  const runDue = () => {
    // Timers set by these callbacks wait for the next task, so that a chain of zero delays cannot
    // block the page.
    const last = order;
    const until = performance.now();
    const deferred: Timer[] = [];
    for (let next = heap[0]; next !== undefined && next.at <= until && !stopped; next = heap[0]) {
      popTimer(heap);
      if (next.order >= last) deferred.push(next);
      else fire(next);
    }
    for (const timer of deferred) pushTimer(heap, timer);
    arm();
  };
  const immediate = new MessageChannel();
  immediate.port1.onmessage = () => {
    isImmediatePending = false;
    runDue();
  };
  const onWake = () => {
    armedFor = Infinity;
    runDue();
  };
  let waker = pageWaker(onWake);
  try {
    if (makeWorker === null) throw new Error('no Worker factory');
    const { port, failed } = workerWaker(makeWorker(), onWake);
    waker = port;
    failed(() => {
      waker.stop();
      waker = pageWaker(onWake);
      ticksFrom = 'page';
      armedFor = Infinity;
      arm();
    });
  } catch {
    ticksFrom = 'page';
  }

  function arm(): void {
    while (heap[0] !== undefined && heap[0].run === undefined) popTimer(heap);
    const next = heap[0];
    if (next === undefined || isImmediatePending || stopped) return;
    const ms = next.at - performance.now();
    if (ms <= 0) {
      isImmediatePending = true;
      immediate.port2.postMessage(0);
    } else if (next.at < armedFor) {
      armedFor = next.at;
      // setTimeout truncates a delay, so the page and the Worker would spin for its last fraction of a
      // millisecond. It fires immediately if the delay is too long.
      waker.wake(Math.min(Math.ceil(ms), wakeMsMax));
    }
  }

  /** A busy tab cancels dozens of distant deadlines a second, which must not pile up. */
  function cancel(timer: Timer): void {
    timer.run = undefined;
    if (++cancellations <= heap.length / 2) return;
    cancellations = 0;
    dropCancelledTimers(heap);
  }

  const clock: BrowserClock = {
    now: () => performance.now(),
    wall: () => site.wall(),
    earliestWall: () => site.earliestWall(),
    followSite: (fetchTime, onSkew) => site.follow(fetchTime, onSkew),
    after: (ms, run): Cancel => {
      const timer: Timer = { at: performance.now() + Math.max(0, ms), order: order++, run };
      pushTimer(heap, timer);
      arm();
      return () => cancel(timer);
    },
    stop: () => {
      stopped = true;
      heap.length = 0;
      waker.stop();
      immediate.port1.close();
    },
    get ticksFrom() {
      return ticksFrom;
    },
  };
  const site = new SiteClock(clock, () => Date.now());
  return clock;
}

function fire(timer: Timer): void {
  const { run } = timer;
  timer.run = undefined;
  try {
    run?.();
  } catch (error) {
    // One bad callback must not stop the others. The error still reaches the page's handler.
    queueMicrotask(() => {
      throw error;
    });
  }
}

const tickerWorker = () =>
  new Worker(new URL('../../../worker/timing/ticker-worker.ts', import.meta.url), {
    type: 'module',
    name: 'lull-ticker',
  });

function workerWaker(worker: Worker, run: () => void) {
  worker.onmessage = run;
  const port: Waker = { wake: (ms) => worker.postMessage(ms), stop: () => worker.terminate() };
  return {
    port,
    failed: (listen: () => void) => {
      worker.onerror = (event) => {
        event.preventDefault();
        listen();
      };
    },
  };
}

function pageWaker(run: () => void): Waker {
  let timer: ReturnType<typeof setTimeout> | undefined;
  return {
    wake: (ms) => {
      clearTimeout(timer);
      timer = setTimeout(run, ms);
    },
    stop: () => clearTimeout(timer),
  };
}
