// The donor loop's facade for everything that differs in checked jobs (rule 14).
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { IdentityId, JobId } from '../../../../lib/ids.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import type { Claim } from '../../../../protocol/contracts/queue.ts';
import type { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import { isAudited, isVoted } from '../../../../protocol/jobs/job-manifest.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import { Auditor } from './auditor.ts';
import { CommitReveal } from './commit-reveal.ts';
import { CheckRunner, type CheckRunnerHost } from './check-runner.ts';
import type { Committer } from '../commit/committer.ts';
import { usedAuthorsOf } from './choose-lane.ts';
import { CheckedResumePolicy } from './checked-resume-policy.ts';
import { SpotChecks } from './spot-checks.ts';
import { wasSplit, type UndecidedRange } from '../spans.ts';
import { lookUpUndecided } from '../look-up-undecided.ts';

const settlePollMs = 200;
const settleMsMax = 5_000;
/**
 * How often a donor that has served a lane defers the item to others, before it starts over without
 * them.
 */
const deferralsMax = 10;
const deferredItemsMax = 4_096;

export class Verifier {
  readonly commitReveal: CommitReveal;
  readonly #runs: CheckRunner;
  readonly #spotChecks: SpotChecks;
  readonly #auditor: Auditor;
  readonly #deferrals = new Map<string, number>();
  #members: readonly Member[] = [];

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly committer: Committer,
    private readonly host: CheckRunnerHost,
  ) {
    this.#runs = new CheckRunner(context, host);
    this.#spotChecks = new SpotChecks(context, committer, this.#runs);
    this.#auditor = new Auditor(context, committer, this.#runs);
    this.commitReveal = new CommitReveal(context, committer, this.#spotChecks);
  }

  /** Called periodically, and when the jobs or the donor's settings change. */
  tick(jobs: ReadonlyMap<JobId, JobSummary>, members: readonly Member[]): void {
    this.#members = members.filter(({ status }) => status === 'alive');
    this.#runs.stopDisallowed();
    this.#auditor.retainOnly(jobs);
    void this.commitReveal.tick(jobs);
    for (const job of jobs.values()) {
      if (isAudited(job.manifest) && this.host.mayRun(job.id)) void this.#auditor.tick(job);
      if (!isVoted(job.manifest) || !this.host.mayRun(job.id)) continue;
      const donors = this.#members.filter(({ offer }) => (offer?.sandbox.workersAllowed ?? 0) > 0);
      void this.#spotChecks.tick(job, [...new Set(donors.map(({ identity }) => identity))]);
    }
  }

  /** The spans that this tab should compute. */
  filterRunnable(job: JobId, spans: readonly UndecidedRange[]): UndecidedRange[] {
    return this.commitReveal
      .filterRunnable(job, spans)
      .filter((span) => !this.#defersToOthers(job, span));
  }

  #defersToOthers(job: JobId, { range, round, votes }: UndecidedRange): boolean {
    if (votes?.lanes === undefined) return false;
    const self = this.context.self.identity;
    const used = usedAuthorsOf({ self, votes, present: this.#present });
    const hasOthers = this.#members.some(
      ({ identity, offer }) => offer !== null && offer.state !== 'off' && !used.has(identity),
    );
    if (!used.has(self) || !hasOthers) return false;
    const key = `${job} ${round} ${range[0]}`;
    const deferrals = (this.#deferrals.get(key) ?? 0) + 1;
    this.#deferrals.set(key, deferrals);
    evictOldest(this.#deferrals, deferredItemsMax);
    return deferrals <= deferralsMax;
  }

  get #present(): ReadonlySet<IdentityId> {
    return new Set(this.#members.map(({ identity }) => identity));
  }

  createResumePolicy(job: JobSummary, spans: readonly UndecidedRange[]): CheckedResumePolicy {
    return new CheckedResumePolicy(
      this.context,
      this.committer,
      this.#runs,
      job,
      spans,
      this.#present,
    );
  }

  /**
   * Whether a part that this tab has voted on is decided or split. Waits while results are revealed
   * and compared, or a third donor would compute it.
   */
  async waitUntilSettled(claim: Claim): Promise<boolean> {
    const { clock } = this.context.platform;
    for (const until = clock.now() + settleMsMax; ;) {
      const left = (await lookUpUndecided(this.context, claim))?.spans;
      if (left !== undefined && wasSplit(claim.range, left)) return true;
      if (!left?.some(({ votes }) => votes?.settling) || clock.now() >= until)
        return left?.length === 0;
      if (!(await this.context.scope.sleep(settlePollMs))) return false;
    }
  }
}
