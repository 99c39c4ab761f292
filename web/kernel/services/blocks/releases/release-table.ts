// The latest release of each subject, in memory. Pure. When it is full, the identity with the most
// releases loses its oldest, so that tables agree on what they keep.
import { isNewer } from '../../../gossip/gossip.ts';
import { deletionsPerIdentityMax, jobsPerIdentityMax, releasesMax } from '../../../limits.ts';
import { releaseBuckets, releaseDigestBytes } from '../../../protocol/contracts/blocks-releases.ts';
import {
  releaseKey,
  releaseVersion,
  type Release,
  type SignedRelease,
} from '../../../protocol/objects/release.ts';
import { isEvictable } from '../../../protocol/objects/retention.ts';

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

export const keyOf = ({
  owner,
  subject,
  usedBy = '',
}: Pick<Release, 'owner' | 'subject' | 'usedBy'>): string => releaseKey(owner, subject + usedBy);

/** Each kind has its own limit, so that a flow of small jobs displaces nothing that keeps data. */
function kindOf({ state, extendedTo, usedBy }: Release): 'kept' | 'final' | 'extension' | 'hold' {
  if (usedBy !== undefined) return 'hold';
  if (extendedTo !== undefined) return 'extension';
  return state === 'kept' ? 'kept' : 'final';
}

const shareOf = (release: Release): string => `${release.owner} ${kindOf(release)}`;
const versionOf = ({ release, signed }: ReleaseEntry): number[] => [
  ...releaseVersion(release),
  ...signed.signature,
];
/** A signature is as good as a hash of what it signs. */
export const bucketOf = ({ signed }: ReleaseEntry): number => signed.signature[0] ?? 0;

const isOlder = (a: Release, b: Release): boolean =>
  a.at < b.at || (a.at === b.at && a.subject < b.subject);
const oldestOf = (share: ReadonlySet<ReleaseEntry>): ReleaseEntry =>
  [...share].reduce((a, b) => (isOlder(b.release, a.release) ? b : a));

export class ReleaseTable {
  /** For each bucket, the XOR of its entries' hashes. */
  readonly digests = new Uint8Array(releaseBuckets * releaseDigestBytes);
  /** The same for all entries. */
  readonly digest = new Uint8Array(releaseDigestBytes);
  readonly #entries = new Map<string, ReleaseEntry>();
  readonly #shares = new Map<string, Set<ReleaseEntry>>();
  /** By their file. */
  readonly #holds = new Map<string, Set<Release>>();

  /** Whether this tab stores data of the release's subject. */
  isStoredHere: (release: Release) => boolean = () => false;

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

  /** Those that name this job or file, by any owner. For an identity: its extensions. */
  about(id: string): ReleaseEntry[] {
    const matches = ({ job, subject, owner, extendedTo }: Release) =>
      job === id || subject === id || (owner === id && extendedTo !== undefined);
    return this.entries().filter(({ release }) => matches(release) && !this.isSpent(release));
  }

  holdsOn(file: string): Release[] {
    return [...(this.#holds.get(file) ?? [])].filter((hold) => !this.isSpent(hold));
  }

  /** Whether this is a hold whose job has been received, cancelled or deleted. */
  isSpent({ owner, usedBy }: Release): boolean {
    return usedBy !== undefined && isEvictable(this.get(releaseKey(owner, usedBy)));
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
    if (release.usedBy !== undefined)
      this.#holds.set(
        release.subject,
        (this.#holds.get(release.subject) ?? new Set<Release>()).add(release),
      );
    this.#toggle(entry);
    if (share.size > (kindOf(release) === 'kept' ? keptMax : finalMax))
      return this.#displace(oldestOf(share));
    if (this.size <= allMax) return undefined;
    const oldest = oldestOf([...this.#shares.values()].reduce((a, b) => (b.size > a.size ? b : a)));
    // Identities are free, so a flood of releases must not make data expire.
    const keepsData = ['extension', 'hold'].includes(kindOf(oldest.release));
    return this.#displace(keepsData && this.isStoredHere(oldest.release) ? entry : oldest);
  }

  delete(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    const share = this.#shares.get(shareOf(entry.release))!;
    share.delete(entry);
    if (share.size === 0) this.#shares.delete(shareOf(entry.release));
    const holds = this.#holds.get(entry.release.subject);
    if (holds?.delete(entry.release) && holds.size === 0) this.#holds.delete(entry.release.subject);
    this.#toggle(entry);
  }

  #displace(entry: ReleaseEntry): ReleaseEntry {
    this.delete(keyOf(entry.release));
    return entry;
  }

  #toggle(entry: ReleaseEntry): void {
    const offset = bucketOf(entry) * releaseDigestBytes;
    entry.signed.signature.subarray(1, 1 + releaseDigestBytes).forEach((byte, at) => {
      this.digests[offset + at]! ^= byte;
      this.digest[at]! ^= byte;
    });
  }
}
