// Reports in the ledger that a job's code cannot be loaded here. It reports once, because others
// must confirm before the job fails. It reports again if they make no progress either, and soon if
// there are no others.
import type { JobId } from '../../../../lib/ids.ts';
import { itemAttemptsMax } from '../../../../protocol/limits.ts';
import type { Clock } from '../../../../platform/ports.ts';
import { ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import type { Bus } from '../../../../platform/service.ts';
import type { Committer } from '../commit/committer.ts';
import type { JobBackoff } from '../selection/job-backoff.ts';
import { propagationMs } from '../timing.ts';

const retryMs = 8_000;
export const unloadableBackoffMs = 10 * 60_000;

export class UnloadableReporter {
  /** How often this tab has reported each job, and when it last did. */
  readonly #reports = new Map<JobId, { readonly times: number; readonly at: number }>();

  constructor(
    private readonly clock: Clock,
    private readonly bus: Bus,
    private readonly committer: Committer,
    private readonly backoff: JobBackoff,
  ) {}

  retainOnly(jobs: ReadonlyMap<JobId, unknown>): void {
    for (const id of this.#reports.keys()) if (!jobs.has(id)) this.#reports.delete(id);
  }

  /** `hasOtherDonors`: another donor may try the job. */
  async report(job: JobId, message: string, hasOtherDonors: boolean): Promise<void> {
    const now = this.clock.now();
    const previous = this.#reports.get(job) ?? { times: 0, at: -Infinity };
    const reason = 'The code of the waiting job cannot be loaded here.';
    // Parts that were claimed ahead end in the same way at the same time. They count as one report.
    if (hasOtherDonors && now - previous.at < retryMs) return;
    const times = previous.times + 1;
    const last = times >= itemAttemptsMax || (previous.times > 0 && (await this.#someDecided(job)));
    this.backoff.backOffFor(
      job,
      last ? unloadableBackoffMs : hasOtherDonors ? retryMs : propagationMs,
      times,
      'unloadable',
      reason,
    );
    if (times > itemAttemptsMax || (last && times < itemAttemptsMax)) return;
    this.#reports.set(job, { times, at: now });
    await this.committer.announce(job, { kind: 'unloadable', message: message.slice(0, 2_000) });
  }

  async #someDecided(job: JobId): Promise<boolean> {
    const reply = await this.bus.ask(ledgerContract.listDecided, {
      job,
      from: 0,
      max: 1,
      view: 'root',
    });
    return reply.ok && reply.value.body.spans.length > 0;
  }
}
