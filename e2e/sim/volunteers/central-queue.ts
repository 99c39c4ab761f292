// The yardstick: one queue without latency, which learns at once when a core stops. It hands out
// items in order, and then has idle cores repeat the running item with the fewest copies. It
// never pauses an item.
import { freeIntervalsOf, type Visit } from './population.ts';

const stepMs = 100;

interface Core {
  readonly speed: number;
  readonly from: number;
  readonly end: number;
  run: { readonly item: number; readonly endsAt: number } | undefined;
}

/** When the last item is done; Infinity if the visits end first. */
export function centralQueueMs(visits: readonly Visit[], itemTimes: readonly number[]): number {
  const cores = visits
    .flatMap((visit) =>
      freeIntervalsOf(visit).flatMap(([from, end]) =>
        Array.from({ length: visit.cores }, (): Core => ({
          speed: visit.speed,
          from,
          end,
          run: undefined,
        })),
      ),
    )
    .toSorted((a, b) => b.speed - a.speed);
  /** Of each unfinished item, in order. */
  const copies = new Map(itemTimes.map((_, item) => [item, 0]));
  const horizonMs = Math.max(...cores.map(({ end }) => end));
  for (let now = 0; now <= horizonMs; now += stepMs) {
    for (const core of cores) {
      const { run } = core;
      if (run !== undefined && run.endsAt <= Math.min(now, core.end)) copies.delete(run.item);
      if (run === undefined || (copies.has(run.item) && now < core.end)) continue;
      if (copies.has(run.item)) copies.set(run.item, copies.get(run.item)! - 1);
      core.run = undefined;
    }
    if (copies.size === 0) return now;
    for (const core of cores) {
      if (core.run !== undefined || now < core.from || now >= core.end) continue;
      const [item, count] = [...copies].reduce((best, next) => (next[1] < best[1] ? next : best));
      copies.set(item, count + 1);
      core.run = { item, endsAt: now + itemTimes[item]! / core.speed };
    }
  }
  return Infinity;
}
