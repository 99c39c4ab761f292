// Decides which jobs this tab replicates between groups, and drives their replicas.
import type { GroupId } from '../../../lib/ids.ts';
import { Timer } from '../../../runtime/timer.ts';
import type { LedgerStore } from '../storage/ledger-store.ts';
import { DataBackup } from './data-backup.ts';
import type { LeaderElection } from './leader-election.ts';
import type { JobLog } from '../storage/job-log.ts';
import type { SyncStatuses } from './sync-statuses.ts';
import { JobReplica, type ReplicaDeps } from './job-replica.ts';
import { StoreNodeFeed } from './store-node-feed.ts';
import { isShardable } from '../../../formats/job-rules.ts';

const tickMs = 500;
const replicasAtFullPace = 20;

export class ReplicationManager {
  /** Jobs that are unfinished, or have changed since their last exchange. */
  readonly #active = new Map<
    JobLog,
    { replica?: JobReplica | undefined; readonly backup: DataBackup }
  >();
  #handover:
    | { readonly heir: GroupId; readonly sent: WeakMap<JobLog, number>; busy: boolean }
    | undefined;
  readonly #timer: Timer;
  #isLoaded = false;
  readonly #feed: StoreNodeFeed;

  constructor(
    private readonly host: ReplicaDeps,
    private readonly store: LedgerStore,
    private readonly election: LeaderElection,
    private readonly relations: SyncStatuses,
  ) {
    this.#feed = new StoreNodeFeed(host.context, host.context.platform.clock, host.groups);
    this.#timer = new Timer(host.context.scope, () => {
      this.#tick();
      void this.#handOver();
      this.#schedule();
    });
  }

  start(): void {
    this.#isLoaded = true;
    // A store node may have been stopped before it had all results of an ended job.
    for (const log of this.store.logs())
      if (!log.ended || this.host.roles.isStoreNode) this.changed(log);
  }

  changed(log: JobLog): void {
    if (this.host.context.scope.isClosed) return;
    if (!this.#active.has(log))
      this.#active.set(log, {
        backup: new DataBackup(this.host.context, this.host.context.platform.clock, log),
      });
    // Immediately, because the only holder of a result may be about to leave.
    if (this.#isLoaded && this.host.roles.isStoreNode && log.denial === undefined)
      this.#active.get(log)!.backup.asStoreNode();
    this.#schedule();
  }

  /**
   * Sends a change to the job's home before it is confirmed to the caller, who may close the tab
   * next.
   */
  async push(log: JobLog): Promise<void> {
    if (this.host.roles.isHome(log)) return this.#active.get(log)?.replica?.flush();
    await this.host.groups.sync(log, log.fold.homes[0]!);
  }

  async syncHomes(log: JobLog): Promise<GroupId[]> {
    const others = log.fold.homes.filter((group) => !this.host.roles.answersFor(group));
    const synced = await Promise.all(others.map((group) => this.host.groups.sync(log, group)));
    return others.filter((_, i) => synced[i]);
  }

  /** While this group drains, its ledgers follow its data to `heir`. */
  handOverTo(heir: GroupId | null): void {
    if (heir !== this.#handover?.heir)
      this.#handover = heir === null ? undefined : { heir, sent: new WeakMap(), busy: false };
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isLoaded && (this.#active.size > 0 || this.#handover !== undefined))
      this.#timer.start(tickMs);
  }

  #tick(): void {
    const { context, roles } = this.host;
    const replicas = [...this.#active.values()].filter(
      ({ replica }) => replica !== undefined,
    ).length;
    for (const [log, entry] of this.#active) {
      const isStored = this.store.get(log.id) === log && log.denial === undefined;
      entry.replica =
        isStored && this.#isResponsible(log)
          ? (entry.replica ?? new JobReplica(this.host, log))
          : undefined;
      entry.replica?.tick(Math.max(1, replicas / replicasAtFullPace));
      if (isStored && roles.isStoreNode) entry.backup.asStoreNode();
      else if (entry.replica !== undefined && roles.standbyRank(log) !== undefined)
        entry.backup.asStandby();
      if (isStored && log.manifest.submitter === context.self.identity) entry.backup.asSubmitter();
      if (isStored) entry.backup.retryDue();
      const isFed =
        !isStored || !roles.isHome(log) || !this.election.isLeader(log) || this.#feed.tick(log);
      const isSettled = isFed && entry.backup.isIdle && (entry.replica?.isSettled ?? log.ended);
      if (!isStored || isSettled) this.#active.delete(log);
      if (isStored && isSettled && roles.isStoreNode)
        context.platform.report('info', `The ended job ${log.id} is stored in full.`);
    }
    const relations = this.relations.takeChanged();
    if (relations !== undefined) context.publish('relations', { relations });
  }

  #isResponsible(log: JobLog): boolean {
    const { roles } = this.host;
    if (roles.isHome(log))
      return (
        (log.fold.term > 0 || (roles.view?.neighbours.length ?? 0) > 0) &&
        this.election.isLeader(log)
      );
    if (roles.isFollowed(log)) return true;
    return (
      (!isShardable(log.manifest) || roles.standbyRank(log) !== undefined) &&
      this.election.isLeader(log)
    );
  }

  async #handOver(): Promise<void> {
    const handover = this.#handover;
    if (handover === undefined || handover.busy) return;
    handover.busy = true;
    for (const log of [...this.store.logs()]) {
      const { version } = log;
      if (
        handover.sent.get(log) === version ||
        log.denial !== undefined ||
        this.host.roles.isPartial(log)
      )
        continue;
      if (this.host.context.scope.isClosed || handover !== this.#handover) break;
      if (await this.host.groups.sync(log, handover.heir)) handover.sent.set(log, version);
    }
    handover.busy = false;
  }
}
