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
