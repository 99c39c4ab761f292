// The agent is the one member that finds work for its group: it learns from the tracker which
// groups need workers, and chooses among their jobs.
import type { GroupId, IdentityId, JobId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { shardsContract, type JobOffer } from '../../../protocol/contracts/shards.ts';
import { trackerContract, type GroupDemand } from '../../../protocol/contracts/tracker.ts';
import { assumeWilling } from './worker-census.ts';
import { isRunning, remoteTimeoutMs, type ShardsContext } from './shards-context.ts';
import type { JobDemand } from './job-demand.ts';
import { SubmitterTurns } from './offer-order.ts';
import { ShardSession } from './job-session.ts';
import { undecidedCount } from '../../../protocol/jobs/item-counts.ts';

/**
 * Donors divide their time among the jobs in the group, by fair queueing. Only with more submitters
 * than this do groups rotate among them.
 */
const sessionsMax = 32;
const offersEveryMs = 10_000;
/**
 * A shard that the agent has not confirmed for this long is unknown to it, so its holder sends a
 * reminder.
 */
const unconfirmedMs = 15_000;

interface OfferSource {
  readonly version: string;
  offers: readonly JobOffer[];
  dueAt: number;
}

export class ShardAgent {
  readonly #sessions = new Map<JobId, ShardSession>();
  readonly #turns = new SubmitterTurns();
  #sources = new Map<GroupId, OfferSource>();
  #isAgent = false;
  #isSubscribed = false;
  #remindAt = 0;

  constructor(
    private readonly host: ShardsContext,
    private readonly demand: JobDemand,
  ) {}

  get isBusy(): boolean {
    return this.#sessions.size > 0 || (this.#isSubscribed && this.#sources.size > 0);
  }

  setDemand(groups: readonly GroupDemand[]): void {
    const sources = groups.map(({ group, version }) => {
      const existing = this.#sources.get(group);
      return [
        group,
        existing?.version === version
          ? existing
          : { version, offers: existing?.offers ?? [], dueAt: 0 },
      ] as const;
    });
    this.#sources = new Map(sources);
  }

  /** @throws FaultError */
  async tick(): Promise<void> {
    const { jobs, members, view } = this.host;
    const isNeeded =
      view.neighbours.length > 0 ||
      [...jobs.values()].some(({ sharding }) => sharding !== undefined);
    const isAgent = isNeeded && (await this.#isElected());
    if (isAgent !== this.#isAgent) {
      this.#sessions.clear();
      this.#sources = new Map(
        [...this.#sources].map(([group, { version }]) => [
          group,
          { version, offers: [], dueAt: 0 },
        ]),
      );
    }
    this.#isAgent = isAgent;
    const { workers } = assumeWilling(members);
    await this.#subscribe(isAgent && workers > 0);
    if (!isAgent) return this.#remindAgent();
    if (workers > 0) for (const [group, source] of this.#sources) void this.#refresh(group, source);
    this.#choose(workers);
    const holding = new Set(
      [...jobs.values()].filter((job) => (job.sharding?.here ?? 0) > 0).map(({ id }) => id),
    );
    for (const job of holding) this.#sessionOf(job);
    for (const [job, session] of this.#sessions) {
      if (session.isChosen || holding.has(job) || !session.isIdle) await session.tick();
      else if (!session.isBackingOff) this.#sessions.delete(job);
    }
  }

  async #isElected(): Promise<boolean> {
    const { context } = this.host;
    const { peer } = unwrap(await context.ask(ledgerContract.getAgent, {})).body;
    return peer === context.self.peer;
  }

  /**
   * Takes one job of each submitter, and a further one only while the earlier ones leave workers
   * idle.
   */
  #choose(workers: number): void {
    const { context, jobs } = this.host;
    const own = [...jobs.values()]
      .filter(
        (job) =>
          !job.away && job.sharding?.active === true && isRunning(job) && undecidedCount(job) > 0,
      )
      .map((job) => ({ ...this.demand.offerOf(job), group: context.self.group() }));
    const foreign = [...this.#sources].flatMap(([group, source]) =>
      source.offers.map((offer) => ({ ...offer, group })),
    );
    const offers = workers > 0 ? [...own, ...foreign] : [];
    const now = context.platform.clock.now();
    const chosen = new Set<ShardSession>();
    const demands = new Map<IdentityId, number>();
    for (const { job, submitter, group } of this.#turns.order(offers, context.self.group(), now)) {
      const demand = demands.get(submitter) ?? 0;
      if (chosen.size >= sessionsMax) break;
      if (demand >= workers) continue;
      const session = this.#sessionOf(job);
      session.offeredBy(group);
      if (session.isBackingOff) continue;
      chosen.add(session);
      demands.set(submitter, demand + session.demand);
    }
    this.#turns.onChosen(offers, (submitter) => demands.has(submitter), now);
    for (const session of this.#sessions.values()) session.isChosen = chosen.has(session);
  }

  async #refresh(group: GroupId, source: OfferSource): Promise<void> {
    const { context, caller } = this.host;
    const { clock } = context.platform;
    if (clock.now() < source.dueAt) return;
    source.dueAt = Infinity;
    const reply = await caller.call(group, (peer) =>
      context.ask(shardsContract.listOffers, {}, { peer, timeoutMs: remoteTimeoutMs }),
    );
    source.offers = reply.ok ? reply.value.body.offers : [];
    // The member that replied may lag a moment behind its coordinator, or hide its group's jobs.
    const isEmpty = reply.ok && source.offers.length === 0;
    if (isEmpty) caller.rotate(group);
    source.dueAt = clock.now() + (isEmpty ? offersEveryMs / 5 : offersEveryMs);
  }

  async #subscribe(subscribed: boolean): Promise<void> {
    if (subscribed === this.#isSubscribed) return;
    if ((await this.host.context.ask(trackerContract.subscribeToDemand, { subscribed })).ok)
      this.#isSubscribed = subscribed;
  }

  /** Covers an agent that has just joined, and a member that missed the closing of a shard. */
  async #remindAgent(): Promise<void> {
    const { context, jobs } = this.host;
    const { clock, random } = context.platform;
    if (clock.now() < this.#remindAt) return;
    this.#remindAt = clock.now() + unconfirmedMs * random.fraction();
    for (const [job, summary] of jobs) {
      if ((summary.sharding?.here ?? 0) === 0) continue;
      const { shards, homes } = unwrap(await context.ask(ledgerContract.listShards, { job })).body;
      const unconfirmed = shards
        .filter(({ silentMs }) => silentMs > unconfirmedMs)
        .map(({ shard }) => shard);
      if (unconfirmed.length > 0)
        await context.ask(ledgerContract.updateShards, { job, homes, shards: unconfirmed });
    }
  }

  #sessionOf(job: JobId): ShardSession {
    const session = this.#sessions.get(job) ?? new ShardSession(this.host, job);
    this.#sessions.set(job, session);
    return session;
  }
}
