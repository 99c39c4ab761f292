// The long runs of the group, as their donors announce them (rule 4). An announcement names its own
// items, so it needs neither the record nor its holders, and is understood in any group.
import type { JobId, PeerId, RecordId } from '../../../../lib/ids.ts';
import { leaseMs, longRunMsMin } from '../../../../protocol/limits.ts';
import type { Clock } from '../../../../platform/ports.ts';
import type { AnnouncedRun, Claim } from '../../../../protocol/contracts/queue.ts';
import type { AbandonedRun } from '../../../../protocol/jobs/phases.ts';
import type { QueueMembers } from '../queue-members.ts';
import type { QueuedRecord, RecordIndex } from '../records/record-index.ts';

const abandonedMax = 256;

export interface KnownRun extends AnnouncedRun {
  readonly owner: PeerId;
  /** When it began, and when it was last known to compute, by this tab's clock. */
  readonly worked: readonly [from: number, until: number];
  /**
   * Records of the same items, queued while the run was unknown or paused. Later ones are a
   * steward's deliberate copies, and stay claimable.
   */
  readonly supersedes: Set<RecordId>;
}

export class RunTable {
  readonly #byOwner = new Map<
    PeerId,
    { readonly runs: readonly KnownRun[]; readonly until: number }
  >();
  /** Indexes, because every claim asks about many records. */
  #byRecord = new Map<RecordId, KnownRun>();
  #superseded = new Set<RecordId>();
  #abandoned: KnownRun[] = [];

  constructor(
    private readonly clock: Clock,
    private readonly records: RecordIndex,
    private readonly group: QueueMembers,
  ) {}

  /** Replaces a member's runs. Returns the records that it newly supersedes. */
  replace(owner: PeerId, announced: readonly AnnouncedRun[]): RecordId[] {
    if (!this.group.isAlive(owner)) return [];
    const before = this.of(owner);
    const superseded: RecordId[] = [];
    const now = this.clock.now();
    const runs = announced.map((heard): KnownRun => {
      const [from, to] = before.find(({ record }) => record === heard.record)?.worked ?? [
        now - (heard.isPaused ? 0 : longRunMsMin),
        now,
      ];
      const run = { ...heard, worked: [from, heard.isPaused ? to : now] as const };
      if (run.isPaused) return { ...run, owner, supersedes: new Set() };
      const known = before.find(({ record, isPaused }) => record === run.record && !isPaused);
      if (known !== undefined) return { ...run, owner, supersedes: known.supersedes };
      const ids = this.records
        .ofJob(run.job)
        .filter(
          (entry) => overlaps(run, entry) && (owner !== this.group.self || entry.id !== run.record),
        )
        .map(({ id }) => id);
      for (const id of ids) superseded.push(id);
      return { ...run, owner, supersedes: new Set(ids) };
    });
    const until = owner === this.group.self ? Infinity : this.clock.now() + leaseMs;
    if (runs.length === 0) this.#byOwner.delete(owner);
    else this.#byOwner.set(owner, { runs, until });
    this.#index();
    return superseded;
  }

  /** These records were queued earlier, and have reached this tab only now. */
  onForwarded(entries: readonly QueuedRecord[]): void {
    for (const run of this.#byRecord.values())
      for (const entry of entries)
        if (!run.isPaused && overlaps(run, entry)) run.supersedes.add(entry.id);
    this.#index();
  }

  /** Forgets the runs of members that are lost, or have not repeated them within a lease. */
  expire(): void {
    const { size } = this.#byOwner;
    for (const [owner, { runs, until }] of this.#byOwner) {
      if (this.clock.now() < until && this.group.isAlive(owner)) continue;
      this.#byOwner.delete(owner);
      this.#abandoned = [...this.#abandoned, ...runs].slice(-abandonedMax);
    }
    if (this.#byOwner.size < size) this.#index();
  }

  /** The forgotten run whose first item the claim has. */
  abandonedIn({ job, round, range: [first, end] }: Claim): AbandonedRun | undefined {
    const run = this.#abandoned.findLast(
      (one) =>
        one.job === job && one.round === round && first <= one.range[0] && one.range[0] < end,
    );
    if (run === undefined) return undefined;
    const [from, until] = run.worked;
    const startedAgoMs = Math.round(this.clock.now() - from);
    return { owner: run.owner, startedAgoMs, ms: Math.round(until - from) };
  }

  of(owner: PeerId): readonly KnownRun[] {
    return this.#byOwner.get(owner)?.runs ?? [];
  }

  /** One for each record. */
  ofJob(id: JobId): KnownRun[] {
    return [...this.#byRecord.values()].filter(({ job }) => job === id);
  }

  runnersOf(job: JobId, item: number, round: number): PeerId[] {
    const runsIt = ({ range: [first, end], ...run }: KnownRun) =>
      !run.isPaused && run.job === job && run.round === round && first <= item && item < end;
    return [...this.#byOwner].flatMap(([owner, { runs }]) => (runs.some(runsIt) ? [owner] : []));
  }

  get(record: RecordId): KnownRun | undefined {
    return this.#byRecord.get(record);
  }

  isSuperseded(record: RecordId): boolean {
    return this.#superseded.has(record);
  }

  /** Whether this tab would needlessly repeat a run by claiming the record. */
  covers(entry: QueuedRecord): boolean {
    return (
      this.#byRecord.has(entry.id) ||
      this.#superseded.has(entry.id) ||
      this.of(this.group.self).some((run) => overlaps(run, entry))
    );
  }

  #index(): void {
    const all = [...this.#byOwner.values()].flatMap(({ runs }) => runs);
    this.#byRecord = new Map();
    for (const run of all)
      if (this.#byRecord.get(run.record)?.isPaused !== false) this.#byRecord.set(run.record, run);
    this.#superseded = new Set(all.flatMap(({ supersedes }) => [...supersedes]));
  }
}

const overlaps = ({ job, round, range }: AnnouncedRun, { record }: QueuedRecord): boolean =>
  job === record.job &&
  round === record.round &&
  range[0] < record.range[1] &&
  record.range[0] < range[1];
