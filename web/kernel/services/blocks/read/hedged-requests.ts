// Hedged requests: tries candidates in order, and starts another attempt when one is slow.
import type { Clock } from '../../../../platform/ports.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';

/**
 * Whether another attempt could help, after those in `running` have not delivered for `waitedMs`.
 * Never rejects.
 */
export type MayHedge<T> = (running: readonly T[], waitedMs: number) => Promise<boolean>;

/**
 * The first value that is not undefined; undefined if all attempts fail. The next attempt starts
 * when one fails, or `hedgeMs` after the last began. `attempt` never rejects.
 */
export async function hedgedFirst<T, R>(
  clock: Clock,
  candidates: readonly T[],
  hedgeMs: number,
  attempt: (candidate: T) => Promise<R | undefined>,
  mayHedge?: MayHedge<T>,
): Promise<R | undefined> {
  const found = await hedgedDistinct(clock, 1, candidates, () => 0, hedgeMs, attempt, mayHedge);
  return found.get(0);
}

/**
 * Finds values for any `count` distinct keys. It runs one attempt for each missing key, in
 * candidate order. Another starts when one fails, and whenever nothing has arrived for `hedgeMs`
 * and `mayHedge` agrees. `attempt` never rejects; undefined means failure.
 * @returns at most `count` values, fewer if the candidates run out
 */
export function hedgedDistinct<T, R>(
  clock: Clock,
  count: number,
  candidates: readonly T[],
  keyOf: (candidate: T) => number,
  hedgeMs: number,
  attempt: (candidate: T) => Promise<R | undefined>,
  mayHedge: MayHedge<T> = always,
): Promise<Map<number, R>> {
  return new Promise((resolve) => {
    const found = new Map<number, R>();
    const waiting = [...candidates];
    const running: T[] = [];
    let done = false;
    let periods = 0;
    let waitsSince = clock.now();
    const hedgeTimer = new Timer(clock, () => void hedge());
    const isRunning = (key: number) => running.some((candidate) => keyOf(candidate) === key);
    const start = (candidate: T) => {
      const key = keyOf(candidate);
      waiting.splice(waiting.indexOf(candidate), 1);
      running.push(candidate);
      void attempt(candidate).then((value) => {
        running.splice(running.indexOf(candidate), 1);
        if (done) return;
        if (value !== undefined && !found.has(key)) found.set(key, value);
        advance();
      });
    };
    const useful = (candidate: T) => !found.has(keyOf(candidate));
    /** Starts an extra attempt, preferably for a key that has none running. */
    const hedge = async () => {
      const period = periods;
      const helps = await mayHedge([...running], clock.now() - waitsSince);
      // An attempt finished in the meantime and restarted the timer.
      if (done || period !== periods) return;
      if (!helps) return scheduleHedge();
      const next =
        waiting.find((candidate) => useful(candidate) && !isRunning(keyOf(candidate))) ??
        waiting.find(useful);
      if (next !== undefined) start(next);
      restartTimer();
    };
    const restartTimer = () => {
      waitsSince = clock.now();
      scheduleHedge();
    };
    const scheduleHedge = () => {
      periods++;
      hedgeTimer.restart(waiting.some(useful) ? hedgeMs : Infinity);
    };
    const advance = () => {
      const missing = () =>
        count - found.size - new Set(running.map(keyOf).filter((key) => !found.has(key))).size;
      while (found.size < count && missing() > 0) {
        const next = waiting.find((candidate) => useful(candidate) && !isRunning(keyOf(candidate)));
        if (next === undefined) break;
        start(next);
      }
      if (found.size < count && running.some(useful)) return restartTimer();
      done = true;
      hedgeTimer.cancel();
      resolve(found);
    };
    advance();
  });
}

const always = () => Promise.resolve(true);
