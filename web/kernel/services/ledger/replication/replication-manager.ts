// Decides which jobs this tab replicates between groups, and drives their replicas.
import type { GroupId } from '../../../../lib/ids.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';
import type { LedgerStore } from '../storage/ledger-store.ts';
import type { LeaderElection } from './leader-election.ts';
import type { JobLog } from '../storage/job-log.ts';
import type { SyncStatuses } from './sync-statuses.ts';
import { JobReplica, type ReplicaDeps } from './job-replica.ts';
import { isShardable } from '../../../../protocol/formats/job-rules.ts';

const tickMs = 500;
const replicasAtFullPace = 20;

export class ReplicationManager {
  /** A dormant tab reaches no group, and must not conclude that a job's home is lost. */
  isDormant = false;
  /** Jobs that are unfinished, or have changed since their last exchange. */
  readonly #active = new Map<JobLog, JobReplica | undefined>();
  readonly #timer: Timer;
  #isLoaded = false;

  constructor(
    private readonly host: ReplicaDeps,
    private readonly store: LedgerStore,
    private readonly election: LeaderElection,
    private readonly relations: SyncStatuses,
  ) {
    this.#timer = new Timer(host.context.scope, () => {
      this.#tick();
      this.#schedule();
    });
  }

  start(): void {
    this.#isLoaded = true;
    // A store node may have been stopped before it had all events of an ended job.
    for (const log of this.store.index.logs())
      if (!log.ended || this.host.roles.isStoreNode) this.changed(log);
  }

  changed(log: JobLog): void {
    if (this.host.context.scope.isClosed) return;
    if (!this.#active.has(log)) this.#active.set(log, undefined);
    this.#schedule();
  }

  isActive(log: JobLog): boolean {
    return this.#active.has(log);
  }

  /**
   * Sends a change to the job's home before it is confirmed to the caller, who may close the tab
   * next.
   */
  async push(log: JobLog): Promise<void> {
    if (this.host.roles.isHome(log)) return this.#active.get(log)?.flush();
    await this.host.groups.sync(log, log.fold.homes[0]!);
  }

  async syncHomes(log: JobLog): Promise<GroupId[]> {
    const others = log.fold.homes.filter((group) => !this.host.roles.answersFor(group));
    const synced = await Promise.all(others.map((group) => this.host.groups.sync(log, group)));
    return others.filter((_, i) => synced[i]);
  }

  roleIn(log: JobLog): { leadsHome: boolean; isStandby: boolean } {
    const { roles } = this.host;
    return {
      leadsHome: roles.isHome(log) && this.election.isLeader(log),
      isStandby: roles.standbyRank(log) !== undefined && this.#isResponsible(log),
    };
  }

  #schedule(): void {
    if (this.#isLoaded && this.#active.size > 0) this.#timer.start(tickMs);
  }

  #tick(): void {
    const replicas = [...this.#active.values()].filter((replica) => replica !== undefined).length;
    for (const [log, previous] of this.#active) {
      const isStored = this.store.index.get(log.id) === log && log.denial === undefined;
      const replica =
        isStored && !this.isDormant && this.#isResponsible(log)
          ? (previous ?? new JobReplica(this.host, log))
          : undefined;
      this.#active.set(log, replica);
      replica?.tick(Math.max(1, replicas / replicasAtFullPace));
      if (!isStored || (replica?.isSettled ?? log.ended)) this.#active.delete(log);
    }
    const relations = this.relations.takeChanged((job) => this.store.index.get(job));
    if (relations !== undefined) this.host.context.publish('relations', { relations });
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
}
