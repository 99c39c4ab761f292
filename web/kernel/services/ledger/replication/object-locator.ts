// Gives the blocks service location hints for a job's objects: its homes, and the groups that
// announce the job.
import type { GroupId, ObjectId } from '../../../../lib/ids.ts';
import { blocksContract, locationsPerUpdateMax } from '../../../../protocol/contracts/blocks.ts';
import type { DecidedSpan, ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import { resultObjectsOf } from '../sharding/bundle-header.ts';
import { jobTrackerKey, type GroupSync } from './group-sync.ts';
import type { JobLog } from '../storage/job-log.ts';
import type { LocalShards } from '../sharding/local-shards.ts';
import type { JobRoles } from '../job-roles.ts';

const refreshMs = 30_000;
const groupsMax = 8;

export class ObjectLocator {
  readonly #announcers = new WeakMap<
    JobLog,
    { readonly at: number; readonly groups: readonly GroupId[] }
  >();

  constructor(
    private readonly context: ServiceContext<typeof ledgerContract>,
    private readonly roles: JobRoles,
    private readonly sync: GroupSync,
    private readonly shards: LocalShards,
  ) {}

  async hintObjects(log: JobLog, ids: readonly ObjectId[]): Promise<void> {
    if (ids.length === 0) return;
    const homes = this.shards.of(log).at(-1)?.homes ?? log.fold.homes;
    await this.#hint(ids, [...homes, log.manifest.home, ...this.#announcersOf(log)]);
  }

  /**
   * With `areBundles`, the spans of a shard name its bundle; otherwise they name members of a
   * bundle that is open already.
   */
  async hintResults(
    log: JobLog,
    spans: readonly DecidedSpan[],
    areBundles: boolean,
  ): Promise<void> {
    await this.hintObjects(
      log,
      spans.filter(({ shard }) => shard === undefined).flatMap(resultObjectsOf),
    );
    for (const { result, shard } of areBundles ? spans : [])
      if (shard !== undefined) await this.#hint([result], shard.groups);
  }

  setAnnouncers(log: JobLog, groups: readonly GroupId[]): void {
    this.#announcers.set(log, { at: this.context.platform.clock.now(), groups });
  }

  /** Never waits for the tracker: readers try again, and most of them find the data at home. */
  #announcersOf(log: JobLog): readonly GroupId[] {
    const { at, groups } = this.#announcers.get(log) ?? { at: -Infinity, groups: [] };
    const isStale = this.context.platform.clock.now() - at > refreshMs;
    if (isStale && !this.roles.isPartial(log) && (this.roles.view?.neighbours.length ?? 0) > 0) {
      this.setAnnouncers(log, groups);
      void this.sync
        .announcers(jobTrackerKey(log.id))
        .then((fresh) => this.setAnnouncers(log, fresh));
    }
    return groups;
  }

  async #hint(ids: readonly ObjectId[], holders: readonly GroupId[]): Promise<void> {
    const groups = [...new Set(holders)]
      .filter((group) => !this.roles.answersFor(group))
      .slice(0, groupsMax);
    for (let at = 0; at < ids.length && groups.length > 0; at += locationsPerUpdateMax)
      await this.context.ask(blocksContract.hintLocations, {
        groups,
        ids: ids.slice(at, at + locationsPerUpdateMax),
      });
  }
}
