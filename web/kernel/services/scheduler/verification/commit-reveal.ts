// Commit-reveal voting for checked jobs (rule 14). For most results this tab first publishes only a
// salted hash, the seal, and reveals the result once enough others have sealed theirs. If the tab
// closes before that, its seal is void and another donor computes the part.
import type { EventId, JobId, RecordId } from '../../../../lib/ids.ts';
import { totalLength } from '../../../../lib/bytes/buffer-list.ts';
import { wasStopped } from '../../../../protocol/jobs/terminal-states.ts';
import { sealedAheadBytesMax, sealedAheadMax } from '../../../../protocol/limits.ts';
import { ledgerContract, type JobSummary } from '../../../../protocol/contracts/ledger.ts';
import type { PartVotes } from '../../../../protocol/jobs/votes.ts';
import { sealSaltBytes, sealsNamedMax } from '../../../../protocol/jobs/ledger-event.ts';
import {
  isOwnMachine,
  quorumOf,
  sealedHashOf,
  type JobManifest,
} from '../../../../protocol/jobs/job-manifest.ts';
import type { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import { saltStatement, sealOf } from '../../../../protocol/verification/result-seal.ts';
import type { PlannedResult, Committer, FinishedRun } from '../commit/committer.ts';
import type { CheckedResumePolicy } from './checked-resume-policy.ts';
import type { SpotChecks } from './spot-checks.ts';
import type { UndecidedRange } from '../spans.ts';

interface SealedResult {
  readonly job: JobId;
  readonly manifest: JobManifest;
  readonly record: RecordId;
  readonly run: FinishedRun;
  readonly answer: PlannedResult;
  readonly salt: Uint8Array;
  readonly seal: EventId;
  opening: boolean;
}

export class CommitReveal {
  readonly #sealed = new Map<string, SealedResult>();

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly committer: Committer,
    private readonly checks: SpotChecks,
  ) {}

  /**
   * The spans that this tab may compute: those for which it has neither revealed nor sealed a
   * result.
   */
  filterRunnable(job: JobId, spans: readonly UndecidedRange[]): UndecidedRange[] {
    if (this.#sealed.size >= sealedAheadMax) return [];
    const ofJob = [...this.#sealed.values()].filter((sealed) => sealed.job === job);
    const blobs = new Set(ofJob.map(({ run }) => run.bytes));
    // Votes that others wait for go on, or donors whose memory is full would wait for each other.
    const mayBeginVotes = totalLength([...blobs]) < sealedAheadBytesMax;
    return spans.filter(
      ({ range, round, votes }) =>
        (mayBeginVotes || votes !== undefined) &&
        votes?.answered.includes(this.context.self.identity) !== true &&
        !this.#sealed.has(keyOf(job, range, round)),
    );
  }

  /**
   * Publishes a finished run's results directly if they count as they are, and seals the others.
   * Returns false on failure.
   */
  async submit(
    summary: JobSummary,
    record: RecordId,
    run: FinishedRun,
    spans: readonly UndecidedRange[],
    from: CheckedResumePolicy,
  ): Promise<boolean> {
    const { id: job, manifest } = summary;
    const { self, platform } = this.context;
    const results = await this.committer.planResults(manifest, run, spans);
    if (manifest.redundancy === 'intervals') {
      const marked = results.map((answer) => ({
        ...answer,
        resumed: from.buildsOnOthers(answer.range),
        lane: from.sharedLane(answer.range),
      }));
      return this.committer.publish(job, manifest, record, run, marked);
    }
    for (const answer of results) {
      const at = { range: [...answer.range] as [number, number], round: answer.round };
      const reputation = await this.context.ask(ledgerContract.getReputation, {
        job,
        identity: self.identity,
        at,
      });
      const isTrusted = reputation.ok && reputation.value.body.known;
      const { votes } = await this.#votes(job, run, answer);
      const others =
        votes?.seals.some(
          ({ identity }) => identity !== self.identity && !votes.answered.includes(identity),
        ) === true;
      // A trusted donor seals only if another donor needs its agreement.
      const isSplit = spans.some((span) => span.votes?.split && span.range[0] === answer.range[0]);
      const lane = from.sharedLane(answer.range);
      // A shared lane's last checkpoint gives the result away, so a seal would hide nothing.
      const isPublic = lane !== undefined || votes?.lanes !== undefined;
      const countsAlone = isOwnMachine(manifest, self.identity) || (isTrusted && !isSplit);
      if (votes?.disputed === true || isPublic || (countsAlone && !others)) {
        if (!(await this.committer.publish(job, manifest, record, run, [{ ...answer, lane }])))
          return false;
        if (isTrusted) void this.checks.maybeSpotCheck(summary);
        continue;
      }
      const salt = (await platform.signer.keyedHash(saltStatement(job, answer))).slice(
        0,
        sealSaltBytes,
      );
      const body = {
        kind: 'sealed' as const,
        ...(run.batch !== null && { batch: run.batch }),
        range: [answer.range[0], answer.range[1]] as [number, number],
        round: answer.round,
        seal: sealOf(job, self.identity, salt, {
          ...answer,
          resultHash: sealedHashOf(manifest, answer),
        }),
      };
      const seal = await this.committer.announce(job, body);
      if (seal === undefined) return false;
      this.#sealed.set(keyOf(job, answer.range, answer.round), {
        job,
        manifest,
        record,
        run,
        answer,
        salt,
        seal,
        opening: false,
      });
    }
    return true;
  }

  /**
   * Reveals the results for which enough others have sealed theirs, and drops those that are no
   * longer needed.
   */
  async tick(jobs: ReadonlyMap<JobId, JobSummary>): Promise<void> {
    for (const [key, sealed] of this.#sealed) {
      const job = jobs.get(sealed.job);
      if (job === undefined || wasStopped(job)) this.#sealed.delete(key);
      if (!this.#sealed.has(key) || sealed.opening) continue;
      sealed.opening = true;
      const { votes, decided } = await this.#votes(sealed.job, sealed.run, sealed.answer);
      // A trusted donor's result decides the part immediately. This one is revealed anyway: it may
      // differ, and it adds to this donor's reputation. If this tab's seal is missing, the part has
      // moved to another shard.
      const hasMoved = votes?.seals.some(({ event }) => event === sealed.seal) !== true;
      if (hasMoved || (await this.#reveal(sealed, votes)) || decided) this.#sealed.delete(key);
      else sealed.opening = false;
    }
  }

  async #reveal(
    { job, manifest, record, run, answer, salt, seal }: SealedResult,
    votes: PartVotes,
  ): Promise<boolean> {
    const byIdentity = new Map(votes.seals.map(({ identity, event }) => [identity, event]));
    byIdentity.set(this.context.self.identity, seal);
    if (byIdentity.size < quorumOf(manifest) && !votes.disputed && votes.lanes === undefined)
      return false;
    const others = [...byIdentity.values()]
      .filter((event) => event !== seal)
      .slice(0, sealsNamedMax - 1);
    return this.committer.publish(job, manifest, record, run, [
      { ...answer, opens: { salt, seals: [seal, ...others] } },
    ]);
  }

  async #votes(
    job: JobId,
    { batch }: FinishedRun,
    { range, round }: PlannedResult,
  ): Promise<{ votes: PartVotes | null; decided: boolean }> {
    const reply = await this.context.ask(ledgerContract.getVotes, {
      job,
      ...(batch !== null && { batch }),
      range: [...range],
      round,
    });
    return reply.ok ? reply.value.body : { votes: null, decided: false };
  }
}

const keyOf = (job: JobId, [first, end]: Range, round: number) => `${job} ${round} ${first} ${end}`;
