// Names the databases of an embedding origin, so that each has its own identity, jobs and data.
// Browsers that partition storage isolate them anyway; the names do so where partitioning is off,
// or where one site frames another.

export interface StoragePartition {
  /**
   * The names of the store's database (and its leader lock) and of the identity's database; null:
   * in memory only.
   */
  readonly store: string | null;
  readonly identity: string | null;
}

/**
 * @param origin of the embedding page. All pages without one (files, sandboxed frames) report
 * 'null' and would share a partition, so theirs is in memory only
 * @param imported an identity that the page supplied, which gets a partition of its own
 * @param network the id of a private network, whose data is stored separately; the identity is the
 * same in all networks
 */
export function storagePartitionOf(
  origin: string,
  imported: string | null,
  network: string | null,
): StoragePartition {
  if (origin === 'null' || origin === '') return { store: null, identity: null };
  const store = `lull@${origin}${imported === null ? '' : `#${imported}`}${network === null ? '' : `/${network}`}`;
  return { store, identity: imported === null ? `lull-identity@${origin}` : null };
}

/**
 * WebKit opens the databases of a third-party frame as usual, but discards them when it quits. Any
 * other host counts as a third party here, because telling sites apart needs the public suffix list.
 * @param ancestors the origins of the pages around the frame
 */
export const hasEphemeralStorage = (
  isWebKit: boolean,
  hostname: string,
  ancestors: readonly string[],
): boolean =>
  isWebKit &&
  ancestors.some((origin) => !URL.canParse(origin) || new URL(origin).hostname !== hostname);

export const identityNotKeptMessage =
  'This browser keeps no storage for embedded pages, so your next visit will have a new identity, which cannot manage today’s jobs. Save exportIdentity(), and pass it to connect() as { identity }.';
