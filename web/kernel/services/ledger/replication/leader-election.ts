// Elects the member that acts for the group (rule 8). Two concurrent leaders only waste work.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { peerBelongsTo, type PeerId } from '../../../lib/ids.ts';
import { rankByRendezvous } from '../../../lib/distributed/rendezvous-hashing.ts';
import { directActorsMax } from '../../../limits.ts';
import { isOutdatedTab, predatesVersion4 } from '../../../detect-outdated-tab.ts';
import { tabVersionFor, type TabVersion } from '../../../protocol/jobs/tab-version.ts';
import type { Bus } from '../../../service.ts';
import type { JobLog } from '../storage/job-log.ts';
import type { LedgerMembers } from '../sync/member-broadcaster.ts';

const probesMax = 256;
const predates = { 3: isOutdatedTab, 4: predatesVersion4 };

export class LeaderElection {
  /** A member counts as eligible until its probe shows that its tab is too old. */
  readonly #eligible = { 3: new Map<PeerId, boolean>(), 4: new Map<PeerId, boolean>() };

  constructor(
    private readonly bus: Bus,
    private readonly members: LedgerMembers,
  ) {}

  leader(log: JobLog): PeerId {
    return this.#elect(tabVersionFor(log.manifest), log);
  }

  isLeader(log: JobLog): boolean {
    return this.leader(log) === this.bus.self.peer;
  }

  /**
   * One member is the agent for all versions, unless an older tab wins the election for an older
   * version.
   */
  agent(version: TabVersion): PeerId {
    return this.#elect(version);
  }

  /**
   * A ledger takes a limited number of authors, so a job prefers members that have written to it
   * before. Donors come before visitors.
   */
  #elect(version: TabVersion, log?: JobLog): PeerId {
    const eligible = this.#eligible[version];
    const others = this.members.others.filter(
      ({ peer, status }) => status === 'alive' && eligible.get(peer) !== false,
    );
    const writers = [this.bus.self, ...others].filter(
      ({ identity, peer }) => log?.quotaError({ identity, actor: peer }) === undefined,
    );
    const ranked = rankByRendezvous(
      `leader ${log?.id ?? ''}`,
      writers.map(({ peer }) => peer),
    );
    // When donor churn is using up the ledger's author slots, the submitter's tab is the more
    // stable choice.
    const isChurning = log !== undefined && log.clock.actorCount >= 2 * directActorsMax;
    const leader =
      ranked.find((peer) => log?.fold.leases.authors.has(peer)) ??
      ranked.find((peer) => log?.clock.hasAny(peer)) ??
      ranked.find((peer) => isChurning && peerBelongsTo(peer, log.manifest.submitter)) ??
      ranked.find((peer) => this.members.keepers.has(peer)) ??
      ranked[0] ??
      this.bus.self.peer;
    if (leader !== this.bus.self.peer && !eligible.has(leader)) void this.#probe(version, leader);
    return leader;
  }

  async #probe(version: TabVersion, peer: PeerId): Promise<void> {
    const eligible = this.#eligible[version];
    eligible.set(peer, true);
    evictOldest(eligible, probesMax);
    const isOutdated = await predates[version](this.bus, peer);
    if (isOutdated === undefined) eligible.delete(peer);
    else eligible.set(peer, !isOutdated);
  }
}
