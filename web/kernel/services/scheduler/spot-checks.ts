// Checks that this tab makes outside the queue (rule 14):
//
//   spot check     after a part that it was believed alone, now and then one that somebody else was, drawn by chance
//   closing check  before a job ends, everybody's latest lone answer; donors take turns in an order drawn for each
//   comparison     the job's comparator, over this tab's answer and one that differs
import { backOffMs } from '../../lib/back-off.ts';
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { IdentityId } from '../../lib/ids.ts';
import { rendezvousRank } from '../../lib/rendezvous.ts';
import { checkedShare } from '../../limits.ts';
import { ledgerContract, type JobSummary } from '../../protocol/contracts/ledger.ts';
import type { Comparison } from '../../protocol/votes.ts';
import type { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import { problemCharsMax } from '../../protocol/event.ts';
import { checkingOf } from '../../protocol/job-manifest.ts';
import type { ServiceContext } from '../../service.ts';
import { verdictOf, type CheckRuns } from './check-runs.ts';
import type { RoundPiece } from './commit-plan.ts';
import type { Committer } from './committer.ts';
import { wantsWork } from './open-jobs.ts';

/** What each donor gets for a closing check before the next one steps in, besides twice the time of the part. */
const turnMs = 3_000;
const turnMsMax = 600_000;
const retryMsMax = 60_000;
const dutiesMax = 4_096;

export class SpotChecks {
  readonly #duties = new Map<string, { dueAt: number; tries: number }>();

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly committer: Committer,
    private readonly runs: CheckRuns,
  ) {}

  /** This tab has just been believed alone. */
  async maybe(job: JobSummary): Promise<void> {
    const { random } = this.context.platform;
    if (random.fraction() >= checkedShare) return;
    const found = await this.context.ask(ledgerContract, 'lone', 'get', { job: job.id, share: random.fraction() });
    if (found.ok && found.value.body.part !== null) await this.#compute(job, found.value.body.part);
  }

  /** Starts the closing checks and comparisons that are due here. */
  async look(job: JobSummary, donors: readonly IdentityId[]): Promise<void> {
    const { identity } = this.context.self;
    if (job.caught?.includes(identity) || (wantsWork(job) && checkingOf(job.manifest).comparator === undefined)) return;
    const reply = await this.context.ask(ledgerContract, 'votes', 'query', { job: job.id });
    if (!reply.ok) return;
    const keyOf = ({ round, range }: RoundPiece) => `${job.id} ${round} ${range.join(' ')}`;
    for (const one of reply.value.body.comparisons)
      void this.#once(`${keyOf(one)} ${one.other.resultHash}`, 0, () => this.#compare(job, one));
    for (const part of reply.value.body.closing) {
      if (part.answered.includes(identity)) continue;
      const able = donors.filter((donor) => !part.answered.includes(donor) && !job.caught?.includes(donor));
      const waitMs = rendezvousRank(keyOf(part), identity, able) * Math.min(turnMsMax, turnMs + 2 * part.tookMs);
      void this.#once(keyOf(part), waitMs, () => this.#compute(job, part));
    }
  }

  /** Does `work` once it has been asked for over `waitMs`, and again later if it fails. */
  async #once(key: string, waitMs: number, work: () => Promise<boolean>): Promise<void> {
    const { clock } = this.context.platform;
    const duty = this.#duties.get(key) ?? { dueAt: clock.now() + waitMs, tries: 0 };
    this.#duties.set(key, duty);
    forgetOldest(this.#duties, dutiesMax);
    if (clock.now() < duty.dueAt) return;
    duty.dueAt = Infinity;
    if (!(await work())) duty.dueAt = clock.now() + backOffMs(++duty.tries, turnMs, retryMsMax);
  }

  async #compute(job: JobSummary, part: RoundPiece): Promise<boolean> {
    const { ended, runs } = await this.runs.run(job, part.range);
    if (ended !== 'finished') return false;
    for (const run of runs) if (!(await this.committer.commit(job.id, job.manifest, null, run, [part]))) return false;
    return true;
  }

  async #compare(job: JobSummary, { own, other, ...part }: Comparison): Promise<boolean> {
    const outcome = await this.runs.run(job, part.range, { kind: 'comparison', own, other });
    if (outcome.ended !== 'finished' && outcome.ended !== 'unloadable') return false;
    const { same, problem } = outcome.ended === 'finished' ? verdictOf(outcome) : { same: false, problem: outcome.message };
    const body = {
      ...part,
      resultHash: other.resultHash,
      same,
      ...(problem !== undefined && { problem: problem.slice(0, problemCharsMax) }),
    };
    return (await this.committer.announce(job.id, { kind: 'compared', ...body })) !== undefined;
  }
}
