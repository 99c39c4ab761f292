// Picks the member that acts for the group (rule 8). Two leaders at once only waste work.
import { forgetOldest } from '../../lib/forget-oldest.ts';
import { peerBelongsTo, type PeerId } from '../../lib/ids.ts';
import { rankByRendezvous } from '../../lib/rendezvous.ts';
import { directActorsMax } from '../../limits.ts';
import { isOutdatedTab } from '../../outdated-tab.ts';
import type { Bus } from '../../service.ts';
import type { JobLog } from './job-log.ts';
import type { Members } from './members.ts';

const probesMax = 256;

export class Election {
  /** A member counts as eligible until its probe shows that its tab is too old. */
  readonly #eligible = new Map<PeerId, boolean>();

  constructor(
    private readonly bus: Bus,
    private readonly members: Members,
  ) {}

  /** A ledger takes a limited number of authors, so a job prefers members that have written to it before. Donors come before visitors. */
  leader(log?: JobLog): PeerId {
    const others = this.members.others.filter(({ peer, status }) => status === 'alive' && this.#eligible.get(peer) !== false);
    const writers = [this.bus.self, ...others].filter(({ identity, peer }) => log?.quotaOf({ identity, actor: peer }) === undefined);
    const ranked = rankByRendezvous(
      `leader ${log?.id ?? ''}`,
      writers.map(({ peer }) => peer),
    );
    // Where donors come and go so fast that they use up the ledger's authors, the submitter's tab is the steadier choice.
    const isChurning = log !== undefined && log.clock.actorCount >= 2 * directActorsMax;
    const leader =
      ranked.find((peer) => log?.fold.leases.authors.has(peer)) ??
      ranked.find((peer) => log?.clock.hasAny(peer)) ??
      ranked.find((peer) => isChurning && peerBelongsTo(peer, log.manifest.submitter)) ??
      ranked.find((peer) => this.members.keepers.has(peer)) ??
      ranked[0] ??
      this.bus.self.peer;
    if (leader !== this.bus.self.peer && !this.#eligible.has(leader)) void this.#probe(leader);
    return leader;
  }

  isLeader(log?: JobLog): boolean {
    return this.leader(log) === this.bus.self.peer;
  }

  async #probe(peer: PeerId): Promise<void> {
    this.#eligible.set(peer, true);
    forgetOldest(this.#eligible, probesMax);
    const isOutdated = await isOutdatedTab(this.bus, peer);
    if (isOutdated === undefined) this.#eligible.delete(peer);
    else this.#eligible.set(peer, !isOutdated);
  }
}
