// Checks that this tab makes outside the queue (rule 14):
//
//   spot check     after a lone result of its own counted, sometimes recompute another donor's
//   closing check  before a job ends, recompute each donor's latest lone result, in a drawn order
//   comparison     run the job's comparator on this tab's result and a differing one
//   second run     a quorum contradicts the submitter's machine, which is this one
//   tie            the results reach no quorum, and no further donor can break the tie
import type { IdentityId, JobId } from '../../../../lib/ids.ts';
import { rendezvousRank } from '../../../../lib/distributed/rendezvous-hashing.ts';
import { spotCheckShare } from '../../../../protocol/limits.ts';
import { ledgerContract, type JobSummary } from '../../../../protocol/contracts/ledger.ts';
import type { ClosingCheck, Comparison } from '../../../../protocol/jobs/votes.ts';
import { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import { comparatorErrorCharsMax } from '../../../../protocol/jobs/ledger-event.ts';
import { quorumOf } from '../../../../protocol/jobs/job-manifest.ts';
import { Reconciler } from '../../../../platform/runtime/reconciler.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import { checkVerdictOf, type CheckRunner } from './check-runner.ts';
import type { RoundSpan } from '../spans.ts';
import type { Committer } from '../commit/committer.ts';
import { hasUndecidedItems } from '../job-predicates.ts';
import { patienceMs } from '../timing.ts';
import { votesByItem } from '../../../../protocol/formats/job-rules.ts';

/**
 * The time that each donor gets for a closing check before the next one steps in, plus twice the
 * time of the part.
 */
const staggerMs = 3_000;
const staggerMsMax = 600_000;
const tasksMax = 4_096;
/**
 * A further donor gets more time to appear if an item would fail without any tie-breaker having
 * tried it.
 */
const tieMs = { decisive: 5_000, other: 500 };
/** The exclusion codes of a member that will eventually run a tied part. */
const willing: readonly string[] = ['', 'other-jobs', 'about-to', 'none-free'];

export class SpotChecks {
  readonly #tasks: Reconciler<string>;
  #poll:
    | { readonly job: JobId; readonly at: number; readonly willing: Promise<readonly IdentityId[]> }
    | undefined;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly committer: Committer,
    private readonly runs: CheckRunner,
  ) {
    this.#tasks = new Reconciler(context.scope, {
      retryMs: staggerMs,
      retryMsMax: patienceMs,
      repeatMs: Infinity,
      keysMax: tasksMax,
    });
  }

  /** Called after a lone result of this tab has counted. */
  async maybeSpotCheck(job: JobSummary): Promise<void> {
    const { random } = this.context.platform;
    if (random.fraction() >= spotCheckShare) return;
    const found = await this.context.ask(ledgerContract.pickSpotCheck, {
      job: job.id,
      share: random.fraction(),
    });
    if (found.ok && found.value.body.part !== null) await this.#compute(job, found.value.body.part);
  }

  /** Starts the closing checks and comparisons that are due here. */
  async tick(job: JobSummary, donors: readonly IdentityId[]): Promise<void> {
    const { identity } = this.context.self;
    const hasTasks =
      !hasUndecidedItems(job) || votesByItem(job.manifest) || job.manifest.comparator !== undefined;
    if (!hasTasks || job.caught?.includes(identity)) return;
    const reply = await this.context.ask(ledgerContract.listPendingChecks, { job: job.id });
    if (!reply.ok) return;
    const keyOf = ({ round, range }: RoundSpan) => `${job.id} ${round} ${range.join(' ')}`;
    for (const one of reply.value.body.comparisons)
      void this.#tasks.attempt(`${keyOf(one)} ${one.other.resultHash}`, () =>
        this.#compare(job, one),
      );
    for (const tie of reply.value.body.ties) {
      if (!tie.answered.includes(identity)) {
        void this.#tasks.attempt(`${keyOf(tie)} recomputed ${tie.tookMs}`, () =>
          this.#recompute(job, tie),
        );
        continue;
      }
      const isDecisive =
        tie.range[1] - tie.range[0] === 1 && tie.answered.length === quorumOf(job.manifest);
      const waitMs = isDecisive ? tieMs.decisive : tieMs.other;
      // The same part may be voted on again in a later shard.
      const key = `${keyOf(tie)} tied ${tie.tookMs} ${tie.answered.length}`;
      void this.#tasks.attempt(
        key,
        async () => !(await this.#hasTieBreaker(job, tie, donors)) && this.#declareTie(job, tie),
        waitMs,
      );
      // A member may claim to be willing for ever.
      void this.#tasks.attempt(
        `${key} overdue`,
        () => this.#declareTie(job, tie),
        staggerMsMax + 4 * tie.tookMs,
      );
    }
    for (const part of reply.value.body.closing) {
      if (part.answered.includes(identity)) continue;
      const eligible = donors.filter(
        (donor) => !part.answered.includes(donor) && !job.caught?.includes(donor),
      );
      const waitMs =
        rendezvousRank(keyOf(part), identity, eligible) *
        Math.min(staggerMsMax, staggerMs + 2 * part.tookMs);
      void this.#tasks.attempt(keyOf(part), () => this.#compute(job, part), waitMs);
    }
  }

  async #hasTieBreaker(
    job: JobSummary,
    { answered }: ClosingCheck,
    donors: readonly IdentityId[],
  ): Promise<boolean> {
    const now = this.context.platform.clock.now();
    // Ties come in bursts, and a poll asks every member.
    if (this.#poll?.job !== job.id || now > this.#poll.at + staggerMs)
      this.#poll = { job: job.id, at: now, willing: this.#willingAmong(job, donors) };
    return (await this.#poll.willing).some(
      (identity) => !answered.includes(identity) && !job.caught?.includes(identity),
    );
  }

  /**
   * The donors that will eventually run the job's parts. One that does not respond is assumed to.
   */
  async #willingAmong(
    job: JobSummary,
    donors: readonly IdentityId[],
  ): Promise<readonly IdentityId[]> {
    const reply = await this.context.ask(schedulerContract.collectJobStatus, { job: job.id });
    if (!reply.ok) return donors;
    return reply.value.body.members
      .filter(({ identity, standing }) =>
        standing === null ? donors.includes(identity) : willing.includes(standing.excludedBy),
      )
      .map(({ identity }) => identity);
  }

  async #declareTie(job: JobSummary, { batch, range, round }: ClosingCheck): Promise<boolean> {
    return (
      (await this.committer.announce(job.id, {
        kind: 'tied',
        ...(batch && { batch }),
        range,
        round,
      })) !== undefined
    );
  }

  async #compute(job: JobSummary, part: RoundSpan): Promise<boolean> {
    const { ended, runs } = await this.runs.run(job, [part.range]);
    if (ended !== 'finished') return false;
    for (const run of runs)
      if (!(await this.committer.commit(job.id, job.manifest, null, run, [part]))) return false;
    return true;
  }

  async #recompute(job: JobSummary, { batch, range, round }: ClosingCheck): Promise<boolean> {
    const { ended, runs } = await this.runs.run(job, [range]);
    const [result] =
      ended === 'finished' && runs[0]
        ? await this.committer.planResults(job.manifest, runs[0], [{ range, round }])
        : [];
    if (result === undefined) return false;
    const { failed, resultHash, near } = result;
    const body = {
      ...(batch && { batch }),
      range,
      round,
      failed: failed.map((run): [number, number] => [...run]),
      resultHash,
      ...(near && { near }),
    };
    return (await this.committer.announce(job.id, { kind: 'recomputed', ...body })) !== undefined;
  }

  async #compare(job: JobSummary, { own, other, ...part }: Comparison): Promise<boolean> {
    const outcome = await this.runs.run(job, [part.range], { kind: 'comparison', own, other });
    if (outcome.ended !== 'finished' && outcome.ended !== 'unloadable') return false;
    const { same, error } =
      outcome.ended === 'finished'
        ? checkVerdictOf(outcome)
        : { same: false, error: outcome.message };
    const body = {
      ...part,
      resultHash: other.resultHash,
      same,
      ...(error !== undefined && { problem: error.slice(0, comparatorErrorCharsMax) }),
    };
    return (await this.committer.announce(job.id, { kind: 'compared', ...body })) !== undefined;
  }
}
