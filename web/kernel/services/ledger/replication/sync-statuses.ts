// Records how this tab's copy of each job compares with other groups' copies, for the Network page.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { GroupId, JobId } from '../../../../lib/ids.ts';
import type { IntervalClock } from '../../../../lib/distributed/interval-clock.ts';
import { groupNameOf } from '../../../../lib/identity/generated-names.ts';
import type { Clock } from '../../../../platform/ports.ts';
import { relationsMax, type ClockRelationOfJob } from '../../../../protocol/contracts/ledger.ts';
import type { JobLog } from '../storage/job-log.ts';
import { formatSyncStatus } from './sync-status-message.ts';

const historyMax = 16;

interface SyncStatusEntry {
  readonly status: Omit<ClockRelationOfJob, 'words'>;
  /** Their clock while it is concurrent, to notice a merge by any route. */
  readonly unmerged: IntervalClock | undefined;
}

export class SyncStatuses {
  readonly #entries = new Map<string, SyncStatusEntry>();
  #changed = false;

  constructor(private readonly clock: Clock) {}

  /** `merged` counts events that have just arrived from that group. */
  record(group: GroupId, log: JobLog, theirs: IntervalClock, merged = 0): void {
    const key = `${group}/${log.id}`;
    const before = this.#entries.get(key)?.status;
    const now = this.clock.wall();
    const relation = log.clock.relation(theirs);
    const isConcurrent = relation === 'concurrent';
    // A running job alternates between the other relations every second.
    const steps =
      isConcurrent === (before?.relation === 'concurrent') ? [] : [{ relation, since: now }];
    this.#entries.delete(key);
    this.#entries.set(key, {
      status: {
        group,
        job: log.id,
        relation,
        ours: log.clock.size,
        theirs: theirs.size,
        mergedEvents: (before?.mergedEvents ?? 0) + merged,
        lastMergeAt: merged > 0 ? now : (before?.lastMergeAt ?? null),
        history: [...(before?.history ?? []), ...steps].slice(-historyMax),
      },
      unmerged: isConcurrent ? theirs : undefined,
    });
    evictOldest(this.#entries, relationsMax);
    this.#changed = true;
  }

  /** All relations, the latest first; undefined if none has changed since the last call. */
  takeChanged(logOf: (job: JobId) => JobLog | undefined): ClockRelationOfJob[] | undefined {
    for (const { status, unmerged } of this.#entries.values()) {
      if (unmerged === undefined) continue;
      const log = logOf(status.job);
      if (log !== undefined && log.clock.relation(unmerged) !== 'concurrent')
        this.record(status.group, log, unmerged);
    }
    if (!this.#changed) return undefined;
    this.#changed = false;
    return [...this.#entries.values()].toReversed().map(({ status }) => ({
      ...status,
      words: formatSyncStatus(status, groupNameOf(status.group), this.clock.wall()),
    }));
  }
}
