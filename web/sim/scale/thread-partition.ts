// Splits the tabs of a large-scale run into shards, one per thread (unrelated to the shards of a
// job). All run the same steps on their own tabs and exchange data at barriers. There is no
// coordinator, and a seed and a shard count determine the run.
import { decodeWire, encodeWire } from '../../kernel/lib/encoding/wire-codec.ts';

export interface SimShards {
  readonly index: number;
  readonly count: number;
  /**
   * Waits for a message from every shard, and returns them in shard order.
   * @throws Error if a shard is gone.
   */
  exchange(mine: Uint8Array<ArrayBuffer>): readonly Uint8Array[];
}

export const oneShard: SimShards = { index: 0, count: 1, exchange: (mine) => [mine] };

/** `exchange` for plain values. `what` names the barrier, and must be the same on all shards. */
export function allGather<T>(shards: SimShards, what: string, mine: T): readonly T[] {
  if (shards.count === 1) return [mine];
  return shards.exchange(encodeWire([what, mine])).map((bytes, index) => {
    if (index === shards.index) return mine;
    const [point, theirs] = decodeWire(bytes) as [string, T];
    if (point !== what) throw new Error(`one shard is at "${what}", another at "${point}"`);
    return theirs;
  });
}

/**
 * Assigns each tab a shard. The directory fills groups in start order, so keeping consecutive tabs
 * together minimises cross-shard traffic.
 */
export function shardsOfTabs(
  startMs: readonly number[],
  groupPeersMax: number,
  count: number,
): number[] {
  const shards: number[] = [];
  inOrderOfStart(startMs).forEach(
    (tab, rank) => (shards[tab] = Math.floor(rank / groupPeersMax) % count),
  );
  return shards;
}

/** Returns tab numbers. */
export const inOrderOfStart = (startMs: readonly number[]) =>
  startMs.map((_, tab) => tab).toSorted((a, b) => startMs[a]! - startMs[b]! || a - b);
