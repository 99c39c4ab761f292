// The latest retention record of each job, whether or not this tab holds the job.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import { retentionRecordsMax } from '../../../../protocol/limits.ts';
import type { JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import {
  retentionKey,
  retentionVersion,
  type RetentionRecord,
} from '../../../../protocol/objects/retention-record.ts';
import { expiryOf, retentionOf } from '../../../../protocol/objects/retention.ts';
import { isNewer } from '../../../gossip/gossip.ts';

export class RetentionIndex {
  /**
   * The final records and the extensions. They are stored apart, so that other records cannot crowd
   * them out.
   */
  readonly #final = new Map<string, RetentionRecord>();
  readonly #kept = new Map<string, RetentionRecord>();

  of({ submitter, nonce }: Pick<JobManifest, 'submitter' | 'nonce'>): RetentionRecord | undefined {
    const key = retentionKey(submitter, nonce);
    return this.#final.get(key) ?? this.#kept.get(key);
  }

  /** Adds a retention record, and returns whether it is news. */
  add(record: RetentionRecord): boolean {
    if (record.usedBy !== undefined) return false;
    const known = this.of({ submitter: record.owner, nonce: record.subject });
    if (known !== undefined && !isNewer(retentionVersion(record), retentionVersion(known)))
      return false;
    const key = retentionKey(record.owner, record.subject);
    this.#kept.delete(key);
    evictOldest(
      (record.state === 'kept' && record.extendedTo === undefined ? this.#kept : this.#final).set(
        key,
        record,
      ),
      retentionRecordsMax,
    );
    return true;
  }

  dropExpired(time: number): void {
    for (const records of [this.#final, this.#kept])
      for (const [key, record] of records)
        if (
          !record.softExpiry &&
          retentionOf({ expires: expiryOf(record, record) }, time).verdict === 'drop'
        )
          records.delete(key);
  }
}
