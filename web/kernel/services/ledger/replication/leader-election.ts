// Elects the member that acts for the group (rule 8). Two concurrent leaders only waste work.
import { peerBelongsTo, type PeerId } from '../../../../lib/ids.ts';
import { rankByRendezvous } from '../../../../lib/distributed/rendezvous-hashing.ts';
import { directActorsMax } from '../../../../protocol/limits.ts';
import type { Bus } from '../../../../platform/service.ts';
import type { JobLog } from '../storage/job-log.ts';
import type { LedgerMembers } from '../sync/member-broadcaster.ts';

export class LeaderElection {
  constructor(
    private readonly bus: Bus,
    private readonly members: LedgerMembers,
  ) {}

  leader(log: JobLog): PeerId {
    return this.#elect(log);
  }

  isLeader(log: JobLog): boolean {
    return this.leader(log) === this.bus.self.peer;
  }

  agent(): PeerId {
    return this.#elect();
  }

  /**
   * A ledger takes a limited number of authors, so a job prefers members that have written to it
   * before. Donors come before visitors. A member that is out of traffic is the last resort, except
   * for its own jobs.
   */
  #elect(log?: JobLog): PeerId {
    const others = this.members.others.filter(({ status }) => status === 'alive');
    const writers = [this.bus.self, ...others].filter(
      ({ identity, peer }) => log?.quotaError({ identity, actor: peer }) === undefined,
    );
    const able = writers.filter(
      ({ identity, peer }) =>
        !this.members.outOfTraffic.has(peer) || identity === log?.manifest.submitter,
    );
    const ranked = rankByRendezvous(
      `leader ${log?.id ?? ''}`,
      (able.length > 0 ? able : writers).map(({ peer }) => peer),
    );
    // When donor churn is using up the ledger's author slots, the submitter's tab is the more
    // stable choice.
    const isChurning = log !== undefined && log.clock.actorCount >= 2 * directActorsMax;
    return (
      ranked.find((peer) => log?.fold.leases.authors.has(peer)) ??
      ranked.find((peer) => log?.clock.hasAny(peer)) ??
      ranked.find((peer) => isChurning && peerBelongsTo(peer, log.manifest.submitter)) ??
      ranked.find((peer) => this.members.keepers.has(peer)) ??
      ranked[0] ??
      this.bus.self.peer
    );
  }
}
