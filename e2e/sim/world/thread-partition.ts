// Splits the tabs of a large-scale run among threads. All run the same steps on their own tabs and
// exchange data at barriers. There is no coordinator, and a seed and a thread count determine the
// run.
import { decodeWire, encodeWire } from '../../../web/lib/encoding/wire-codec.ts';

export interface SimThreads {
  readonly index: number;
  readonly count: number;
  /**
   * Waits for a message from every thread, and returns them in thread order.
   * @throws Error if a thread is gone.
   */
  exchange(mine: Uint8Array<ArrayBuffer>): readonly Uint8Array[];
}

export const oneThread: SimThreads = { index: 0, count: 1, exchange: (mine) => [mine] };

/** `exchange` for plain values. `what` names the barrier, and must be the same on all threads. */
export function allGather<T>(threads: SimThreads, what: string, mine: T): readonly T[] {
  if (threads.count === 1) return [mine];
  return threads.exchange(encodeWire([what, mine])).map((bytes, index) => {
    if (index === threads.index) return mine;
    const [point, theirs] = decodeWire(bytes) as [string, T];
    if (point !== what) throw new Error(`one thread is at "${what}", another at "${point}"`);
    return theirs;
  });
}

/**
 * Assigns each tab a thread. The directory fills groups in start order, so keeping consecutive tabs
 * together minimises cross-thread traffic.
 */
export function threadsOfTabs(
  startMs: readonly number[],
  groupPeersMax: number,
  count: number,
): number[] {
  const threads: number[] = [];
  inOrderOfStart(startMs).forEach(
    (tab, rank) => (threads[tab] = Math.floor(rank / groupPeersMax) % count),
  );
  return threads;
}

/** Returns tab numbers. */
export const inOrderOfStart = (startMs: readonly number[]) =>
  startMs.map((_, tab) => tab).toSorted((a, b) => startMs[a]! - startMs[b]! || a - b);
