// Counts the items that each donor has computed and failed, for the Network page. A log is read
// only on request, or when its shard closes, and each event only once.
import { countItems } from '../../../lib/collections/range-list.ts';
import type { IdentityId } from '../../../lib/ids.ts';
import type { DonorWork } from '../../../protocol/contracts/ledger.ts';
import type { JobLog } from './storage/job-log.ts';

export class DonorWorkCounter {
  readonly #byJob = new WeakMap<JobLog, Map<IdentityId, DonorWork>>();
  readonly #eventsRead = new WeakMap<JobLog, number>();

  /** Adds the unread events of `logs`, which are the job's root ledger or its shards. */
  update(root: JobLog, logs: readonly JobLog[]): DonorWork[] {
    const donors = this.#byJob.get(root) ?? new Map<IdentityId, DonorWork>();
    this.#byJob.set(root, donors);
    for (const log of logs) {
      let read = this.#eventsRead.get(log) ?? 0;
      for (const { event } of log.events(read, Infinity)) {
        read++;
        const { identity, at, body } = event;
        // A delivery's author has only recorded the work of others.
        if (body.kind !== 'computed' || body.shard !== undefined) continue;
        const before = donors.get(identity) ?? { succeeded: 0, failed: 0, lastAt: 0 };
        const failed = countItems(body.failed);
        donors.set(identity, {
          job: root.id,
          identity,
          succeeded: before.succeeded + countItems([body.range]) - failed,
          failed: before.failed + failed,
          lastAt: Math.max(before.lastAt, at),
        });
      }
      this.#eventsRead.set(log, read);
    }
    return [...donors.values()];
  }
}
