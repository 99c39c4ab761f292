// Time in a browser. In a hidden tab, page timers run only once a second, and later once a minute. A Worker's timers are not slowed down,
// so a single Worker wakes the page, and a heap here keeps all timers. What is due at once goes through a MessageChannel, which is not
// slowed down either.
import { popTimer, pushTimer, type Timer } from '../kernel/lib/timer-heap.ts';
import type { Cancel, Clock } from '../kernel/platform.ts';
import { rightWall } from './right-time.ts';

/** Wakes the page once, `ms` from now or a little later. Another call replaces the earlier one. */
interface Waker {
  wake(ms: number): void;
  stop(): void;
}

export interface BrowserClock extends Clock {
  /** Ends the Worker. No callback runs after that. */
  stop(): void;
  /** This machine's clock is ahead by this much. From now on `wall` gives the right time. */
  correct(aheadMs: number): void;
  /** What wakes the page. With 'page' no Worker could be made, and timers are slow in a hidden tab. */
  readonly ticksFrom: 'worker' | 'page';
}

const wakeMsMax = 2 ** 30;

/** `makeWorker` may be null or throw, or its Worker may fail to load. Ordinary timers are used then. */
export function browserClock(makeWorker: (() => Worker) | null = tickerWorker): BrowserClock {
  const heap: Timer[] = [];
  let order = 0;
  let armedFor = Infinity;
  let stopped = false;
  let wall = Date.now;
  let ticksFrom: 'worker' | 'page' = 'worker';

  const runDue = () => {
    armedFor = Infinity;
    // Timers that these callbacks set wait for the next turn, so that a chain of zero waits cannot block the page.
    const last = order;
    const until = performance.now();
    const later: Timer[] = [];
    for (let next = heap[0]; next !== undefined && next.at <= until && !stopped; next = heap[0]) {
      popTimer(heap);
      if (next.order >= last) later.push(next);
      else fire(next);
    }
    for (const timer of later) pushTimer(heap, timer);
    arm();
  };
  const soon = new MessageChannel();
  soon.port1.onmessage = runDue;
  let waker = pageWaker(runDue);
  try {
    if (makeWorker === null) throw new Error('no Worker');
    const { port, failed } = workerWaker(makeWorker(), runDue);
    waker = port;
    failed(() => {
      waker.stop();
      waker = pageWaker(runDue);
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
    if (next === undefined || next.at >= armedFor || stopped) return;
    armedFor = next.at;
    const ms = next.at - performance.now();
    if (ms <= 0) soon.port2.postMessage(0);
    // setTimeout would not wait at all if the time were longer than this.
    else waker.wake(Math.min(ms, wakeMsMax));
  }

  return {
    now: () => performance.now(),
    wall: () => wall(),
    correct: (aheadMs) => {
      if (aheadMs !== 0) wall = rightWall(aheadMs, Date.now, () => performance.now());
    },
    after: (ms, run): Cancel => {
      const timer: Timer = { at: performance.now() + Math.max(0, ms), order: order++, run };
      pushTimer(heap, timer);
      arm();
      return () => {
        timer.run = undefined;
      };
    },
    stop: () => {
      stopped = true;
      heap.length = 0;
      waker.stop();
      soon.port1.close();
    },
    get ticksFrom() {
      return ticksFrom;
    },
  };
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

const tickerWorker = () => new Worker(new URL('../../worker/ticker.ts', import.meta.url), { type: 'module', name: 'lull-ticker' });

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
