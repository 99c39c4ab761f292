// Detects donors whose tab predates manifest version 3. They ignore such jobs and cannot say why, so this tab says it for them.
import type { JobId, PeerId } from '../kernel/lib/ids.ts';
import { outdatedDonorsReason } from '../kernel/lib/outdated-reason.ts';
import { ledgerContract, type JobSummary } from '../kernel/protocol/contracts/ledger.ts';
import type { Member } from '../kernel/protocol/contracts/membership.ts';
import type { Bus } from '../kernel/service.ts';

/** Offers the member the job's manifest, which an older tab rejects as malformed. Undefined if the outcome is inconclusive. */
export async function isTooOldFor(bus: Bus, peer: PeerId, job: JobId): Promise<boolean | undefined> {
  const signed = await bus.ask(ledgerContract, 'jobs', 'get', { job });
  if (!signed.ok) return undefined;
  const reply = await bus.ask(ledgerContract, 'jobs', 'insert', signed.value.body, { peer, timeoutMs: 2_000 });
  if (reply.ok) return false;
  return reply.fault.code === 'malformed' ? true : undefined;
}

const needsCurrentDonor = ({ manifest, state }: JobSummary) => manifest.v === 3 && (state === 'queued' || state === 'running');

export class OutdatedDonors {
  /** A reloaded tab has a new peer id, so one conclusive probe per peer is enough. */
  #isOutdated = new Map<PeerId, boolean | undefined>();
  #isProbing = false;
  #blocksJobs = false;

  constructor(
    private readonly bus: () => Bus,
    private readonly onChange: () => void,
  ) {}

  /** Adds the reason to a job that no available donor can run. */
  explain(job: JobSummary): JobSummary {
    const isBlocked = this.#blocksJobs && needsCurrentDonor(job) && job.committed + job.failed < job.items;
    return isBlocked ? { ...job, reason: outdatedDonorsReason } : job;
  }

  async refresh(jobs: readonly JobSummary[], members: readonly Member[]): Promise<void> {
    if (this.#isProbing) return;
    const job = jobs.find(needsCurrentDonor);
    const donors = members.filter(({ status, offer }) => status === 'alive' && offer !== null && offer.state !== 'off');
    const probe = async ({ peer }: Member) =>
      [peer, this.#isOutdated.get(peer) ?? (job && (await isTooOldFor(this.bus(), peer, job.id)))] as const;
    this.#isProbing = true;
    this.#isOutdated = new Map(await Promise.all(donors.map(probe)).finally(() => (this.#isProbing = false)));
    const current = donors.filter(({ peer }) => this.#isOutdated.get(peer) !== true);
    const blocksJobs = current.length < donors.length && current.every(({ offer }) => offer?.sandbox.workersAllowed === 0);
    if (blocksJobs === this.#blocksJobs) return;
    this.#blocksJobs = blocksJobs;
    this.onChange();
  }
}
