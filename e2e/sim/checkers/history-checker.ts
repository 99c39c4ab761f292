// Samples every ledger periodically. Checks S8 (no ledger loses an event, or has one before its
// author wrote it) and S10 (an ended job keeps its final state).
import type { JobId, PeerId } from '../../../web/lib/ids.ts';
import { ledgerContract, type JobSummary } from '../../../web/protocol/contracts/ledger.ts';
import type { VectorClock } from '../../../web/protocol/jobs/ledger-event.ts';
import { abbreviateId } from '../monitors/queue-checker.ts';
import { decodeWire, encodeWire } from '../../../web/lib/encoding/wire-codec.ts';
import { fetchJobSummaries, hasEnded } from './job-queries.ts';
import type { CheckedWorld, TabProcess } from '../world/checked-world.ts';

/** One tab's replica of one job. */
export interface JobReplica {
  readonly by: TabProcess;
  readonly summary: JobSummary;
  readonly clock: VectorClock;
  readonly surplusItems: number;
}

export class HistoryChecker {
  /** Encoded to save memory: there is one for each tab and job. */
  readonly #clocks = new Map<string, Uint8Array>();
  readonly #ends = new Map<string, string>();

  constructor(private readonly world: CheckedWorld) {}

  /** Samples every replica of every job in this thread. No virtual time passes. */
  async sample(): Promise<ReadonlyMap<JobId, readonly JobReplica[]>> {
    const replicas = new Map<JobId, JobReplica[]>();
    for (const by of this.world.processes.values())
      for (const summary of await fetchJobSummaries(by)) {
        const { id: job } = summary;
        const detail = await by.kernel.bus.ask(ledgerContract.getFold, { job });
        if (!by.clock.alive || !detail.ok) continue;
        const { round, surplusItems, clock } = detail.value.body;
        this.#checkFinalState(by, summary, round);
        this.#checkClock(by, job, clock);
        replicas.set(job, [...(replicas.get(job) ?? []), { by, summary, clock, surplusItems }]);
      }
    this.#checkAuthors([...replicas.values()].flat());
    return replicas;
  }

  /** An author's own ledger is never behind the others. */
  #checkAuthors(replicas: readonly JobReplica[]): void {
    const own = replicas.map(({ by, summary, clock }) => {
      const { peer } = by.kernel.self;
      return [`${summary.id} ${peer}`, highest(clock, peer)] as const;
    });
    const authored = new Map(this.world.gather('authors', own).flat());
    for (const { by, summary, clock } of replicas)
      for (const author of Object.keys(clock) as PeerId[])
        if (highest(clock, author) > (authored.get(`${summary.id} ${author}`) ?? Infinity))
          this.world.violations.add(
            'S8',
            `tab ${by.number} knows event ${highest(clock, author)} of ${abbreviateId(author)}, who has not written it`,
          );
  }

  #checkClock({ number, kernel }: TabProcess, job: JobId, clock: VectorClock): void {
    const key = `${kernel.self.peer} ${job}`;
    const before = this.#clocks.get(key);
    this.#clocks.set(key, encodeWire(clock));
    if (before === undefined) return;
    for (const [author, intervals] of Object.entries(decodeWire(before) as VectorClock))
      for (const [first, last] of intervals ?? [])
        if (!clock[author as PeerId]?.some(([low, high]) => low <= first && last <= high))
          this.world.violations.add(
            'S8',
            `tab ${number} has lost events ${first} to ${last} of ${abbreviateId(author)} in job ${abbreviateId(job)}`,
          );
  }

  #checkFinalState({ number, kernel }: TabProcess, summary: JobSummary, round: number): void {
    const { id: job, state } = summary;
    // A new round, in which the submitter has lost results recomputed, reopens the job.
    const key = `${kernel.self.peer} ${job} ${round}`;
    const before = this.#ends.get(key);
    if (before !== undefined && before !== state && state !== 'cancelled')
      this.world.violations.add(
        'S10',
        `tab ${number} says that job ${abbreviateId(job)} is ${state}, which was ${before}`,
      );
    if (hasEnded(summary)) this.#ends.set(key, state);
  }
}

const highest = (clock: VectorClock, author: PeerId) =>
  Math.max(0, ...(clock[author] ?? []).map(([, last]) => last));
