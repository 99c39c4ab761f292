// The home group's side of sharding. Any member serves other groups, which spreads links and
// verification; the coordinator decides.
import type { GroupId, JobId, PeerId } from '../../../lib/ids.ts';
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { hasEnded, takesDeliveries } from '../../../protocol/jobs/terminal-states.ts';
import { FaultError, unwrap } from '../../../lib/outcome.ts';
import { heartbeatTimeoutMs, slowTransferMsMax } from '../../../protocol/limits.ts';
import { durabilityContract } from '../../../protocol/contracts/durability.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import {
  shardsContract,
  offersMax,
  type Grant,
  type Heartbeat,
  type JobOffer,
} from '../../../protocol/contracts/shards.ts';
import { trackerContract } from '../../../protocol/contracts/tracker.ts';
import type { Delivery } from '../../../protocol/jobs/shard.ts';
import type { Call, Handlers } from '../../../platform/service.ts';
import { ShardCoordinator } from './coordinator.ts';
import { JobDemand } from './job-demand.ts';
import { heartbeatMsMin } from './job-session.ts';
import { leaderOf, mayServe, remoteTimeoutMs, type ShardsContext } from './shards-context.ts';
import { inFairOrder } from './offer-order.ts';

const callersMax = 64;
const verificationsMax = 32;
/** Each change of a job has its held heartbeats planned again. Further groups poll. */
const heldHeartbeatsMax = 32;

export class HomeGroup {
  readonly demand: JobDemand;
  readonly #coordinators = new Map<JobId, ShardCoordinator>();
  /** Groups that have a link to this tab, and when each last called. */
  readonly #callers = new Map<GroupId, { readonly peer: PeerId; readonly at: number }>();
  /** Called after each change of the jobs. */
  readonly #heldHeartbeats = new Set<() => void>();
  #announced = '';
  #verifications = 0;

  constructor(private readonly host: ShardsContext) {
    this.demand = new JobDemand(host);
  }

  readonly handlers: Handlers<typeof shardsContract> = {
    listOffers: async () => ({ offers: await this.#offers() }),
    sendHeartbeat: async ({ heartbeat, clock }, call) => {
      const { context } = this.host;
      const summary = this.#requireHomeJob(heartbeat.job);
      const job = summary.id;
      this.#recordCaller(heartbeat.groups[0]!, call);
      const options = { peer: await leaderOf(this.host, job), timeoutMs: remoteTimeoutMs / 2 };
      let reply = await context.ask(shardsContract.forwardHeartbeat, heartbeat, options);
      if (!reply.ok && this.demand.isNeglected(summary))
        reply = await context.ask(shardsContract.forwardHeartbeat, heartbeat);
      return {
        grant: unwrap(reply).body,
        manifest:
          clock === null ? unwrap(await context.ask(ledgerContract.fetchJob, { job })).body : null,
        settings: unwrap(
          await context.ask(ledgerContract.listMissingSettings, { job, clock: clock ?? {} }),
        ).body.events,
      };
    },
    forwardHeartbeat: (heartbeat, call) => this.#answer(heartbeat, call),
    requestAdoption: async (adoption) => {
      const peer = await leaderOf(this.host, this.#requireHomeJob(adoption.job).id);
      const options = { peer, timeoutMs: remoteTimeoutMs / 2 };
      return unwrap(await this.host.context.ask(shardsContract.forwardAdoption, adoption, options))
        .body;
    },
    forwardAdoption: (adoption, call) =>
      this.#coordinatorOf(this.#requireHomeJob(adoption.job, call)).adopt(adoption),
    deliver: async ({ job, delivery }, { from }) => {
      const { context, members } = this.host;
      const summary = this.#requireHomeJob(job);
      if (!takesDeliveries(summary)) return {};
      // A member's request is not passed on again, which prevents loops.
      if (!mayServe(this.host, summary) && !members.some(({ peer }) => peer === from)) {
        const options = { peer: await leaderOf(this.host, job), timeoutMs: slowTransferMsMax };
        return unwrap(await context.ask(shardsContract.deliver, { job, delivery }, options)).body;
      }
      if (this.#verifications >= verificationsMax)
        throw new FaultError('overloaded', 'This tab is verifying too many deliveries.');
      this.#verifications++;
      await this.#receive(job, delivery).finally(() => this.#verifications--);
      return {};
    },
    forwardDelivery: async ({ job, delivery, failed, tookMs, unsteady }, call) => {
      await this.#coordinatorOf(this.#requireHomeJob(job, call)).record(
        delivery,
        failed,
        tookMs,
        unsteady,
      );
      return {};
    },
  };

  get isIdle(): boolean {
    return this.#announced === '' && this.#coordinators.size === 0;
  }

  onJobsChanged(): void {
    this.demand.update();
    for (const check of this.#heldHeartbeats) check();
  }

  /**
   * Ticks the jobs that this tab coordinates, and announces to the tracker which of them need
   * workers.
   * @throws FaultError
   */
  async tick(): Promise<void> {
    const { context, jobs } = this.host;
    const coordinated = new Set<JobId>();
    const needingWorkers: JobId[] = [];
    for (const job of jobs.values()) {
      const isSharded = job.sharding?.active === true;
      if (
        job.away ||
        hasEnded(job) ||
        (!isSharded &&
          (this.host.view.neighbours.length === 0 || needingWorkers.length >= offersMax))
      )
        continue;
      const isLeader = (await leaderOf(this.host, job.id)) === context.self.peer;
      if (!isLeader && !this.demand.isNeglected(job)) continue;
      coordinated.add(job.id);
      if (isSharded) await this.#coordinatorOf(job).tick();
      const hasWork =
        (await this.demand.needsWorkers(job)) && (!isSharded || this.#coordinatorOf(job).hasWork);
      if (mayServe(this.host, job) && (hasWork || this.demand.expectsRounds(job)))
        needingWorkers.push(job.id);
    }
    for (const job of this.#coordinators.keys())
      if (!coordinated.has(job)) this.#coordinators.delete(job);
    if (needingWorkers.join() === this.#announced) return;
    unwrap(
      await context.ask(trackerContract.setDemand, {
        jobs: needingWorkers.slice(0, offersMax),
      }),
    );
    this.#announced = needingWorkers.join();
  }

  async #offers(): Promise<JobOffer[]> {
    const offers: JobOffer[] = [];
    for (const job of this.host.jobs.values())
      if (this.demand.expectsRounds(job) || (await this.demand.needsWorkers(job)))
        offers.push(this.demand.offerOf(job));
    return inFairOrder(offers, String(this.host.context.platform.random.fraction())).slice(
      0,
      offersMax,
    );
  }

  /**
   * An open job's next items may come at any moment, so a request that gets none is held, as in
   * long polling.
   * @throws FaultError
   */
  async #answer(heartbeat: Heartbeat, call: Call): Promise<Grant> {
    const until = this.host.context.scope.now() + heartbeatMsMin;
    const isOwnGroup = this.host.view.answersFor.includes(heartbeat.groups[0]!);
    const known = new Set(heartbeat.shards.map(({ lease }) => lease));
    for (;;) {
      const job = this.#requireHomeJob(heartbeat.job, call);
      const grant = await this.#coordinatorOf(job).heartbeat(
        heartbeat,
        mayServe(this.host, job) &&
          (isOwnGroup ? job.sharding?.active === true : await this.demand.needsWorkers(job)),
      );
      const isUnmet = heartbeat.wantsMore && grant.shards.every(({ lease }) => known.has(lease));
      if (!isUnmet || !job.open || !(await this.#changes(job, until))) return grant;
    }
  }

  /** Whether the job gets items, results or leases before `until`. */
  async #changes(job: JobSummary, until: number): Promise<boolean> {
    const { scope } = this.host.context;
    if (scope.now() >= until || this.#heldHeartbeats.size >= heldHeartbeatsMax) return false;
    const hasChanged = () => this.host.jobs.get(job.id)?.events !== job.events;
    let check = () => {};
    const changed = new Promise<void>(
      (resolve) => (check = () => void (hasChanged() && resolve())),
    );
    check();
    this.#heldHeartbeats.add(check);
    await waitAtMost(scope, until - scope.now(), changed);
    this.#heldHeartbeats.delete(check);
    return hasChanged();
  }

  async #receive(job: JobId, delivery: Delivery): Promise<void> {
    const { context } = this.host;
    const verified = unwrap(
      await context.ask(
        ledgerContract.verifyBundle,
        { job, delivery },
        { timeoutMs: slowTransferMsMax },
      ),
    ).body;
    const request = {
      job,
      delivery: { ...delivery, groups: await this.#backUp(delivery) },
      ...verified,
    };
    unwrap(
      await context.ask(shardsContract.forwardDelivery, request, {
        peer: await leaderOf(this.host, job),
        timeoutMs: remoteTimeoutMs,
      }),
    );
  }

  /**
   * Returns the groups that hold the bundle: only the source if no other group accepts it.
   * @throws FaultError
   */
  async #backUp({ bundle, groups }: Delivery): Promise<GroupId[]> {
    const { context } = this.host;
    const source = groups[0]!;
    const since = context.scope.now() - heartbeatTimeoutMs / 3;
    const linked = [...this.#callers].flatMap(([group, { peer, at }]) =>
      at > since ? [{ group, peer }] : [],
    );
    const subject = { kind: 'bundle', id: bundle, source, linked } as const;
    const { group } = unwrap(
      await context.ask(durabilityContract.ensureCopies, subject, {
        timeoutMs: slowTransferMsMax,
      }),
    ).body;
    return group === undefined ? [source] : [source, group];
  }

  #recordCaller(group: GroupId, { from }: Call): void {
    this.host.caller.suggest(group, from);
    this.#callers.delete(group);
    this.#callers.set(group, { peer: from, at: this.host.context.scope.now() });
    evictOldest(this.#callers, callersMax);
  }

  /** `fromMember` must be a call from inside this group. @throws FaultError */
  #requireHomeJob(id: JobId, fromMember?: Call): JobSummary {
    const job = this.host.jobs.get(id);
    if (job === undefined || job.away)
      throw new FaultError('conflict', "This group is not the job's home.");
    if (
      fromMember?.local === false &&
      !this.host.members.some(({ peer }) => peer === fromMember.from)
    )
      throw new FaultError('refused', 'Only members of the home group may call its coordinator.');
    return job;
  }

  #coordinatorOf({ id, manifest }: JobSummary): ShardCoordinator {
    const coordinator = this.#coordinators.get(id) ?? new ShardCoordinator(this.host, id, manifest);
    this.#coordinators.set(id, coordinator);
    return coordinator;
  }
}
