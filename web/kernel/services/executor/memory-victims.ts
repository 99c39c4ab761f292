// Chooses which runs give up their memory. Pure.

export interface Holding {
  readonly heldMiB: number;
  /** The work that is lost if it is stopped. */
  readonly stopCostMs: number;
}

export const sumOf = <T>(all: Iterable<T>, value: (one: T) => number): number =>
  [...all].reduce((sum, one) => sum + value(one), 0);

export const lostMsOf = (victims: readonly Holding[]): number =>
  sumOf(victims, ({ stopCostMs }) => stopCostMs);

/** Those that do not fit in `roomMiB`, if the ones with the most to lose are kept first. */
export function holdingsBeyond<T extends Holding>(holdings: readonly T[], roomMiB: number): T[] {
  const dropped: T[] = [];
  let leftMiB = roomMiB;
  for (const one of holdings.toSorted((a, b) => b.stopCostMs - a.stopCostMs)) {
    if (one.heldMiB <= leftMiB) leftMiB -= one.heldMiB;
    else dropped.push(one);
  }
  return dropped;
}

/** A run wants to grow, which leaves `roomMiB` to the others. The side that loses less gives way. */
export function victimsOfGrowth<T extends Holding>(
  growing: T,
  others: readonly T[],
  roomMiB: number,
): T[] {
  const displaced = holdingsBeyond(others, roomMiB);
  return lostMsOf(displaced) < growing.stopCostMs ? displaced : [growing];
}
