// Detects donors whose tab predates manifest version 3. They ignore such jobs and cannot say why, so this tab says it for them.
import type { PeerId } from '../kernel/lib/ids.ts';
import { outdatedDonorsReason } from '../kernel/lib/outdated-reason.ts';
import { isOutdatedTab } from '../kernel/outdated-tab.ts';
import type { JobSummary } from '../kernel/protocol/contracts/ledger.ts';
import type { Member } from '../kernel/protocol/contracts/membership.ts';
import type { Bus } from '../kernel/service.ts';

const needsCurrentDonor = ({ manifest, state, away, sharding }: JobSummary) =>
  manifest.v === 3 && !away && !sharding?.active && (state === 'queued' || state === 'running');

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

  /** Whether a member that answers is outdated. */
  async anyAmong(members: readonly Member[]): Promise<boolean> {
    await this.#probe(members);
    return [...this.#isOutdated.values()].includes(true);
  }

  async #probe(members: readonly Member[]): Promise<void> {
    const probe = async ({ peer }: Member) => [peer, this.#isOutdated.get(peer) ?? (await isOutdatedTab(this.bus(), peer))] as const;
    this.#isOutdated = new Map(await Promise.all(members.filter(({ status }) => status === 'alive').map(probe)));
  }

  async refresh(jobs: readonly JobSummary[], members: readonly Member[]): Promise<void> {
    if (this.#isProbing || !jobs.some(needsCurrentDonor)) return;
    this.#isProbing = true;
    await this.#probe(members).finally(() => (this.#isProbing = false));
    const donors = members.filter(({ status, offer }) => status === 'alive' && offer !== null && offer.state !== 'off');
    const current = donors.filter(({ peer }) => this.#isOutdated.get(peer) !== true);
    const blocksJobs = current.length < donors.length && current.every(({ offer }) => offer?.sandbox.workersAllowed === 0);
    if (blocksJobs === this.#blocksJobs) return;
    this.#blocksJobs = blocksJobs;
    this.onChange();
  }
}
