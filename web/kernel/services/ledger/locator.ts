// Tells the blocks service which other groups may hold a job's objects: its homes, and whoever announces the job.
import type { GroupId, ObjectId } from '../../lib/ids.ts';
import { blocksContract, locationsPerUpdateMax } from '../../protocol/contracts/blocks.ts';
import type { DecidedSpan, ledgerContract } from '../../protocol/contracts/ledger.ts';
import type { ServiceContext } from '../../service.ts';
import { resultsOf } from './bundle-header.ts';
import { jobKey, type GroupSync } from './group-sync.ts';
import type { JobLog } from './job-log.ts';
import type { LocalShards } from './local-shards.ts';
import type { Roles } from './roles.ts';

const refreshMs = 30_000;
const groupsMax = 8;

export class Locator {
  readonly #announcers = new WeakMap<JobLog, { readonly at: number; readonly groups: Promise<GroupId[]> }>();

  constructor(
    private readonly context: ServiceContext<typeof ledgerContract>,
    private readonly roles: Roles,
    private readonly sync: GroupSync,
    private readonly shards: LocalShards,
  ) {}

  async objects(log: JobLog, ids: readonly ObjectId[]): Promise<void> {
    if (ids.length === 0) return;
    const homes = this.shards.of(log).at(-1)?.homes ?? log.fold.homes;
    await this.#hint(ids, [...homes, log.manifest.home, ...(await this.#announcersOf(log))]);
  }

  /** With `areBundles`, the spans of a shard name its bundle; otherwise they name members of a bundle that is open already. */
  async results(log: JobLog, spans: readonly DecidedSpan[], areBundles: boolean): Promise<void> {
    await this.objects(log, spans.filter(({ shard }) => shard === undefined).flatMap(resultsOf));
    for (const { result, shard } of areBundles ? spans : []) if (shard !== undefined) await this.#hint([result], shard.groups);
  }

  #announcersOf(log: JobLog): Promise<GroupId[]> | GroupId[] {
    const { clock } = this.context.platform;
    // A new job's data is still at its home, and a donor of shards knows the homes.
    const isNew = clock.wall() - log.manifest.createdAt < refreshMs;
    if (isNew || this.roles.isPartial(log) || (this.roles.view?.neighbours.length ?? 0) === 0) return [];
    let known = this.#announcers.get(log);
    if (known === undefined || clock.now() - known.at > refreshMs)
      this.#announcers.set(log, (known = { at: clock.now(), groups: this.sync.announcers(jobKey(log.id)) }));
    return known.groups;
  }

  async #hint(ids: readonly ObjectId[], holders: readonly GroupId[]): Promise<void> {
    const groups = [...new Set(holders)].filter((group) => !this.roles.answersFor(group)).slice(0, groupsMax);
    for (let at = 0; at < ids.length && groups.length > 0; at += locationsPerUpdateMax)
      await this.context.ask(blocksContract, 'locations', 'update', { groups, ids: ids.slice(at, at + locationsPerUpdateMax) });
  }
}
