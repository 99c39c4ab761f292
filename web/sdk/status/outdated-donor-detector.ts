// Detects donors whose tabs are too old for a job's manifest. They ignore such jobs silently, so
// this tab supplies the job's reason.
import type { PeerId } from '../../kernel/lib/ids.ts';
import { outdatedDonorsReason } from '../../kernel/lib/jobs/outdated-donors-reason.ts';
import { isOutdatedTab, predatesVersion4 } from '../../kernel/detect-outdated-tab.ts';
import type { JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import type { Member } from '../../kernel/protocol/contracts/membership.ts';
import { tabVersionFor } from '../../kernel/protocol/jobs/tab-version.ts';
import type { Bus } from '../../kernel/service.ts';

const needsCurrentDonor = ({ manifest, state, away, sharding }: JobSummary) =>
  manifest.v >= 3 && !away && !sharding?.active && (state === 'queued' || state === 'running');

const needsVersion4 = ({ manifest }: JobSummary) => tabVersionFor(manifest) === 4;

/** Whether some donors are too old, and none of the others may compute now. */
function isBlockedBy(donors: readonly Member[], isTooOld: (peer: PeerId) => boolean): boolean {
  const current = donors.filter(({ peer }) => !isTooOld(peer));
  return (
    current.length < donors.length &&
    current.every(({ offer }) => offer?.sandbox.workersAllowed === 0)
  );
}

export class OutdatedDonors {
  /** A reloaded tab has a new peer id, so one conclusive probe per peer is enough. */
  #isOutdated = new Map<PeerId, boolean | undefined>();
  #isProbing = false;
  #blocksJobs = false;
  #blocksVersion4 = false;
  #knowVersion4 = new Set<PeerId>();

  constructor(
    private readonly bus: () => Bus,
    private readonly onChange: () => void,
  ) {}

  /** Adds the reason to a job that no available donor can run. */
  explain(job: JobSummary): JobSummary {
    const isBlocked =
      (needsVersion4(job) ? this.#blocksVersion4 : this.#blocksJobs) &&
      needsCurrentDonor(job) &&
      job.committed + job.failed < job.items;
    return isBlocked ? { ...job, reason: outdatedDonorsReason } : job;
  }

  /** Whether any responding member is outdated. */
  async anyAmong(members: readonly Member[]): Promise<boolean> {
    await this.#probe(members);
    return [...this.#isOutdated.values()].includes(true);
  }

  async #probe(members: readonly Member[]): Promise<void> {
    const probe = async ({ peer }: Member) =>
      [peer, this.#isOutdated.get(peer) ?? (await isOutdatedTab(this.bus(), peer))] as const;
    this.#isOutdated = new Map(
      await Promise.all(members.filter(({ status }) => status === 'alive').map(probe)),
    );
  }

  async refresh(jobs: readonly JobSummary[], members: readonly Member[]): Promise<void> {
    if (this.#isProbing || !jobs.some(needsCurrentDonor)) return;
    this.#isProbing = true;
    const donors = members.filter(
      ({ status, offer }) => status === 'alive' && offer !== null && offer.state !== 'off',
    );
    const newest = jobs.find((job) => needsCurrentDonor(job) && needsVersion4(job));
    await Promise.all([this.#probe(members), newest && this.#probeVersion4(donors)]).finally(
      () => (this.#isProbing = false),
    );
    const blocksJobs = isBlockedBy(donors, (peer) => this.#isOutdated.get(peer) === true);
    const blocksVersion4 =
      newest !== undefined && isBlockedBy(donors, (peer) => !this.#knowVersion4.has(peer));
    if (blocksJobs === this.#blocksJobs && blocksVersion4 === this.#blocksVersion4) return;
    [this.#blocksJobs, this.#blocksVersion4] = [blocksJobs, blocksVersion4];
    this.onChange();
  }

  async #probeVersion4(donors: readonly Member[]): Promise<void> {
    const probe = async ({ peer }: Member) =>
      this.#knowVersion4.has(peer) || !(await predatesVersion4(this.bus(), peer)) ? [peer] : [];
    this.#knowVersion4 = new Set((await Promise.all(donors.map(probe))).flat());
  }
}
