// The keys that this tab's services want announced, and how they differ from what the tracker has.
import {
  keysPerFrameMax,
  keysPerPeerMax,
  type Announcement,
} from '../../../protocol/signaling/tracker.ts';

/** What a dormant tab announces: `keys`, and with `servesData` also those of its services. */
export interface DormantKeys {
  readonly keys: readonly string[];
  readonly servesData: boolean;
}

export class AnnouncedKeys {
  readonly #byOwner = new Map<
    string,
    { readonly keys: readonly string[]; readonly shared: boolean }
  >();
  /** The hash of each key that the tracker has. */
  readonly #announced = new Map<string, string>();
  #quota = keysPerPeerMax;

  constructor(private readonly hash: (key: string) => string) {}

  replace(owner: string, keys: readonly string[], shared: boolean): void {
    this.#byOwner.set(owner, { keys: keys.slice(0, keysPerPeerMax), shared });
  }

  /** Call when the tracker has lost this tab's state. */
  reset(): void {
    this.#announced.clear();
    this.restoreQuota();
  }

  /**
   * Lowers the quota to what the tracker accepted, so that important keys replace this tab's less
   * important ones.
   */
  rejected(hashes: readonly string[]): void {
    const rejected = new Set(hashes);
    for (const [key, hash] of this.#announced) if (rejected.has(hash)) this.#announced.delete(key);
    this.#quota = this.#announced.size;
  }

  restoreQuota(): void {
    this.#quota = keysPerPeerMax;
  }

  /** The frames that bring the tracker up to date, removals first. They count as sent. */
  takeChanges(includeShared: boolean, dormant?: DormantKeys): Announcement[] {
    const selected =
      dormant?.servesData === false
        ? new Set(dormant.keys)
        : this.#select(includeShared || dormant !== undefined, dormant?.keys);
    const removed = [...this.#announced].filter(([key]) => !selected.has(key));
    const added = [...selected]
      .filter((key) => !this.#announced.has(key))
      .map((key) => [key, this.hash(key)] as const);
    for (const [key] of removed) this.#announced.delete(key);
    for (const [key, hash] of added) this.#announced.set(key, hash);
    return [
      ...batchHashes(removed).map((remove) => ({ remove })),
      ...batchHashes(added).map((add) => ({ add })),
    ];
  }

  /** Round-robin over the owners, so that one with many keys cannot crowd out the others. */
  #select(includeShared: boolean, first: readonly string[] = []): Set<string> {
    const lists = [...this.#byOwner.values()]
      .filter(({ shared }) => includeShared || !shared)
      .map(({ keys }) => keys);
    const longest = Math.max(0, ...lists.map((keys) => keys.length));
    const selected = new Set(first);
    for (let rank = 0; rank < longest; rank++) {
      for (const keys of lists)
        if (rank < keys.length && selected.size < this.#quota) selected.add(keys[rank]!);
    }
    return selected;
  }
}

const batchHashes = (entries: readonly (readonly [key: string, hash: string])[]): string[][] =>
  Array.from({ length: Math.ceil(entries.length / keysPerFrameMax) }, (_, i) =>
    entries.slice(i * keysPerFrameMax, (i + 1) * keysPerFrameMax).map(([, hash]) => hash),
  );
