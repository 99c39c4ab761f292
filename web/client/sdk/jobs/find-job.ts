// Finds a job by its id, in any group, and loads its manifest and events into this tab's ledger.
import type { JobId, PeerId } from '../../../lib/ids.ts';
import { unwrap, type FaultError } from '../../../lib/outcome.ts';
import type { Clock } from '../../../platform/ports.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { RetentionRecord } from '../../../protocol/objects/retention-record.ts';
import type { Bus } from '../../../platform/service.ts';
import { catchUpJob } from './catch-up.ts';
import { LullError, valueOf } from '../errors.ts';
import { goneReason, removalMessages } from '../release/removal.ts';
import { findRetentionRecord, findRetentionRecords } from '../release/retention-records.ts';

const findTimeoutMs = 60_000;
const retryMs = 300;
/** A link may be opened before its job has been announced. */
const announceMs = 1_000;

export interface FindJobDeps {
  bus(): Bus;
  readonly clock: Clock;
  /** The other members that are alive. */
  others(): PeerId[];
  /** Whether the page has just loaded, and may still meet members that know the job. */
  isNew(): boolean;
}

/** @throws LullError 'not-found' */
export async function findJob(host: FindJobDeps, job: JobId): Promise<JobSummary> {
  const lookUp = async () =>
    valueOf(await host.bus().ask(ledgerContract.listJobs, { job }), 'The ledger did not respond')
      .body.jobs[0];
  const findInRemoteGroups = () =>
    host.bus().ask(ledgerContract.findJob, { job }, { timeoutMs: findTimeoutMs });
  const until = host.clock.now() + announceMs;
  let source: PeerId | undefined;
  let summary = await lookUp();
  if (summary?.state === 'done' && !summary.away && !host.isNew()) return summary;
  let isFollowed = false;
  let isExpired = false;
  while (summary === undefined) {
    const remote = findInRemoteGroups()
      .then(unwrap)
      .then(() => void (isFollowed = true));
    source = await Promise.any([
      remote,
      ...host.others().map((peer) => fetchFrom(host.bus(), job, peer)),
    ]).catch(({ errors }: AggregateError) => {
      isExpired ||= errors.some((error: FaultError) => error.subcode === 'job-expired');
      return undefined;
    });
    summary = await lookUp();
    if (summary !== undefined) break;
    if (!host.isNew() && host.clock.now() >= until)
      throw new LullError(
        'not-found',
        isExpired
          ? removalMessages.expired
          : absenceReason(await findRetentionRecords(host.bus(), job), host.clock.wall()),
      );
    await new Promise<void>((resolve) => void host.clock.after(retryMs, resolve));
  }
  // The ledger applies what this finds.
  const finding = findRetentionRecord(host.bus(), summary);
  if (summary.away && !isFollowed) await findInRemoteGroups();
  // The first peer may have just left, so fall back to the others.
  for (const peer of new Set([...(source === undefined ? [] : [source]), ...host.others()]))
    if ((await catchUpJob(host.bus(), job, peer)) !== 'no answer') break;
  const release = await finding;
  if (release?.state === 'deleted') throw new LullError('not-found', removalMessages.deleted);
  return { ...(release && { release }), ...((await lookUp()) ?? summary) };
}

/**
 * Without the manifest, a retention record's owner cannot be checked. So it only selects the
 * message.
 */
function absenceReason(releases: readonly RetentionRecord[], wallMs: number): string {
  const reasons = releases.map((release) => goneReason(release, wallMs));
  return reasons.find((reason) => reason !== '') ?? 'Job not found: no online peer has it.';
}

/** Resolves with `peer` if it had the job's manifest. */
async function fetchFrom(bus: Bus, job: JobId, peer: PeerId): Promise<PeerId> {
  const signed = unwrap(await bus.ask(ledgerContract.fetchJob, { job }, { peer })).body;
  const inserted = unwrap(await bus.ask(ledgerContract.storeJob, signed)).body;
  if (inserted.job !== job)
    throw new LullError('not-found', 'A peer answered the lookup with a different job. Try again.');
  return peer;
}
