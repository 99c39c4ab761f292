// Records how this tab's copy of each job compares with other groups' copies, for the Network page.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { GroupId } from '../../../lib/ids.ts';
import type { IntervalClock } from '../../../lib/distributed/interval-clock.ts';
import { groupNameOf } from '../../../lib/identity/generated-names.ts';
import type { Clock } from '../../../platform.ts';
import { relationsMax, type ClockRelationOfJob } from '../../../protocol/contracts/ledger.ts';
import type { JobLog } from '../storage/job-log.ts';
import { formatSyncStatus } from './sync-status-message.ts';

const historyMax = 16;

type SyncStatusEntry = Omit<ClockRelationOfJob, 'words'> & { readonly since: number };

export class SyncStatuses {
  readonly #entries = new Map<string, SyncStatusEntry>();
  #changed = false;

  constructor(private readonly clock: Clock) {}

  /** `merged` counts events that have just arrived from that group. */
  record(group: GroupId, log: JobLog, theirs: IntervalClock, merged = 0): void {
    const key = `${group}/${log.id}`;
    const before = this.#entries.get(key);
    const now = this.clock.wall();
    const relation = log.clock.relation(theirs);
    const ended =
      before === undefined || before.relation === relation
        ? []
        : [{ relation: before.relation, since: before.since }];
    this.#entries.delete(key);
    this.#entries.set(key, {
      group,
      job: log.id,
      relation,
      since: before?.relation === relation ? before.since : now,
      ours: log.clock.size,
      theirs: theirs.size,
      mergedEvents: (before?.mergedEvents ?? 0) + merged,
      lastMergeAt: merged > 0 ? now : (before?.lastMergeAt ?? null),
      history: [...(before?.history ?? []), ...ended].slice(-historyMax),
    });
    evictOldest(this.#entries, relationsMax);
    this.#changed = true;
  }

  /** All relations, the latest first; undefined if none has changed since the last call. */
  takeChanged(): ClockRelationOfJob[] | undefined {
    if (!this.#changed) return undefined;
    this.#changed = false;
    return [...this.#entries.values()].toReversed().map(({ since: _since, ...entry }) => ({
      ...entry,
      words: formatSyncStatus(entry, groupNameOf(entry.group), this.clock.wall()),
    }));
  }
}
