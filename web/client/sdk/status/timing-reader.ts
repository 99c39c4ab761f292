// Implements job.timing(). A large job is judged by its latest parts, in a sample of its groups.
import { adviceOf } from '../../../data/timing/advice.ts';
import {
  bundlesMax,
  isAtRest,
  JobRecords,
  type DeliveryTimes,
} from '../../../data/timing/job-records.ts';
import { timeAccountOf } from '../../../data/timing/time-account.ts';
import type { JobTiming } from '../../../data/timing/time-uses.ts';
import { groupBy } from '../../../lib/collections/group-by.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import type { LeaseChange } from '../../../protocol/contracts/ledger-shards.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Bus } from '../../../platform/service.ts';
import { LullError, messageOf } from '../errors.ts';
import { hasLocalWork } from '../../../protocol/jobs/item-counts.ts';

/** Progress bars poll a job's status, and the account of a running job changes slowly. */
const refreshMs = 5_000;

export class TimingReader {
  #source: { readonly peer: string; readonly records: JobRecords } | undefined;
  #latest: { key: string; at: number; timing: Promise<JobTiming> } | undefined;

  constructor(private readonly host: { bus(): Bus; now(): number }) {}

  async read(published: JobSummary): Promise<JobTiming> {
    // Summaries are throttled, but a caller that has all results must get the final account.
    const fresh = await this.host.bus().ask(ledgerContract.listJobs, { job: published.id });
    const summary = (fresh.ok ? fresh.value.body.jobs[0] : undefined) ?? published;
    const key = isAtRest(summary) ? `${summary.state} ${summary.events}` : 'running';
    const at = this.host.now();
    if (this.#latest?.key === key && at < this.#latest.at + refreshMs) return this.#latest.timing;
    const latest = (this.#latest = { key, at: Infinity, timing: this.#compute(summary) });
    latest.timing.then(
      ({ complete }) => (latest.at = complete ? Infinity : this.host.now()),
      () => (latest.at = -Infinity),
    );
    return latest.timing;
  }

  async #compute(summary: JobSummary): Promise<JobTiming> {
    const bus = this.host.bus();
    if (this.#source?.peer !== bus.self.peer)
      this.#source = { peer: bus.self.peer, records: new JobRecords(bus, summary.id) };
    const { records } = this.#source;
    await records.catchUp().catch((error: unknown) => {
      throw new LullError('not-found', `The job's records could not be read: ${messageOf(error)}`);
    });
    const { parts, missing } = await records.deliveredParts(
      sampleOf(records.leaseChanges),
      bundlesMax,
    );
    const account = timeAccountOf(
      records.historyOf(summary, [...records.directParts(summary), ...parts]),
    );
    const hasRecords = missing === 0;
    // A handle may live long after its job.
    if (hasRecords && hasEnded(summary)) this.#source = undefined;
    const { open, transient } = summary.manifest;
    const job = { isAtRest: isAtRest(summary), isPool: open === true && transient === true };
    return {
      ms: account.totals,
      // Time on withdrawn items is not on record, and the submitter holds items back on purpose.
      advice: hasRecords && !hasLocalWork(summary) ? adviceOf(account, job) : '',
      complete: hasRecords && job.isAtRest,
    };
  }
}

/** The deliveries of as many whole groups as fit, or the latest of one. Group ids are random. */
function sampleOf(changes: readonly LeaseChange[]): DeliveryTimes[] {
  const leases = new Map(
    changes.flatMap((one) => (one.kind === 'leased' ? [[one.lease, one]] : [])),
  );
  const deliveries = changes.flatMap(({ kind, event, lease, at }) => {
    const leased = leases.get(lease);
    if (kind !== 'delivered' || leased === undefined) return [];
    return [{ event, group: leased.group, start: Math.min(leased.at, at), end: at }];
  });
  const groups = [...groupBy(deliveries, ({ group }) => group)].toSorted(([a], [b]) =>
    a < b ? -1 : 1,
  );
  const sample: DeliveryTimes[] = [];
  for (const [, own] of groups) {
    if (sample.length > 0 && sample.length + own.length > bundlesMax) break;
    sample.push(...own.slice(-bundlesMax));
  }
  return sample;
}
