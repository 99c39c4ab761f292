// Decides when groups merge or split, from their recent sizes and their members' proximity
// (proximity.ts).
//
// Merge: two groups whose peak sizes within the last `mergeAfterMs` add up to at most two thirds of
// a full group, if few members would be distant.
//
// Split: a group that has exceeded its limit for `splitAfterMs` is halved. In a group over two
// thirds full, distant members are split off once they make up a third of a full group.
//
// The thresholds are far enough apart that a merge and a split never undo each other.
import type { GroupId, PeerId, StoreId } from '../../web/lib/ids.ts';
import { hash53 } from '../../web/lib/distributed/rendezvous-hashing.ts';

const windowParts = 4;

/** Tracks a group's peak size within a sliding window, and how long it has been too large. */
export class SizeHistory {
  /** The largest size in each part of the window, oldest first. */
  readonly #peaks: number[] = [];
  #partEnds: number;
  #aboveSince: number | undefined;
  #size = 0;

  constructor(
    private readonly bounds: {
      readonly groupPeersMax: number;
      readonly mergeAfterMs: number;
      readonly splitAfterMs: number;
    },
    private readonly openedAt: number,
  ) {
    this.#partEnds = openedAt;
  }

  record(size: number, now: number): void {
    this.#advance(now);
    this.#size = size;
    this.#peaks[this.#peaks.length - 1] = Math.max(this.#peaks.at(-1) ?? 0, size);
    if (size <= this.bounds.groupPeersMax) this.#aboveSince = undefined;
    else this.#aboveSince ??= now;
  }

  /** undefined while the group is younger than the window. */
  peak(now: number): number | undefined {
    this.#advance(now);
    return now - this.openedAt < this.bounds.mergeAfterMs ? undefined : Math.max(...this.#peaks);
  }

  isTooLarge(now: number): boolean {
    return this.#aboveSince !== undefined && now - this.#aboveSince >= this.bounds.splitAfterMs;
  }

  #advance(now: number): void {
    const partMs = this.bounds.mergeAfterMs / windowParts;
    while (now >= this.#partEnds) {
      this.#partEnds += partMs;
      this.#peaks.push(this.#size);
      // Keep the current part and all parts that overlap the window before it.
      if (this.#peaks.length > windowParts + 1) this.#peaks.shift();
      if (partMs <= 0) break;
      if (now - this.#partEnds > 2 * this.bounds.mergeAfterMs) this.#partEnds = now;
    }
  }
}

export interface GroupPeak {
  readonly group: GroupId;
  readonly peak: number;
}

/**
 * The two groups to merge; undefined if no two fit. The smallest group is merged into a neighbour
 * if one has room, because neighbours already know its jobs, and otherwise into any other group.
 * Among those it takes the largest that has room, so that few groups stay half full.
 */
export function chooseMerge(
  groups: readonly GroupPeak[],
  neighboursOf: (group: GroupId) => readonly GroupId[],
  groupPeersMax: number,
  /** Whether the two would be near each other. */
  fits: (one: GroupId, other: GroupId) => boolean,
): { from: GroupId; into: GroupId } | undefined {
  const mergedSizeMax = Math.floor((groupPeersMax * 2) / 3);
  const [smallest, ...others] = groups.toSorted(
    (a, b) => a.peak - b.peak || (a.group < b.group ? -1 : 1),
  );
  if (smallest === undefined) return undefined;
  const fitting = others.filter(
    ({ group, peak }) => smallest.peak + peak <= mergedSizeMax && fits(smallest.group, group),
  );
  const near = new Set(neighboursOf(smallest.group));
  const into = fitting.findLast(({ group }) => near.has(group)) ?? fitting.at(-1);
  return into === undefined ? undefined : { from: smallest.group, into: into.group };
}

/**
 * The members who leave when a group is split. A member who comes back with the same store would be
 * chosen again.
 */
export function chooseHalf<T extends { readonly peer: PeerId; readonly store: StoreId | null }>(
  group: GroupId,
  members: readonly T[],
): T[] {
  const weight = ({ peer, store }: T) => hash53(`split ${group} ${store ?? peer}`);
  return members
    .toSorted((a, b) => weight(a) - weight(b) || (a.peer < b.peer ? -1 : 1))
    .slice(Math.ceil(members.length / 2));
}
