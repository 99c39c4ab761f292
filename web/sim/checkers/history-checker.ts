// Samples every ledger periodically. Checks S8 (no ledger loses an event, or has one before its
// author wrote it) and S10 (an ended job keeps its final state).
import type { JobId, PeerId } from '../../kernel/lib/ids.ts';
import { ledgerContract } from '../../kernel/protocol/contracts/ledger.ts';
import type { VectorClock } from '../../kernel/protocol/jobs/ledger-event.ts';
import { abbreviateId } from './queue-checker.ts';
import type { Violations } from './violations.ts';
import type { SimProcess } from '../world/world.ts';

const hasEnded = (state: string) => state === 'done' || state === 'failed' || state === 'cancelled';

export class HistoryChecker {
  readonly #clocks = new Map<string, VectorClock>();
  readonly #ends = new Map<string, string>();
  /** By author and job: the highest event seen in the author's own ledger. */
  readonly #authored = new Map<string, number>();

  constructor(private readonly violations: Violations) {}

  /**
   * Samples the ledgers of the live processes. An author's own ledger is never behind the others.
   */
  async sample(processes: readonly SimProcess[], jobs: readonly JobId[]): Promise<void> {
    const states = new Map<SimProcess, ReadonlyMap<JobId, string>>();
    for (const process of processes) {
      const reply = await process.kernel.bus.ask(ledgerContract, 'jobs', 'query', {});
      states.set(
        process,
        new Map(reply.ok ? reply.value.body.jobs.map(({ id, state }) => [id, state]) : []),
      );
    }
    for (const job of jobs) {
      const seen = new Map<PeerId, { clock: VectorClock; by: SimProcess }>();
      for (const process of processes) {
        const detail = await process.kernel.bus.ask(ledgerContract, 'decisions', 'get', { job });
        const state = states.get(process)?.get(job);
        if (!process.living.alive || !detail.ok || state === undefined) continue;
        this.#checkFinalState(process, job, state, detail.value.body.round);
        // Only the tombstone of a cancelled job remains, even at its author.
        if (state === 'cancelled') continue;
        const { clock } = detail.value.body;
        this.#checkClock(process, job, clock);
        seen.set(process.kernel.self.peer, { clock, by: process });
      }
      for (const [peer, { clock }] of seen)
        this.#authored.set(
          `${peer} ${job}`,
          Math.max(highest(clock, peer), this.#authored.get(`${peer} ${job}`) ?? 0),
        );
      for (const { clock, by } of seen.values())
        for (const author of seen.keys())
          if (highest(clock, author) > this.#authored.get(`${author} ${job}`)!)
            this.violations.add(
              'S8',
              `tab ${by.number} knows event ${highest(clock, author)} of ${abbreviateId(author)}, who has not written it`,
            );
    }
  }

  #checkClock({ number, kernel }: SimProcess, job: JobId, clock: VectorClock): void {
    const key = `${kernel.self.peer} ${job}`;
    const before = this.#clocks.get(key);
    this.#clocks.set(key, clock);
    if (before === undefined) return;
    for (const [author, intervals] of Object.entries(before))
      for (const [first, last] of intervals ?? [])
        if (!clock[author as PeerId]?.some(([low, high]) => low <= first && last <= high))
          this.violations.add(
            'S8',
            `tab ${number} has lost events ${first} to ${last} of ${abbreviateId(author)} in job ${abbreviateId(job)}`,
          );
  }

  #checkFinalState({ number, kernel }: SimProcess, job: JobId, state: string, round: number): void {
    // A new round, in which the submitter has lost results recomputed, reopens the job.
    const key = `${kernel.self.peer} ${job} ${round}`;
    const before = this.#ends.get(key);
    if (before !== undefined && before !== state && state !== 'cancelled')
      this.violations.add(
        'S10',
        `tab ${number} says that job ${abbreviateId(job)} is ${state}, which was ${before}`,
      );
    if (hasEnded(state)) this.#ends.set(key, state);
  }
}

const highest = (clock: VectorClock, author: PeerId) =>
  Math.max(0, ...(clock[author] ?? []).map(([, last]) => last));
