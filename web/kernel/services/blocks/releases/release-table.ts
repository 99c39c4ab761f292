// The latest release of each subject, in memory. Pure. When it is full, the identity with the most
// releases loses its oldest, so that tables agree on what they keep.
import { isNewer } from '../../../gossip/gossip.ts';
import { deletionsPerIdentityMax, jobsPerIdentityMax, releasesMax } from '../../../limits.ts';
import { releaseBuckets, releaseDigestBytes } from '../../../protocol/contracts/blocks-releases.ts';
import {
  releaseKey,
  releaseStates,
  type Release,
  type SignedRelease,
} from '../../../protocol/objects/release.ts';

export interface ReleaseEntry {
  readonly release: Release;
  readonly signed: SignedRelease;
}

export interface TableLimits {
  /** Of one identity. */
  readonly keptMax: number;
  readonly finalMax: number;
  readonly allMax: number;
}

const defaultLimits: TableLimits = {
  // The jobs of older ones have made room for later jobs anyway.
  keptMax: 2 * jobsPerIdentityMax,
  finalMax: deletionsPerIdentityMax,
  allMax: releasesMax,
};

export const keyOf = ({ owner, subject }: Release): string => releaseKey(owner, subject);
const shareOf = ({ owner, state }: Release): string => `${owner} ${state === 'kept'}`;
const versionOf = ({ release, signed }: ReleaseEntry): number[] => [
  releaseStates.indexOf(release.state),
  release.at,
  ...signed.signature,
];
/** A signature is as good as a hash of what it signs. */
export const bucketOf = ({ signed }: ReleaseEntry): number => signed.signature[0] ?? 0;

export class ReleaseTable {
  /** For each bucket, the XOR of its entries' hashes. */
  readonly digests = new Uint8Array(releaseBuckets * releaseDigestBytes);
  /** The same for all entries. */
  readonly digest = new Uint8Array(releaseDigestBytes);
  readonly #entries = new Map<string, ReleaseEntry>();
  readonly #shares = new Map<string, Set<ReleaseEntry>>();

  constructor(private readonly limits = defaultLimits) {}

  get size(): number {
    return this.#entries.size;
  }

  get(key: string): Release | undefined {
    return this.#entries.get(key)?.release;
  }

  entries(): ReleaseEntry[] {
    return [...this.#entries.values()];
  }

  /** Those that name this job or file, by any owner. */
  about(id: string): ReleaseEntry[] {
    return this.entries().filter(({ release }) => release.job === id || release.subject === id);
  }

  isNews(entry: ReleaseEntry): boolean {
    const current = this.#entries.get(keyOf(entry.release));
    return current === undefined || isNewer(versionOf(entry), versionOf(current));
  }

  /** Adds an entry that `isNews`. Returns the one that had to make room, which may be itself. */
  add(entry: ReleaseEntry): ReleaseEntry | undefined {
    const { release } = entry;
    const { keptMax, finalMax, allMax } = this.limits;
    this.delete(keyOf(release));
    this.#entries.set(keyOf(release), entry);
    const share = this.#shares.get(shareOf(release)) ?? new Set();
    this.#shares.set(shareOf(release), share.add(entry));
    this.#toggle(entry);
    if (share.size > (release.state === 'kept' ? keptMax : finalMax))
      return this.#deleteOldest(share);
    if (this.size <= allMax) return undefined;
    return this.#deleteOldest(
      [...this.#shares.values()].reduce((a, b) => (b.size > a.size ? b : a)),
    );
  }

  delete(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    const share = this.#shares.get(shareOf(entry.release))!;
    share.delete(entry);
    if (share.size === 0) this.#shares.delete(shareOf(entry.release));
    this.#toggle(entry);
  }

  #deleteOldest(share: ReadonlySet<ReleaseEntry>): ReleaseEntry {
    const isOlder = (a: Release, b: Release) =>
      a.at < b.at || (a.at === b.at && a.subject < b.subject);
    const oldest = [...share].reduce((a, b) => (isOlder(b.release, a.release) ? b : a));
    this.delete(keyOf(oldest.release));
    return oldest;
  }

  #toggle(entry: ReleaseEntry): void {
    const offset = bucketOf(entry) * releaseDigestBytes;
    entry.signed.signature.subarray(1, 1 + releaseDigestBytes).forEach((byte, at) => {
      this.digests[offset + at]! ^= byte;
      this.digest[at]! ^= byte;
    });
  }
}
