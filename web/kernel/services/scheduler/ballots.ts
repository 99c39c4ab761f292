// Commit-reveal voting for checked jobs (rule 14). For most results this tab first publishes only a salted hash, the seal, and reveals the result once enough others have sealed theirs. If the tab closes before that, its seal is void and another donor computes the part.
import type { EventId, JobId, RecordId } from '../../lib/ids.ts';
import { wasStopped } from '../../lib/job-ends.ts';
import { sealedAheadMax } from '../../limits.ts';
import { ledgerContract, type JobSummary } from '../../protocol/contracts/ledger.ts';
import type { Said } from '../../protocol/votes.ts';
import { sealSaltBytes, sealsNamedMax } from '../../protocol/event.ts';
import { quorumOf, sealedHashOf, type JobManifest } from '../../protocol/job-manifest.ts';
import type { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import type { Range } from '../../protocol/schemas.ts';
import type { ServiceContext } from '../../service.ts';
import { saltStatement, sealOf } from '../../lib/seal.ts';
import type { Answered, Committer, FinishedRun } from './committer.ts';
import type { Resumption } from './resumption.ts';
import type { SpotChecks } from './spot-checks.ts';
import type { Undecided } from './steward.ts';

interface Kept {
  readonly job: JobId;
  readonly manifest: JobManifest;
  readonly record: RecordId;
  readonly run: FinishedRun;
  readonly answer: Answered;
  readonly salt: Uint8Array;
  readonly seal: EventId;
  opening: boolean;
}

export class Ballots {
  readonly #kept = new Map<string, Kept>();

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly committer: Committer,
    private readonly checks: SpotChecks,
  ) {}

  /** The spans that this tab may compute: those for which it has neither revealed nor sealed a result. */
  mine(job: JobId, pieces: readonly Undecided[]): Undecided[] {
    if (this.#kept.size >= sealedAheadMax) return [];
    return pieces.filter(
      ({ range, round, said }) => said?.answered.includes(this.context.self.identity) !== true && !this.#kept.has(keyOf(job, range, round)),
    );
  }

  /** Publishes a finished run's results directly if they count as they are, and seals the others. Returns false on failure. */
  async take(known: JobSummary, record: RecordId, run: FinishedRun, pieces: readonly Undecided[], from: Resumption): Promise<boolean> {
    const { id: job, manifest } = known;
    const { self, platform } = this.context;
    const answers = await this.committer.answersOf(manifest, run, pieces);
    if (manifest.redundancy === 'intervals') {
      const marked = answers.map((answer) => ({
        ...answer,
        resumed: from.restsOnOthers(answer.range),
        lane: from.sharedLane(answer.range),
      }));
      return this.committer.name(job, manifest, record, run, marked);
    }
    for (const answer of answers) {
      const at = { range: [...answer.range] as [number, number], round: answer.round };
      const standing = await this.context.ask(ledgerContract, 'people', 'get', { job, identity: self.identity, at });
      const isBelieved = standing.ok && standing.value.body.known;
      const { said } = await this.#votes(job, run, answer);
      const others = said?.seals.some(({ identity }) => identity !== self.identity && !said.answered.includes(identity)) === true;
      // A trusted donor seals only if another donor needs its agreement.
      const isSplit = pieces.some((piece) => piece.said?.split && piece.range[0] === answer.range[0]);
      const lane = from.sharedLane(answer.range);
      // A shared lane's last checkpoint gives the result away, so a seal would hide nothing.
      const isPublic = lane !== undefined || said?.lanes !== undefined;
      if (said?.disputed === true || isPublic || (isBelieved && !others && !isSplit)) {
        if (!(await this.committer.name(job, manifest, record, run, [{ ...answer, lane }]))) return false;
        if (isBelieved) void this.checks.maybe(known);
        continue;
      }
      const salt = (await platform.signer.sign(saltStatement(job, answer))).slice(0, sealSaltBytes);
      const body = {
        kind: 'sealed' as const,
        ...(run.batch !== null && { part: run.batch }),
        range: [answer.range[0], answer.range[1]] as [number, number],
        round: answer.round,
        seal: sealOf(job, self.identity, salt, { ...answer, resultHash: sealedHashOf(manifest, answer) }),
      };
      const seal = await this.committer.announce(job, body);
      if (seal === undefined) return false;
      this.#kept.set(keyOf(job, answer.range, answer.round), { job, manifest, record, run, answer, salt, seal, opening: false });
    }
    return true;
  }

  /** Reveals the results for which enough others have sealed theirs, and drops those that are no longer needed. */
  async look(jobs: ReadonlyMap<JobId, JobSummary>): Promise<void> {
    for (const [key, kept] of this.#kept) {
      const job = jobs.get(kept.job);
      if (job === undefined || wasStopped(job)) this.#kept.delete(key);
      if (!this.#kept.has(key) || kept.opening) continue;
      kept.opening = true;
      const { said, decided } = await this.#votes(kept.job, kept.run, kept.answer);
      // A trusted donor's result decides the part immediately. This one is revealed anyway: it may differ, and it adds to this donor's reputation. If this tab's seal is missing, the part has moved to another shard.
      const hasMoved = said?.seals.some(({ event }) => event === kept.seal) !== true;
      if (hasMoved || (await this.#open(kept, said)) || decided) this.#kept.delete(key);
      else kept.opening = false;
    }
  }

  async #open({ job, manifest, record, run, answer, salt, seal }: Kept, said: Said): Promise<boolean> {
    const byPerson = new Map(said.seals.map(({ identity, event }) => [identity, event]));
    byPerson.set(this.context.self.identity, seal);
    if (byPerson.size < quorumOf(manifest) && !said.disputed && said.lanes === undefined) return false;
    const others = [...byPerson.values()].filter((event) => event !== seal).slice(0, sealsNamedMax - 1);
    return this.committer.name(job, manifest, record, run, [{ ...answer, opens: { salt, seals: [seal, ...others] } }]);
  }

  async #votes(job: JobId, { batch }: FinishedRun, { range, round }: Answered): Promise<{ said: Said | null; decided: boolean }> {
    const reply = await this.context.ask(ledgerContract, 'votes', 'get', {
      job,
      ...(batch !== null && { part: batch }),
      range: [...range],
      round,
    });
    return reply.ok ? reply.value.body : { said: null, decided: false };
  }
}

const keyOf = (job: JobId, [first, end]: Range, round: number) => `${job} ${round} ${first} ${end}`;
