// How full a store may be and still accept data. Pure. Copies of old data stop early, so that a new
// donor has room for new work, and the last part is kept for owners who store little.
import { manifestsMax } from '../../../../protocol/limits.ts';
import type { Urgency } from '../../../../protocol/contracts/blocks.ts';
import { itemsType, type ObjectManifest } from '../../../../protocol/objects/object-manifest.ts';

export interface Amount {
  bytes: number;
  objects: number;
}

const reserveShare = 1 / 8;
const reserveBytesMax = 64 * 1024 * 1024;
/** `store`: the share of the store that may be taken. `reserve`: one owner's share of the reserve. */
const shares: Record<Urgency, { store: number; reserve: number }> = {
  new: { store: 1, reserve: 3 / 4 },
  // Its results must find room too, or it would never be released.
  transient: { store: 1 / 2, reserve: 1 / 4 },
  repair: { store: 3 / 4, reserve: 0 },
  spare: { store: 1 / 2, reserve: 0 },
};

/** Of an object's first copies. */
export const urgencyOf = ({
  transient,
  type,
}: Pick<ObjectManifest, 'transient' | 'type'>): Urgency =>
  transient === true && type === itemsType ? 'transient' : 'new';

/** What owners share: all but the reserve. */
export const capacityOf = (allowedBytes: number): Amount => ({
  bytes: Math.max(1, allowedBytes - Math.min(reserveBytesMax, reserveShare * allowedBytes)),
  objects: (1 - reserveShare) * manifestsMax,
});

/** `all` and `own` are what the store could not evict, in total and of the owner, with the new data. */
export function hasHeadroom(
  urgency: Urgency,
  allowedBytes: number,
  all: Amount,
  own = all,
): boolean {
  const share = shares[urgency];
  const capacity = capacityOf(allowedBytes);
  const fits = (unit: keyof Amount, max: number) =>
    all[unit] <= Math.min(share.store * max, capacity[unit]) ||
    own[unit] < share.reserve * (max - capacity[unit]);
  return fits('bytes', allowedBytes) && fits('objects', manifestsMax);
}
