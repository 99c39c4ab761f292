// Maps an app's Raft members to their current peers. A member is a log on a disk; each page load of
// its store is a new peer, possibly in another group.
//
// A member is named after the page load that created its log, so a store that loses its disk can
// return only as a new member.
import type { PeerId } from '../../../../lib/ids.ts';
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import { appsContract, type LogStatus } from '../../../../protocol/contracts/apps.ts';
import { Reconciler } from '../../../../platform/runtime/reconciler.ts';
import { isSameIdentity, type RegisteredApp } from '../registry/registered-app.ts';
import { comparePositions, type MemberId } from '../raft/raft-types.ts';
import type { AppsContext, AppRegistry } from '../registry/app-registry.ts';

const addressesMax = 64;
const searchPolicy = { retryMs: 500, retryMsMax: 8_000, repeatMs: 0 };

export class MemberAddresses {
  readonly #peers = new Map<MemberId, PeerId>();
  readonly #probing = new Set<PeerId>();
  /** Members whose peer responds but no longer has their log. */
  readonly lost = new Set<MemberId>();
  /** The most up-to-date log that another member has reported. */
  reported: LogStatus | undefined;
  readonly #searches: Reconciler<string>;

  constructor(
    private readonly context: AppsContext,
    private readonly registry: AppRegistry,
    private readonly self: MemberId,
  ) {
    this.#searches = new Reconciler(context.scope, searchPolicy);
    this.set(self, context.self.peer);
  }

  peerOf(member: MemberId): PeerId {
    return this.#peers.get(member) ?? member;
  }

  memberAt(peer: PeerId): MemberId {
    for (const [member, address] of this.#peers) if (address === peer) return member;
    return peer;
  }

  /** Returns false unless `peer` has the member's identity: no other identity may act for it. */
  set(member: MemberId, peer: PeerId): boolean {
    if (!isSameIdentity(member, peer) || (member === this.self && peer !== this.context.self.peer))
      return false;
    this.lost.delete(member);
    if (this.#peers.get(member) === peer) return true;
    for (const [other, address] of this.#peers) if (address === peer) this.#peers.delete(other);
    this.#peers.set(member, peer);
    evictOldest(this.#peers, addressesMax);
    this.#peers.set(this.self, this.context.self.peer);
    return true;
  }

  /**
   * Probes for these members: in this group immediately, in other groups with backoff. Probing also
   * opens the links that Raft messages need.
   */
  locate(app: RegisteredApp, missing: readonly MemberId[]): void {
    if (missing.length === 0) return this.#searches.retainOnly(() => false);
    const probe = (peers: readonly PeerId[]) => {
      for (const peer of peers)
        if (missing.some((member) => isSameIdentity(member, peer))) void this.#probe(app, peer);
    };
    probe(this.registry.groupMembers.map(({ peer }) => peer));
    // Every search counts as failed, until no member is missing.
    return void this.#searches.attempt(app.id, async () => {
      void this.registry.distantPeers(app.id).then(probe);
      return false;
    });
  }

  async #probe({ id, signed }: RegisteredApp, peer: PeerId): Promise<void> {
    if (peer === this.context.self.peer || this.#probing.has(peer)) return;
    this.#probing.add(peer);
    // The peer may also know that this member was replaced, or that the app was restarted or ended.
    const [reply] = await Promise.all([this.#query(id, peer), this.registry.pull(id, peer)]);
    this.#probing.delete(peer);
    if (!reply.ok) return;
    const { log } = reply.value.body;
    const expected = this.memberAt(peer);
    if (log?.history === signed.history.number) {
      this.set(log.member, peer);
      const ahead =
        this.reported === undefined ? 1 : comparePositions(log.last, this.reported.last);
      if (log.members.length > 0 && (ahead > 0 || (ahead === 0 && log.leads))) this.reported = log;
    }
    if (log?.member === expected) return;
    this.lost.add(expected);
    evictOldest(this.lost, addressesMax);
  }

  #query(app: string, peer: PeerId) {
    return this.context.ask(appsContract.getLogStatus, { app, member: this.self }, { peer });
  }
}
