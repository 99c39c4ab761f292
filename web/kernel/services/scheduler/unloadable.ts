// Reports in the ledger that a job's code cannot be loaded here. It reports once, because others must confirm before the job fails. It reports again if they make no progress either, and soon if there are no others.
import type { JobId } from '../../lib/ids.ts';
import { itemAttemptsMax } from '../../limits.ts';
import type { Clock } from '../../platform.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import type { Bus } from '../../service.ts';
import type { Committer } from './committer.ts';
import type { Resting } from './resting.ts';

const againMs = 8_000;
const aloneAgainMs = 1_000;
export const unloadableAvoidMs = 10 * 60_000;

export class Unloadable {
  /** How often this tab has reported each job, and when it last did. */
  readonly #said = new Map<JobId, { readonly times: number; readonly at: number }>();

  constructor(
    private readonly clock: Clock,
    private readonly bus: Bus,
    private readonly committer: Committer,
    private readonly resting: Resting,
  ) {}

  forgetAllBut(jobs: ReadonlyMap<JobId, unknown>): void {
    for (const id of this.#said.keys()) if (!jobs.has(id)) this.#said.delete(id);
  }

  /** `hasOtherDonors`: another donor may try the job. */
  async report(job: JobId, message: string, others: boolean): Promise<void> {
    const now = this.clock.now();
    const said = this.#said.get(job) ?? { times: 0, at: -Infinity };
    const why = 'The code of the waiting job cannot be loaded here.';
    // Parts that were claimed ahead end in the same way at the same time. They count as one report.
    if (others && now - said.at < againMs) return;
    const times = said.times + 1;
    const last = times >= itemAttemptsMax || (said.times > 0 && (await this.#someDecided(job)));
    this.resting.leaveFor(job, last ? unloadableAvoidMs : others ? againMs : aloneAgainMs, times, 'unloadable', why);
    if (times > itemAttemptsMax || (last && times < itemAttemptsMax)) return;
    this.#said.set(job, { times, at: now });
    await this.committer.announce(job, { kind: 'unloadable', message: message.slice(0, 2_000) });
  }

  async #someDecided(job: JobId): Promise<boolean> {
    const reply = await this.bus.ask(ledgerContract, 'decisions', 'query', { job, from: 0, max: 1, view: 'root' });
    return reply.ok && reply.value.body.spans.length > 0;
  }
}
