// Counts the jobs and event bytes in this tab's ledger, so that no single identity can fill it, and
// chooses the jobs that make room.
import type { IdentityId, JobId } from '../../../../lib/ids.ts';
import {
  jobsMax,
  jobsPerIdentityMax,
  ledgerBytesMax,
  ledgerBytesPerIdentityMax,
} from '../../../../protocol/limits.ts';
import { ledgerFullMessage, tooManyJobsMessage } from '../../../../protocol/jobs/quota-messages.ts';
import {
  evictionOrder,
  overdueSinceOf,
  retentionOf,
  type Retention,
} from '../../../../protocol/objects/retention.ts';
import type { JobLog } from './job-log.ts';
import type { HeldJob } from './archived-job.ts';

const mebibyte = 1024 * 1024;
/**
 * One submitter's jobs can use up a donor's quota. So an author may always write this much for each
 * submitter, from a reserve beyond the limits.
 */
const guaranteedBytes = mebibyte;
const reserveBytes = 64 * mebibyte;
const nearlyFullShare = 0.75;

export interface Shortage {
  readonly message: string;
  /** The fraction of the exhausted quota that this job takes. */
  readonly shareOf: (job: Candidate) => number;
}

export class LedgerQuotas {
  readonly #jobsOf = new Map<string, number>();
  /** By author, and by author and submitter. */
  readonly #bytesOf = new Map<string, number>();
  #jobs = 0;
  #bytes = 0;

  count(job: HeldJob, sign: 1 | -1): void {
    const { submitter } = job.manifest;
    for (const [author, bytes] of job.bytesByIdentity())
      this.charge(submitter, author, sign * bytes);
    if (job.scope !== undefined) return;
    this.#jobs += sign;
    addTo(this.#jobsOf, submitter, sign);
  }

  charge(submitter: IdentityId, author: IdentityId, bytes: number): void {
    this.#bytes += bytes;
    addTo(this.#bytesOf, author, bytes);
    addTo(this.#bytesOf, author + submitter, bytes);
  }

  /** Whether a peer with about the same jobs could have had to evict this one. */
  isTightFor(job: HeldJob): boolean {
    const shares = [
      (this.#jobsOf.get(job.manifest.submitter) ?? 0) / jobsPerIdentityMax,
      this.#jobs / jobsMax,
      this.#bytes / ledgerBytesMax,
      ...Array.from(
        job.bytesByIdentity(),
        ([author]) => (this.#bytesOf.get(author) ?? 0) / ledgerBytesPerIdentityMax,
      ),
    ];
    return shares.some((share) => share >= nearlyFullShare);
  }

  /** Undefined if another job of the submitter fits. */
  forJob(submitter: IdentityId): Shortage | undefined {
    if ((this.#jobsOf.get(submitter) ?? 0) >= jobsPerIdentityMax)
      return {
        message: tooManyJobsMessage,
        shareOf: (job) => (job.manifest.submitter === submitter ? 1 / jobsPerIdentityMax : 0),
      };
    return this.#jobs < jobsMax
      ? undefined
      : { message: ledgerFullMessage, shareOf: () => 1 / jobsMax };
  }

  /** Undefined if `bytes` more of the author's events fit. */
  forEvents(submitter: IdentityId, author: IdentityId, bytes: number): Shortage | undefined {
    const total = this.#bytes + bytes;
    const isGuaranteed = (this.#bytesOf.get(author + submitter) ?? 0) + bytes <= guaranteedBytes;
    if (isGuaranteed && total <= ledgerBytesMax + reserveBytes) return undefined;
    if ((this.#bytesOf.get(author) ?? 0) + bytes > ledgerBytesPerIdentityMax)
      return {
        message: `This tab has reached its limit of ${ledgerBytesPerIdentityMax / mebibyte} MiB of events per identity.`,
        shareOf: (job) => bytesOf(job, author) / ledgerBytesPerIdentityMax,
      };
    if (total <= ledgerBytesMax) return undefined;
    return {
      message: `This tab has reached its limit of ${ledgerBytesMax / mebibyte} MiB of events.`,
      shareOf: (job) => bytesOf(job) / ledgerBytesMax,
    };
  }
}

function addTo(sums: Map<string, number>, key: string, amount: number): void {
  const sum = (sums.get(key) ?? 0) + amount;
  if (sum > 0) sums.set(key, sum);
  else sums.delete(key);
}

/** A job that is only being offered has no events yet, and an archived one no fold. */
export type Candidate = Pick<HeldJob, 'id' | 'manifest' | 'release'> &
  Partial<Pick<JobLog, 'fold'> & Pick<HeldJob, 'state' | 'bytesByIdentity'>>;

function bytesOf(job: Candidate, author?: IdentityId): number {
  let sum = 0;
  for (const [identity, bytes] of job.bytesByIdentity?.() ?? [])
    if (identity === (author ?? identity)) sum += bytes;
  return sum;
}

export const retentionOfJob = (
  { manifest, release, fold, state }: Candidate,
  time: number,
): Retention =>
  retentionOf(
    {
      expires: manifest.expires,
      softExpiry: manifest.softExpiry,
      release,
      itemCount: fold?.items,
      isCancelled: state === 'cancelled',
    },
    time,
  );

export const makesRoom = (job: Candidate, time: number): boolean =>
  retentionOfJob(job, time).verdict !== 'keep';

/** The job to evict next for the claimant, other than `spared`. Older jobs go first. */
export function nextVictim<Job extends Candidate>(
  jobs: readonly Job[],
  { shareOf }: Shortage,
  time: number,
  claimant?: IdentityId,
  spared?: JobId,
): Job | undefined {
  const occupants = jobs
    .toSorted((a, b) => a.manifest.createdAt - b.manifest.createdAt || (a.id < b.id ? -1 : 1))
    .map((job) => {
      const retention = retentionOfJob(job, time);
      return {
        job,
        owner: job.manifest.submitter,
        share: shareOf(job),
        isEvictable: job.id !== spared && retention.verdict !== 'keep',
        overdueSince: overdueSinceOf(retention),
      };
    })
    .filter(({ share }) => share > 0);
  return evictionOrder(occupants, claimant)[0]?.job;
}
