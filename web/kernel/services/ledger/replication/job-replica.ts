// Keeps one job's root ledger in sync between groups, and fails over when its home is lost (rule
// 13).
//
//   home      pushes to its standbys, replaces those that are silent, and looks for a rival home after a partition
//   standby   polls the home, and takes over after a timeout that grows with its rank
//   follower  polls the home, and takes over after all standbys; a store node follows every job
import { backoffMs } from '../../../../lib/async/backoff.ts';
import type { GroupId } from '../../../../lib/ids.ts';
import { rankByRendezvous } from '../../../../lib/distributed/rendezvous-hashing.ts';
import { ackStoresMin, takeoverAfterMs } from '../../../../protocol/limits.ts';
import type { ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import { trackerContract } from '../../../../protocol/contracts/tracker.ts';
import { standbysMax } from '../../../../protocol/jobs/shard.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import { jobTrackerKey, type GroupSync } from './group-sync.ts';
import type { JobLog } from '../storage/job-log.ts';
import type { LedgerMembers } from '../sync/member-broadcaster.ts';
import type { JobRoles } from '../job-roles.ts';
import type { EventWriter } from '../storage/event-writer.ts';
import { isShardable } from '../../../../protocol/formats/job-rules.ts';
import { undecidedCount } from '../../../../protocol/jobs/item-counts.ts';

const pollMs = 1_000;
const idlePollMs = 5_000;
const rivalSearchMs = 15_000;
const standbyLostMs = 60_000;
/**
 * A job that is not sharded gets standbys only after it has had work for this long, unless its home
 * has few stores.
 */
const unprotectedMs = 30_000;
const backoffMsMax = 60_000;

export interface ReplicaDeps {
  readonly context: ServiceContext<typeof ledgerContract>;
  readonly roles: JobRoles;
  readonly groups: GroupSync;
  readonly writer: EventWriter;
  readonly members: LedgerMembers;
}

/** This tab's exchanges with one other group. */
interface ReplicaLink {
  answeredAt: number;
  dueAt: number;
  failures: number;
  /** The log's version before the last exchange that succeeded. */
  version: number;
  busy: boolean;
}

export class JobReplica {
  readonly #links = new Map<GroupId, ReplicaLink>();
  #searchAt: number;
  #busySince: number;
  #standbySeenAt = -Infinity;
  #writing = false;
  #slowdown = 1;

  constructor(
    private readonly host: ReplicaDeps,
    private readonly log: JobLog,
  ) {
    this.#busySince = this.#now;
    this.#searchAt = this.#now + idlePollMs;
  }

  /**
   * An ended job needs no more exchanges once its partners have everything, or have been given up.
   */
  get isSettled(): boolean {
    const isDone = ({ version, failures }: ReplicaLink) =>
      version === this.log.version || failures >= 4;
    return this.log.ended && [...this.#links.values()].every(isDone);
  }

  /** Makes the next tick push this tab's new events. */
  flush(): void {
    for (const link of this.#links.values()) if (link.failures === 0) link.dueAt = 0;
  }

  /** `slowdown` stretches the intervals of a tab that has many replicas. */
  tick(slowdown: number): void {
    this.#slowdown = slowdown;
    const { log } = this;
    const { roles } = this.host;
    const isHome = roles.isHome(log);
    if (!this.#hasWork) this.#busySince = this.#now;
    const partners = (
      isHome ? [...log.fold.homes, ...this.#candidates()] : log.fold.homes.slice(0, 1)
    ).filter((group) => !roles.answersFor(group));
    for (const group of this.#links.keys())
      if (!partners.includes(group)) this.#links.delete(group);
    for (const group of partners) void this.#poll(group);
    const isHomeSilent =
      log.isExcerpt || (!isHome && [...this.#links.values()].some(({ failures }) => failures > 0));
    if (this.#now >= this.#searchAt && (isHomeSilent || (isHome && !log.ended)))
      void this.#search(isHome ? rivalSearchMs : idlePollMs);
    if (log.ended || log.isExcerpt || this.#writing) return;
    this.#writing = true;
    void (isHome ? this.#appointStandbys() : this.#takeOverIfLost()).finally(
      () => (this.#writing = false),
    );
  }

  get #now(): number {
    return this.host.context.platform.clock.now();
  }

  get #hasWork(): boolean {
    return undecidedCount(this.log.fold) > 0;
  }

  async #poll(group: GroupId): Promise<void> {
    const link = this.#links.get(group) ?? {
      answeredAt: this.#now,
      dueAt: 0,
      failures: 0,
      version: -1,
      busy: false,
    };
    this.#links.set(group, link);
    const { roles } = this.host;
    const hasUpdates =
      roles.isHome(this.log) && link.failures === 0 && link.version !== this.log.version;
    if (
      link.busy ||
      this.#now < (hasUpdates ? Math.min(link.dueAt, link.answeredAt + pollMs) : link.dueAt)
    )
      return;
    link.busy = true;
    const { version } = this.log;
    if (await this.host.groups.sync(this.log, group))
      Object.assign(link, { answeredAt: this.#now, failures: 0, version });
    else link.failures++;
    const isUrgent = this.#hasWork && !roles.isHome(this.log) && roles.isFollowed(this.log);
    const retryMs = backoffMs(
      link.failures,
      pollMs,
      this.#silentMs(group) < standbyLostMs ? idlePollMs : backoffMsMax,
    );
    link.dueAt =
      this.#now + (link.failures > 0 ? retryMs : this.#slowdown * (isUrgent ? pollMs : idlePollMs));
    link.busy = false;
  }

  /** 0 until two exchanges have failed, so that a tab that was frozen does not blame the others. */
  #silentMs(group: GroupId): number {
    const link = this.#links.get(group);
    return link === undefined || link.failures < 2 ? 0 : this.#now - link.answeredAt;
  }

  /** Asks other holders of the job, which may know of a takeover. */
  async #search(againMs: number): Promise<void> {
    const { groups, roles } = this.host;
    const { fold, id } = this.log;
    this.#searchAt = Infinity;
    const isOther = (group: GroupId) => !roles.answersFor(group) && !this.#links.has(group);
    const found = await this.host.context.ask(trackerContract.findGroups, {
      key: jobTrackerKey(id),
    });
    const announcers =
      found.ok && found.value.body.online ? found.value.body.groups.map(({ group }) => group) : [];
    const others = new Set([
      ...[fold.settings.home, ...fold.homes].filter(isOther),
      ...announcers.filter(isOther).slice(0, 2),
    ]);
    const ask = async (group: GroupId) => {
      if ((await groups.sync(this.log, group)) && fold.homes.includes(group))
        this.#standbySeenAt = this.#now;
    };
    await Promise.all([...others].map(ask));
    this.#searchAt = this.#now + this.#slowdown * againMs;
  }

  #liveStandbys(): GroupId[] {
    return this.log.fold.homes.filter(
      (group) => !this.host.roles.answersFor(group) && this.#silentMs(group) < standbyLostMs,
    );
  }

  /**
   * Neighbours to fill the vacancies among the standbys. Failing ones stay in the list, but fill no
   * vacancy.
   */
  #candidates(): GroupId[] {
    const { fold, manifest, id, ended } = this.log;
    const isAtRisk =
      this.#now - this.#busySince >= unprotectedMs || this.host.members.keepers.size < ackStoresMin;
    if (!isShardable(manifest) || ended || (fold.leases.version === 0 && !isAtRisk)) return [];
    const neighbours = (this.host.roles.view?.neighbours ?? [])
      .filter(
        ({ up, answersFor, states }) =>
          up &&
          states.some((state) => state !== 'off') &&
          !fold.homes.some((group) => answersFor.includes(group)),
      )
      .map(({ group }) => group);
    let vacancies = standbysMax - this.#liveStandbys().length;
    return rankByRendezvous(`standby ${id}`, neighbours).filter(
      (group) => vacancies > 0 && (this.#silentMs(group) > 0 || vacancies-- > 0),
    );
  }

  async #appointStandbys(): Promise<void> {
    const ready = this.#candidates().filter(
      (group) => (this.#links.get(group)?.version ?? -1) >= 0 && this.#silentMs(group) === 0,
    );
    if (ready.length > 0 || !this.host.roles.answersFor(this.log.fold.homes[0]!))
      await this.#claimHome([...this.#liveStandbys(), ...ready]);
  }

  async #takeOverIfLost(): Promise<void> {
    const { context, roles, writer } = this.host;
    const { fold, manifest } = this.log;
    const [home, ...standbys] = fold.homes as [GroupId, ...GroupId[]];
    const followerRank = roles.isStoreNode ? standbys.length + 1 : standbysMax + 1;
    const rank =
      roles.standbyRank(this.log) ??
      (isShardable(manifest) || manifest.submitter === context.self.identity
        ? followerRank
        : Infinity);
    if (this.#silentMs(home) < rank * takeoverAfterMs) return;
    // A reader that merely cannot reach the home leaves the decision to the standbys.
    if (rank > standbysMax && this.#now - this.#standbySeenAt < standbyLostMs) return;
    if (isShardable(manifest))
      return this.#claimHome(standbys.filter((group) => !roles.answersFor(group)));
    // An older job moves permanently, so its home must be gone and not merely out of this tab's
    // reach.
    const found = await context.ask(trackerContract.getContacts, { group: home });
    if (found.ok && found.value.body.online && found.value.body.contacts.length > 0) {
      this.#links.delete(home);
      return;
    }
    await writer.write(this.log, { kind: 'setting', version: 1, home: context.self.group() });
  }

  async #claimHome(standbys: readonly GroupId[]): Promise<void> {
    const groups = [this.host.context.self.group(), ...standbys.slice(0, standbysMax)];
    await this.host.writer.write(this.log, { kind: 'homed', term: this.log.fold.term + 1, groups });
    this.flush();
  }
}
