// The in-memory index of queued records, by job and in queue order: their labels, and this tab's
// slices of those that it holds. Locks are in holder.ts.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { JobId, RecordId } from '../../../../lib/ids.ts';
import type { RecordLabel } from '../../../../protocol/jobs/queue-record.ts';
import { recordsPerJobMax } from '../../../../protocol/limits.ts';

export interface QueuedRecord {
  readonly id: RecordId;
  readonly record: RecordLabel;
  /** This tab's slice, if it is a holder and was given one. */
  readonly slice: Uint8Array | null;
  /** The identity that sent the record, whose quota it counts against. */
  readonly charged: string;
}

const recordsMax = 200_000;
const recordsPerIdentityMax = 120_000;
/**
 * A steward queues at most 1 024 waiting parts, and no identity may use up a job's whole capacity.
 */
export const recordsPerJobAndIdentityMax = 8_192;
/** Tombstones keep a late copy from reviving an ended record. */
export const tombstonesMax = 20_000;

/** The order of the queue: by first item, then by lineage. */
const inOrder = (a: QueuedRecord, b: QueuedRecord) =>
  a.record.range[0] - b.record.range[0] ||
  (a.record.lineage < b.record.lineage
    ? -1
    : a.record.lineage > b.record.lineage
      ? 1
      : a.id < b.id
        ? -1
        : 1);

/**
 * Whether this identity made the append: a lineage begins with a peer id, and that with half of the
 * identity.
 */
const isAuthor = (lineage: string, identity: string) =>
  lineage.startsWith(`${identity.slice(0, 32)}-`);

export class RecordIndex {
  readonly #byId = new Map<RecordId, QueuedRecord>();
  readonly #byJob = new Map<JobId, QueuedRecord[]>();
  readonly #byLineage = new Map<string, QueuedRecord[]>();
  readonly #charged = new Map<string, number>();
  readonly #tombstones = new Set<RecordId>();

  get size(): number {
    return this.#byId.size;
  }

  get(id: RecordId): QueuedRecord | undefined {
    return this.#byId.get(id);
  }

  /** Whether the record was removed as ended, as far as this tab remembers. */
  hasEnded(id: RecordId): boolean {
    return this.#tombstones.has(id);
  }

  jobs(): JobId[] {
    return [...this.#byJob.keys()];
  }

  /** In queue order. A live view that must not be held across a change. */
  ofJob(job: JobId): readonly QueuedRecord[] {
    return this.#byJob.get(job) ?? [];
  }

  /**
   * Whether one more record of `job` from `charged` fits, besides `pending` others that are not
   * added yet.
   */
  hasCapacity(job: JobId, charged: string, pending = 0): boolean {
    return (
      this.size + pending < recordsMax &&
      this.ofJob(job).length + pending < recordsPerJobMax &&
      (this.#charged.get(charged) ?? 0) + pending < recordsPerIdentityMax &&
      (this.#charged.get(`${charged} ${job}`) ?? 0) + pending < recordsPerJobAndIdentityMax
    );
  }

  /** The records of its lineage that share an item with it. In an honest lineage there are none. */
  overlapping({ job, lineage, range }: RecordLabel): QueuedRecord[] {
    const list = this.#byLineage.get(`${job} ${lineage}`) ?? [];
    let low = 0;
    let high = list.length;
    // They are disjoint, so their ends are sorted like their starts.
    while (low < high) {
      const middle = (low + high) >> 1;
      if (list[middle]!.record.range[1] <= range[0]) low = middle + 1;
      else high = middle;
    }
    const found: QueuedRecord[] = [];
    for (let at = low; at < list.length && list[at]!.record.range[0] < range[1]; at++)
      found.push(list[at]!);
    return found;
  }

  /**
   * False for a duplicate, or if the record overlaps another of its lineage. A record from the
   * lineage's author replaces forwarded ones.
   */
  add(entry: QueuedRecord): boolean {
    if (this.#byId.has(entry.id)) return false;
    const others = this.overlapping(entry.record);
    const isFromAuthor = (one: QueuedRecord) => isAuthor(one.record.lineage, one.charged);
    if (others.length > 0 && (!isFromAuthor(entry) || others.some(isFromAuthor))) return false;
    for (const { id } of others) this.remove(id, false);
    this.#byId.set(entry.id, entry);
    this.#charge(entry, 1);
    for (const list of this.#listsOf(entry.record)) list.splice(indexIn(list, entry), 0, entry);
    return true;
  }

  /** Changes the slice or the charge of a record that is here. The label stays the same. */
  update(entry: QueuedRecord): void {
    const before = this.#byId.get(entry.id);
    if (before === undefined) return;
    this.#byId.set(entry.id, entry);
    this.#charge(before, -1);
    this.#charge(entry, 1);
    for (const list of this.#listsOf(entry.record)) list[indexIn(list, before)] = entry;
  }

  /** With `ended`, leaves a tombstone so that the record is not accepted again. */
  remove(id: RecordId, ended: boolean): QueuedRecord | undefined {
    const entry = this.#byId.get(id);
    if (ended) {
      this.#tombstones.add(id);
      evictOldest(this.#tombstones, tombstonesMax);
    }
    if (entry === undefined) return undefined;
    this.#byId.delete(id);
    this.#charge(entry, -1);
    const { job, lineage } = entry.record;
    const [ofJob, ofLineage] = this.#listsOf(entry.record);
    ofJob.splice(indexIn(ofJob, entry), 1);
    ofLineage.splice(indexIn(ofLineage, entry), 1);
    if (ofJob.length === 0) this.#byJob.delete(job);
    if (ofLineage.length === 0) this.#byLineage.delete(`${job} ${lineage}`);
    return entry;
  }

  #listsOf({ job, lineage }: RecordLabel): readonly [QueuedRecord[], QueuedRecord[]] {
    let ofJob = this.#byJob.get(job);
    if (ofJob === undefined) this.#byJob.set(job, (ofJob = []));
    let ofLineage = this.#byLineage.get(`${job} ${lineage}`);
    if (ofLineage === undefined) this.#byLineage.set(`${job} ${lineage}`, (ofLineage = []));
    return [ofJob, ofLineage];
  }

  #charge({ charged, record }: QueuedRecord, by: 1 | -1): void {
    for (const key of [charged, `${charged} ${record.job}`]) {
      const count = (this.#charged.get(key) ?? 0) + by;
      if (count > 0) this.#charged.set(key, count);
      else this.#charged.delete(key);
    }
  }

  /**
   * One page for a joining member: up to `max` records of the jobs that `includes` accepts, sorted
   * by id, starting after `after`.
   */
  page(after: RecordId | null, max: number, includes: (job: JobId) => boolean): QueuedRecord[] {
    const ids: RecordId[] = [];
    for (const [id, { record }] of this.#byId)
      if ((after === null || id > after) && includes(record.job)) ids.push(id);
    return ids
      .toSorted()
      .slice(0, max)
      .map((id) => this.#byId.get(id)!);
  }
}

/** Where `entry` is, or belongs, in an ordered list. */
function indexIn(list: readonly QueuedRecord[], entry: QueuedRecord): number {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (list[middle]!.id !== entry.id && inOrder(list[middle]!, entry) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
