// The donor loop's facade for everything that differs in checked jobs (rule 14).
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { IdentityId, JobId } from '../../lib/ids.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import type { Claim } from '../../protocol/contracts/queue.ts';
import type { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import { isAudited, isVoted } from '../../protocol/job-manifest.ts';
import type { ServiceContext } from '../../service.ts';
import { Audits } from './audits.ts';
import { Ballots } from './ballots.ts';
import { CheckRuns, type CheckHost } from './check-runs.ts';
import type { Committer } from './committer.ts';
import { authorsIn } from './lanes.ts';
import { Resumption } from './resumption.ts';
import { SpotChecks } from './spot-checks.ts';
import { wasSplit, type Undecided } from './steward.ts';
import { undecidedOf } from './undecided.ts';

const settleLookMs = 200;
const settleMsMax = 5_000;
/** How often a donor that has served a lane defers the item to others, before it starts over without them. */
const passesMax = 10;
const passedMax = 4_096;

export class Checking {
  readonly ballots: Ballots;
  readonly #runs: CheckRuns;
  readonly #checks: SpotChecks;
  readonly #audits: Audits;
  readonly #passes = new Map<string, number>();
  #members: readonly Member[] = [];

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly committer: Committer,
    private readonly host: CheckHost,
  ) {
    this.#runs = new CheckRuns(context, host);
    this.#checks = new SpotChecks(context, committer, this.#runs);
    this.#audits = new Audits(context, committer, this.#runs);
    this.ballots = new Ballots(context, committer, this.#checks);
  }

  /** Called periodically, and when the jobs or the donor's settings change. */
  look(jobs: ReadonlyMap<JobId, JobSummary>, members: readonly Member[]): void {
    this.#members = members.filter(({ status }) => status === 'alive');
    this.#runs.stopUnwanted();
    this.#audits.forgetAllBut(jobs);
    void this.ballots.look(jobs);
    for (const job of jobs.values()) {
      if (isAudited(job.manifest) && this.host.mayRun(job.id)) void this.#audits.look(job);
      if (!isVoted(job.manifest) || !this.host.mayRun(job.id)) continue;
      const donors = members.filter(({ status, offer }) => status === 'alive' && (offer?.sandbox.workersAllowed ?? 0) > 0);
      void this.#checks.look(job, [...new Set(donors.map(({ identity }) => identity))]);
    }
  }

  /** The spans that this tab should compute. */
  mine(job: JobId, pieces: readonly Undecided[]): Undecided[] {
    return this.ballots.mine(job, pieces).filter((piece) => !this.#leavesToOthers(job, piece));
  }

  #leavesToOthers(job: JobId, { range, round, said }: Undecided): boolean {
    if (said?.lanes === undefined) return false;
    const self = this.context.self.identity;
    const used = authorsIn({ self, said, present: this.#present });
    const hasOthers = this.#members.some(({ identity, offer }) => offer !== null && offer.state !== 'off' && !used.has(identity));
    if (!used.has(self) || !hasOthers) return false;
    const key = `${job} ${round} ${range[0]}`;
    const passes = (this.#passes.get(key) ?? 0) + 1;
    this.#passes.set(key, passes);
    forgetOldest(this.#passes, passedMax);
    return passes <= passesMax;
  }

  get #present(): ReadonlySet<IdentityId> {
    return new Set(this.#members.map(({ identity }) => identity));
  }

  resumption(job: JobSummary, pieces: readonly Undecided[]): Resumption {
    return new Resumption(this.context, this.committer, this.#runs, job, pieces, this.#present);
  }

  /** Whether a part that this tab has voted on is decided or split. Waits while results are revealed and compared, or a third donor would compute it. */
  async settles(claim: Claim): Promise<boolean> {
    const { clock } = this.context.platform;
    for (const until = clock.now() + settleMsMax; ;) {
      const left = (await undecidedOf(this.context, claim))?.pieces;
      if (left !== undefined && wasSplit(claim.range, left)) return true;
      if (!left?.some(({ said }) => said?.settling) || clock.now() >= until) return left?.length === 0;
      await new Promise<void>((resolve) => void clock.after(settleLookMs, resolve));
    }
  }
}
