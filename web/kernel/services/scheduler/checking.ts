// Everything that a donor does differently for jobs whose answers are checked (rule 14), behind one door for its loop (worker.ts).
import type { JobId } from '../../lib/ids.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import type { Claim } from '../../protocol/contracts/queue.ts';
import type { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import { isChecked } from '../../protocol/job-manifest.ts';
import type { ServiceContext } from '../../service.ts';
import { Ballots } from './ballots.ts';
import { CheckRuns, type CheckHost } from './check-runs.ts';
import type { Committer } from './committer.ts';
import { Resumption } from './resumption.ts';
import { SpotChecks } from './spot-checks.ts';
import type { Undecided } from './steward.ts';
import { undecidedOf } from './undecided.ts';

const settleLookMs = 200;
const settleMsMax = 5_000;

export class Checking {
  readonly ballots: Ballots;
  readonly #runs: CheckRuns;
  readonly #checks: SpotChecks;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly committer: Committer,
    private readonly host: CheckHost,
  ) {
    this.#runs = new CheckRuns(context, host);
    this.#checks = new SpotChecks(context, committer, this.#runs);
    this.ballots = new Ballots(context, committer, this.#checks);
  }

  /** Jobs or the person's wishes have changed, or time has passed. */
  look(jobs: ReadonlyMap<JobId, JobSummary>, members: readonly Member[]): void {
    this.#runs.stopUnwanted();
    void this.ballots.look(jobs);
    for (const job of jobs.values()) {
      if (!isChecked(job.manifest) || !this.host.mayRun(job.id)) continue;
      const donors = members.filter(({ status, offer }) => status === 'alive' && (offer?.sandbox.workersAllowed ?? 0) > 0);
      void this.#checks.look(job, [...new Set(donors.map(({ identity }) => identity))]);
    }
  }

  resumption(job: JobSummary, pieces: readonly Undecided[]): Resumption {
    return new Resumption(this.context, this.committer, this.#runs, job, pieces);
  }

  /** Whether a part that this tab has answered is decided. Waits while answers are opened and compared, or a third donor would compute it. */
  async settles(claim: Claim): Promise<boolean> {
    const { clock } = this.context.platform;
    for (const until = clock.now() + settleMsMax; ;) {
      const left = (await undecidedOf(this.context, claim))?.pieces;
      if (!left?.some(({ said }) => said?.settling) || clock.now() >= until) return left?.length === 0;
      await new Promise<void>((resolve) => void clock.after(settleLookMs, resolve));
    }
  }
}
