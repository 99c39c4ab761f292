// Gossips one of the operator's signed lists between tabs, so that it spreads without the server.
// Tabs exchange version numbers and fetch a newer list.
//
//   on joining, and periodically   query {version} -> the list if newer; a peer that is behind queries back
//   after accepting a new list     update {version} -> bridges, and all members unless a member sent the list
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import type { PeerId } from '../../lib/ids.ts';
import { activeBridgeOf } from '../../lib/distributed/active-bridge.ts';
import { denyListRequestEveryMs } from '../../limits.ts';
import { abuseContract } from '../../protocol/contracts/abuse.ts';
import type { GroupsView } from '../../protocol/contracts/groups.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import type { SignedDenyList } from '../../protocol/operator/deny-list.ts';
import type { ListKind } from '../../protocol/operator/signed-lists.ts';
import { Timer } from '../../runtime/timer.ts';
import type { ServiceContext } from '../../service.ts';

/** How long to avoid a peer whose list was rejected. */
const avoidMs = 600_000;
const requestsMax = 4;
/** Delay between first seeing other members and querying one of them. */
const firstQueryMs = 300;

export class ListGossip {
  #members: readonly Member[] = [];
  #bridges: readonly PeerId[] = [];
  readonly #avoided = new Map<PeerId, number>();
  readonly #inFlight = new Set<PeerId>();
  readonly #timer: Timer;
  #hasMetPeers = false;

  constructor(
    private readonly context: ServiceContext<typeof abuseContract>,
    private readonly resource: ListKind['resource'],
    private readonly version: () => number,
    /**
     * Resolves to true if the list was adopted, false if it was rejected or is the current version.
     */
    private readonly accept: (list: SignedDenyList, by: PeerId) => Promise<boolean>,
  ) {
    this.#timer = new Timer(context.scope, () => this.#queryRandomPeer());
  }

  start(): void {
    this.#schedule(denyListRequestEveryMs);
  }

  setMembers(members: readonly Member[]): void {
    this.#members = members.filter(({ peer }) => peer !== this.context.self.peer);
    if (this.#hasMetPeers || this.#members.length === 0) return;
    this.#hasMetPeers = true;
    this.#schedule(firstQueryMs);
  }

  setGroups({ neighbours }: GroupsView): void {
    this.#bridges = neighbours.flatMap(({ up, bridges }) => {
      const speaking = up ? activeBridgeOf(bridges) : undefined;
      return speaking?.here === this.context.self.peer ? [speaking.there] : [];
    });
  }

  onVersion(from: PeerId, version: number): void {
    if (version > this.version()) void this.#fetchFrom(from);
  }

  /**
   * Announces the new version to everyone except `from`, the list's source (undefined: the server).
   */
  announce(from: PeerId | undefined): void {
    const isFromMember = this.#members.some(({ peer }) => peer === from);
    const recipients = isFromMember
      ? this.#bridges
      : [...this.#members.map(({ peer }) => peer), ...this.#bridges];
    for (const peer of recipients)
      if (peer !== from)
        void this.context.ask(
          abuseContract,
          this.resource,
          'update',
          { version: this.version() },
          { peer },
        );
  }

  #schedule(ms: number): void {
    this.#timer.restart(ms * (0.75 + this.context.platform.random.fraction() / 2));
  }

  #queryRandomPeer(): void {
    this.#schedule(denyListRequestEveryMs);
    const candidates = [
      ...this.#members.filter(({ status }) => status === 'alive').map(({ peer }) => peer),
      ...this.#bridges,
    ];
    const peer =
      candidates[Math.floor(this.context.platform.random.fraction() * candidates.length)];
    if (peer !== undefined) void this.#fetchFrom(peer);
  }

  async #fetchFrom(peer: PeerId): Promise<void> {
    const now = this.context.platform.clock.now();
    if (
      this.#inFlight.has(peer) ||
      this.#inFlight.size >= requestsMax ||
      now < (this.#avoided.get(peer) ?? -Infinity)
    )
      return;
    this.#inFlight.add(peer);
    try {
      const reply = await this.context.ask(
        abuseContract,
        this.resource,
        'query',
        { version: this.version() },
        { peer },
      );
      const list = reply.ok ? reply.value.body.list : null;
      if (list === null) return;
      const before = this.version();
      if (await this.accept(list, peer)) return this.announce(peer);
      if (this.version() === before) this.#avoid(peer, now + avoidMs);
    } finally {
      this.#inFlight.delete(peer);
    }
  }

  #avoid(peer: PeerId, until: number): void {
    this.#avoided.set(peer, until);
    evictOldest(this.#avoided, 256);
  }
}
