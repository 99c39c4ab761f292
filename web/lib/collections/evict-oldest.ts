interface Evictable<Key> {
  readonly size: number;
  keys(): Iterable<Key>;
  delete(key: Key): boolean;
}

/** Deletes the oldest entries of a Map or Set until at most `sizeMax` are left. */
export function evictOldest<Key>(collection: Evictable<Key>, sizeMax: number): void {
  for (const oldest of collection.keys()) {
    if (collection.size <= sizeMax) return;
    collection.delete(oldest);
  }
}
