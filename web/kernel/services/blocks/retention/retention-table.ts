// The latest retention record of each subject, in memory. Pure. When it is full, the identity with
// the most retention records loses its oldest, so that tables agree on what they keep.
import { isNewer } from '../../../gossip/gossip.ts';
import {
  deletionsPerIdentityMax,
  jobsPerIdentityMax,
  retentionRecordsMax,
} from '../../../../protocol/limits.ts';
import {
  retentionBuckets,
  retentionDigestBytes,
} from '../../../../protocol/contracts/blocks-retention.ts';
import {
  retentionKey,
  retentionVersion,
  type RetentionRecord,
  type SignedRetentionRecord,
} from '../../../../protocol/objects/retention-record.ts';
import { isEvictable } from '../../../../protocol/objects/retention.ts';

export interface RetentionEntry {
  readonly record: RetentionRecord;
  readonly signed: SignedRetentionRecord;
}

export interface TableLimits {
  /** The most records of state 'kept' that one identity may have. */
  readonly keptMax: number;
  readonly finalMax: number;
  readonly allMax: number;
}

const defaultLimits: TableLimits = {
  // The jobs of older records have made room for later jobs anyway.
  keptMax: 2 * jobsPerIdentityMax,
  finalMax: deletionsPerIdentityMax,
  allMax: retentionRecordsMax,
};

export const keyOf = ({
  owner,
  subject,
  usedBy = '',
}: Pick<RetentionRecord, 'owner' | 'subject' | 'usedBy'>): string =>
  retentionKey(owner, subject + usedBy);

/**
 * Classifies a record. Each kind has its own limit, so that a flow of small jobs displaces nothing
 * that keeps data.
 */
function kindOf({
  state,
  extendedTo,
  usedBy,
}: RetentionRecord): 'kept' | 'final' | 'extension' | 'hold' {
  if (usedBy !== undefined) return 'hold';
  if (extendedTo !== undefined) return 'extension';
  return state === 'kept' ? 'kept' : 'final';
}

const shareOf = (record: RetentionRecord): string => `${record.owner} ${kindOf(record)}`;
const versionOf = ({ record, signed }: RetentionEntry): number[] => [
  ...retentionVersion(record),
  ...signed.signature,
];
/** Chooses an entry's bucket by its signature, which is as good as a hash of what it signs. */
export const bucketOf = ({ signed }: RetentionEntry): number => signed.signature[0] ?? 0;

const isOlder = (a: RetentionRecord, b: RetentionRecord): boolean =>
  a.at < b.at || (a.at === b.at && a.subject < b.subject);
const oldestOf = (share: ReadonlySet<RetentionEntry>): RetentionEntry =>
  [...share].reduce((a, b) => (isOlder(b.record, a.record) ? b : a));

export class RetentionTable {
  /** For each bucket, the XOR of its entries' hashes. */
  readonly digests = new Uint8Array(retentionBuckets * retentionDigestBytes);
  /** The XOR of the hashes of all entries. */
  readonly digest = new Uint8Array(retentionDigestBytes);
  readonly #entries = new Map<string, RetentionEntry>();
  readonly #shares = new Map<string, Set<RetentionEntry>>();
  /** The holds on each file. */
  readonly #holds = new Map<string, Set<RetentionRecord>>();

  /** Whether this tab stores data of the retention record's subject. */
  isStoredHere: (record: RetentionRecord) => boolean = () => false;

  constructor(private readonly limits = defaultLimits) {}

  get size(): number {
    return this.#entries.size;
  }

  get(key: string): RetentionRecord | undefined {
    return this.#entries.get(key)?.record;
  }

  entries(): RetentionEntry[] {
    return [...this.#entries.values()];
  }

  /** Returns any owner's entries that name this job or file, or for an identity its extensions. */
  about(id: string): RetentionEntry[] {
    const matches = ({ job, subject, owner, extendedTo }: RetentionRecord) =>
      job === id || subject === id || (owner === id && extendedTo !== undefined);
    return this.entries().filter(({ record }) => matches(record) && !this.isSpent(record));
  }

  holdsOn(file: string): RetentionRecord[] {
    return [...(this.#holds.get(file) ?? [])].filter((hold) => !this.isSpent(hold));
  }

  /** Whether this is a hold whose job has been received, cancelled or deleted. */
  isSpent({ owner, usedBy }: RetentionRecord): boolean {
    return usedBy !== undefined && isEvictable(this.get(retentionKey(owner, usedBy)));
  }

  isNews(entry: RetentionEntry): boolean {
    const current = this.#entries.get(keyOf(entry.record));
    return current === undefined || isNewer(versionOf(entry), versionOf(current));
  }

  /** Adds an entry that `isNews`. Returns the one that had to make room, which may be itself. */
  add(entry: RetentionEntry): RetentionEntry | undefined {
    const { record } = entry;
    const { keptMax, finalMax, allMax } = this.limits;
    this.delete(keyOf(record));
    this.#entries.set(keyOf(record), entry);
    const share = this.#shares.get(shareOf(record)) ?? new Set();
    this.#shares.set(shareOf(record), share.add(entry));
    if (record.usedBy !== undefined)
      this.#holds.set(
        record.subject,
        (this.#holds.get(record.subject) ?? new Set<RetentionRecord>()).add(record),
      );
    this.#toggle(entry);
    if (share.size > (kindOf(record) === 'kept' ? keptMax : finalMax))
      return this.#displace(oldestOf(share));
    if (this.size <= allMax) return undefined;
    const oldest = oldestOf([...this.#shares.values()].reduce((a, b) => (b.size > a.size ? b : a)));
    // Identities are free, so a flood of retention records must not make data expire.
    const keepsData = ['extension', 'hold'].includes(kindOf(oldest.record));
    return this.#displace(keepsData && this.isStoredHere(oldest.record) ? entry : oldest);
  }

  delete(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    const share = this.#shares.get(shareOf(entry.record))!;
    share.delete(entry);
    if (share.size === 0) this.#shares.delete(shareOf(entry.record));
    const holds = this.#holds.get(entry.record.subject);
    if (holds?.delete(entry.record) && holds.size === 0) this.#holds.delete(entry.record.subject);
    this.#toggle(entry);
  }

  #displace(entry: RetentionEntry): RetentionEntry {
    this.delete(keyOf(entry.record));
    return entry;
  }

  #toggle(entry: RetentionEntry): void {
    const offset = bucketOf(entry) * retentionDigestBytes;
    entry.signed.signature.subarray(1, 1 + retentionDigestBytes).forEach((byte, at) => {
      this.digests[offset + at]! ^= byte;
      this.digest[at]! ^= byte;
    });
  }
}
