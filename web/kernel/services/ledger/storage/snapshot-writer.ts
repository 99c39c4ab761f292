// Packs stored events into snapshots, which take less room and load faster.
import { hexOf } from '../../../../lib/bytes/bytes.ts';
import { eventsPerLastSnapshotMin, eventsPerSnapshotMax } from '../../../../protocol/limits.ts';
import type { Platform, WriteOp } from '../../../../platform/ports.ts';
import type { JobLog } from './job-log.ts';
import { eventKey, snapshotKey } from './load-ledger.ts';
import { deleteObsolete } from './delete-obsolete.ts';
import type { JobIndex } from './job-index.ts';

/**
 * The number of events in a full snapshot, and the minimum for the last snapshot of an ended job.
 */
export interface SnapshotSizes {
  readonly whole: number;
  readonly last: number;
}

/** Bounds the work of one compaction, so that it does not block the tab. */
const snapshotsPerPassMax = 8;

export class SnapshotWriter {
  constructor(
    private readonly platform: Platform,
    private readonly index: JobIndex,
    private readonly sizes: SnapshotSizes = {
      whole: eventsPerSnapshotMax,
      last: eventsPerLastSnapshotMin,
    },
  ) {}

  /**
   * Takes a snapshot when there are enough events for a full one, and of the remainder when a job
   * has ended. A snapshot replaces its events in one write, so a crash leaves one or the other.
   */
  async takeDue(): Promise<void> {
    let left = snapshotsPerPassMax;
    for (const log of this.index.allLogs()) {
      while (left > 0 && this.isDue(log)) {
        left--;
        if (!(await this.#take(log))) return;
      }
    }
  }

  isDue(log: JobLog): boolean {
    return log.looseCount >= (log.fold.ended ? this.sizes.last : this.sizes.whole);
  }

  async #take(log: JobLog): Promise<boolean> {
    const { ids, chunk } = log.snapshot(this.sizes.whole);
    const key = snapshotKey(log.id, hexOf(await this.platform.digest.sha256(chunk)));
    const written = await this.platform.storage.write([
      { table: 'events', key, value: chunk },
      ...ids.map((id): WriteOp => ({ table: 'events', key: eventKey(log.id, id), delete: true })),
    ]);
    if (!written.ok) return false;
    if (this.index.isCurrent(log)) {
      log.markPacked(ids.length);
      log.snapshots.push(key);
    }
    // The job was dropped in the meantime.
    else await deleteObsolete(this.platform, [{ table: 'events', key, delete: true }]);
    return true;
  }
}
