// Presents a job's root ledger and its shards in this group as one job. Only the ledger maps items
// to shards. Queue, scheduler and executor know the job by the same id in every shard, so
// sandboxes, seeds, checkpoints and a donor's choices carry over.
import type { IdentityId } from '../../../../lib/ids.ts';
import {
  countItems,
  hull,
  intersect,
  overlap,
  subtract,
  union,
} from '../../../../lib/collections/range-list.ts';
import { uncovered } from '../../../../lib/collections/uncovered-ranges.ts';
import {
  directActorsMax,
  directEventsMax,
  eventsPerJobMax,
  manifestsMax,
} from '../../../../protocol/limits.ts';
import type {
  DecidedSpan,
  DonorTally,
  JobSummary,
  LookupScope,
} from '../../../../protocol/contracts/ledger.ts';
import type { EventBody } from '../../../../protocol/jobs/ledger-event.ts';
import { isAudited, isVoted, quorumOf } from '../../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { DonorTallies } from '../fold/donor-tallies.ts';
import type { UndecidedSpan } from '../fold/fold-types.ts';
import type { JobLog } from '../storage/job-log.ts';
import type { LocalShard, LocalShards } from './local-shards.ts';
import type { ComputedBody } from '../events/packed-events.ts';
import type { JobRoles } from '../job-roles.ts';
import { isShardable } from '../../../../protocol/formats/job-rules.ts';
import { undecidedCount } from '../../../../protocol/jobs/item-counts.ts';

type PartPosition = Pick<ComputedBody, 'batch' | 'range' | 'round'>;

/** Undecided spans of `log` inside `ranges`, at most `max`. */
export function undecidedIn(
  { fold }: JobLog,
  ranges: readonly Range[],
  max = Infinity,
): UndecidedSpan[] {
  const spans: UndecidedSpan[] = [];
  for (const range of ranges) {
    if (spans.length >= max) break;
    for (const span of fold.undecided(...range, max - spans.length)) spans.push(span);
  }
  return spans;
}

export const spanRanges = (spans: readonly { readonly range: Range }[]) =>
  union(spans.map(({ range }) => range));

/**
 * The part size below which `items` would not fit in the log, or their results in a store. The
 * margin is for retries and acceptances.
 */
function smallestPart(log: JobLog, items: number): number {
  const eventsPerPart = isVoted(log.manifest) ? 2 * quorumOf(log.manifest) : 1;
  const eventsLeft = Math.min(eventsPerJobMax - log.size, manifestsMax - log.fold.work.parts) / 4;
  return Math.max(1, Math.ceil((items * eventsPerPart) / Math.max(1, eventsLeft)));
}

/** Whether the root ledger must be spared. Callers of an open job wait for each result, so it lasts longer. */
const isFilling = ({ fold, size, clock }: JobLog): boolean =>
  size >= directEventsMax * (fold.open ? 4 : 1) || clock.actorCount >= directActorsMax;

export class JobRouter {
  constructor(
    private readonly identity: IdentityId,
    private readonly roles: JobRoles,
    private readonly shards: LocalShards,
  ) {}

  /** The root, and this group's shards that reach into `range`. */
  logsOf(root: JobLog, range: Range = [0, Infinity]): JobLog[] {
    return [root, ...this.#shardsIn(root, range).map(({ log }) => log)];
  }

  /** Each donor's record in what this group computes, and how many items that is. */
  talliesOf(root: JobLog): { tallies: DonorTally[]; items: number } {
    const locals = this.shards.of(root);
    // A root ledger credits a whole delivery to the member that recorded it.
    const logs = locals.length > 0 ? locals.map(({ log }) => log) : [root];
    const ranges = union(locals.flatMap(({ shard }) => shard.ranges));
    return {
      tallies: DonorTallies.sum(logs.flatMap(({ fold }) => fold.tallies)),
      items: locals.length > 0 ? countItems(ranges) : root.fold.items,
    };
  }

  undecided(root: JobLog, range: Range, max: number, scope: LookupScope): UndecidedSpan[] {
    if (scope === 'root') return undecidedIn(root, [range], max);
    const spans: UndecidedSpan[] = [];
    const covered: Range[] = [];
    for (const { log, shard } of this.#shardsIn(root, range)) {
      const own = subtract(intersect(shard.open, [range]), covered);
      covered.push(...own);
      for (const span of undecidedIn(log, own, max)) spans.push({ ...span, shard: shard.lease });
    }
    if (
      scope === 'job' ||
      (scope === 'runnable' ? this.#runsDirectly(root) : this.queuesDirectly(root))
    ) {
      const excluded = scope === 'job' ? covered : [...covered, ...root.fold.leases.leased];
      for (const span of undecidedIn(root, subtract([range], excluded), max)) spans.push(span);
    } else if (isVoted(root.manifest) && this.roles.isHome(root)) {
      // Votes do not carry over into a shard, so those that began in the root ledger end there.
      const unleased = subtract([range], [...covered, ...root.fold.leases.leased]);
      for (const span of undecidedIn(root, unleased, max)) if (span.votes) spans.push(span);
    }
    return spans.toSorted((a, b) => a.range[0] - b.range[0]).slice(0, max);
  }

  /** Decided parts whose events are held here. */
  decidedHere(root: JobLog, from: number, max: number): DecidedSpan[] {
    const direct = root.fold.decidedSpans(from, max).filter(({ shard }) => shard === undefined);
    const sharded = this.shards
      .of(root)
      .flatMap(({ log }) => uncovered(log.fold.decidedSpans(from, max), spanRanges(direct)));
    return [...direct, ...sharded].toSorted((a, b) => a.range[0] - b.range[0]).slice(0, max);
  }

  partItemsMin(root: JobLog): number {
    const { fold } = root;
    if (!isShardable(root.manifest)) return smallestPart(root, undecidedCount(fold));
    return Math.max(
      1,
      ...this.shards
        .of(root)
        .map(({ log, shard }) =>
          smallestPart(log, countItems(spanRanges(undecidedIn(log, shard.open)))),
        ),
    );
  }

  /** The log in which this group decides these items; undefined if they are another group's. */
  logAt(root: JobLog, position: PartPosition): JobLog | undefined {
    const { range, round } = position;
    const local = this.shards.of(root).find(({ shard }) => {
      const [first, end] = hull(shard.ranges);
      return (
        shard.round === round &&
        first <= range[0] &&
        range[1] <= end &&
        intersect([range], shard.open).length > 0
      );
    });
    if (local !== undefined) return local.log;
    if (!this.#runsDirectly(root)) return undefined;
    const { leases, votes } = root.fold;
    if (leases.version === 0 || votes?.voteStatusOf(position) !== undefined) return root;
    // A lease may have cut through a run that had just begun. Its result counts, but no lone vote.
    const wanted = subtract([range], votes === undefined ? [] : leases.leased);
    return undecidedIn(root, wanted, 1).length > 0 ? root : undefined;
  }

  /** The log to which this tab writes the event. */
  logFor(root: JobLog, body: EventBody): JobLog | undefined {
    if (body.kind === 'interrupted')
      return this.logAt(root, { range: [body.item, body.item + 1], round: body.round });
    if (body.kind === 'unloadable' && this.identity !== root.manifest.submitter)
      return this.#runsDirectly(root) ? root : this.shards.of(root)[0]?.log;
    const isDelivery = body.kind === 'computed' && body.shard !== undefined;
    return 'range' in body && !isDelivery ? this.logAt(root, body) : root;
  }

  /** What a summary says beyond the root's fold. */
  describe(root: JobLog): Pick<JobSummary, 'away' | 'partial' | 'sharding' | 'caught' | 'audit'> {
    const logs = this.logsOf(root);
    const version = root.fold.leases.version + this.shards.versionOf(root);
    const active = this.#isSharding(root);
    const { excluded } = root.fold.settings.audit;
    return {
      ...(!this.roles.isHome(root) && { away: true }),
      ...(this.roles.isPartial(root) && { partial: true }),
      ...((version > 0 || active || logs.length > 1) && {
        sharding: { active, here: logs.length - 1, version },
      }),
      ...(root.fold.votes !== undefined && {
        caught: version > 0 ? this.shards.convictedIn(root) : [...root.fold.votes.convicted],
      }),
      ...(excluded.length > 0 && !isAudited(root.manifest) && { caught: excluded }),
      ...(isAudited(root.manifest) && {
        audit: {
          ...root.fold.settings.audit,
          pending: root.fold.unaccepted,
          sampled: root.fold.sampled,
        },
      }),
    };
  }

  #shardsIn(root: JobLog, range: Range): LocalShard[] {
    return this.shards.of(root).filter(({ shard }) => overlap(hull(shard.ranges), range));
  }

  /** Parts that were queued before the first lease may still finish in the root ledger. */
  #runsDirectly(root: JobLog): boolean {
    return !isShardable(root.manifest) || this.roles.isHome(root);
  }

  /**
   * Whether this group is the job's home, and needs no lease for its items. An open job returns to
   * that as soon as no other group helps, because shards delay its results.
   */
  queuesDirectly(root: JobLog): boolean {
    if (!this.roles.isHome(root)) return false;
    if (!this.#isSharding(root)) return true;
    const { open, leases } = root.fold;
    return open && !isFilling(root) && !leases.isAnyHeldBy((to) => !this.roles.answersFor(to));
  }

  #isSharding(root: JobLog): boolean {
    return isShardable(root.manifest) && (root.fold.leases.size > 0 || isFilling(root));
  }
}
