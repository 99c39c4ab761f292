// The group's members as this service sees them: who is online, how many transfers each has, and
// who has sent forged bytes.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { IdentityId, PeerId } from '../../../lib/ids.ts';
import { failure, type Outcome } from '../../../lib/outcome.ts';
import { forgersListedMax } from '../../../protocol/contracts/blocks.ts';
import {
  membershipContract,
  type GroupView,
  type Member,
} from '../../../protocol/contracts/membership.ts';
import { networkContract } from '../../../protocol/contracts/network.ts';
import type { Clock } from '../../../platform/ports.ts';
import type { Bus } from '../../../platform/service.ts';

/** How many forgers are remembered; the oldest are evicted. */
export const forgersMax = 256;

export interface Forger {
  readonly identity: IdentityId;
  readonly what: string;
  /** ms since 1970. */
  readonly at: number;
}

const transferBaseMs = 3_000;
const transferBytesPerSecondMin = 200_000;

/** How long a suspected member has to refute the suspicion before its transfers are abandoned. */
export const refutationGraceMs = 2_000;
const hedgeSlowdownFactor = 2;
/** The minimum assumed download bandwidth. If data arrives more slowly, the sender is to blame. */
const inboundBytesPerSecondMin = 100_000;

/** The stall timeout for a transfer of `size` bytes, see network/stall-timeout.ts. @returns ms */
export const transferMs = (size: number) =>
  transferBaseMs + (size / transferBytesPerSecondMin) * 1_000;

/** How many eighths of the member's store could not be evicted. */
export const fillLevelOf = ({ offer }: Member): number =>
  offer === null
    ? 0
    : Math.floor(
        (8 * (offer.storage.usedMiB - (offer.storage.evictableMiB ?? 0))) /
          Math.max(1, offer.storage.allowedMiB),
      );

/** Whether the two are equal in everything that matters for placement. */
const hasSamePlacementState = (a: Member, b: Member) =>
  a.peer === b.peer &&
  a.identity === b.identity &&
  a.store === b.store &&
  a.status === b.status &&
  (a.rttMs === null) === (b.rttMs === null) &&
  fillLevelOf(a) === fillLevelOf(b) &&
  a.offer?.storage.keeps === b.offer?.storage.keeps;

export class MemberView {
  #members: readonly Member[] = [];
  #own: Member | undefined;
  #firstSeenAt = new Map<PeerId, number>();
  readonly forgers = new Set<IdentityId>();
  #lastForgers: readonly Forger[] = [];
  readonly #load = new Map<PeerId, number>();
  readonly #waiting = new Map<PeerId, Set<() => void>>();
  readonly #suspected = new Set<PeerId>();
  /** How many bytes are being read from others. */
  #inboundBytes = 0;

  constructor(
    private readonly bus: Bus,
    private readonly clock: Clock,
    /** Called when a forger has been recorded. */
    private readonly onForger: () => void = () => {},
  ) {}

  /**
   * Calls `changed` when members, links, fill levels or storage consent change. The rest of an offer
   * changes constantly and is ignored.
   */
  watch(changed: () => void): void {
    let previous: readonly Member[] = [];
    this.bus.watch(membershipContract, 'view', (view: GroupView) => {
      const same =
        previous.length === view.members.length &&
        previous.every((member, i) => hasSamePlacementState(member, view.members[i]!));
      previous = view.members;
      this.#own = view.members.find(({ peer }) => peer === this.bus.self.peer);
      this.#members = view.members.filter(({ peer }) => peer !== this.bus.self.peer);
      const alive = new Set(
        this.#members.filter(({ status }) => status === 'alive').map(({ peer }) => peer),
      );
      for (const peer of this.#waiting.keys()) if (!alive.has(peer)) this.#onSuspected(peer);
      if (same) return;
      this.#firstSeenAt = new Map(
        view.members.map(({ peer }) => [peer, this.#firstSeenAt.get(peer) ?? this.clock.now()]),
      );
      changed();
    });
  }

  /** All other members, suspected ones included. */
  members(): readonly Member[] {
    return this.#members;
  }

  /** This tab as the others see it; undefined before the first view. */
  own(): Member | undefined {
    return this.#own;
  }

  alive(): readonly Member[] {
    return this.#members.filter(({ status }) => status === 'alive');
  }

  /** A lower bound, because the member may have joined before this tab. */
  onlineMs(peer: PeerId): number {
    const now = this.clock.now();
    return now - (this.#firstSeenAt.get(peer) ?? now);
  }

  loadOf(peer: PeerId): number {
    return this.#load.get(peer) ?? 0;
  }

  /** Records an identity that sent or signed false data. It is tried last from then on. */
  recordForger(identity: IdentityId, what: string, at: number): void {
    this.forgers.delete(identity);
    this.forgers.add(identity);
    evictOldest(this.forgers, forgersMax);
    this.#lastForgers = [...this.#lastForgers, { identity, what: what.slice(0, 200), at }].slice(
      -forgersListedMax,
    );
    this.onForger();
  }

  /** Oldest first. */
  lastForgers(): readonly Forger[] {
    return this.#lastForgers;
  }

  /** Runs `read`, and counts its `bytes` as in flight. */
  async trackInbound<T>(bytes: number, read: () => Promise<T>): Promise<T> {
    this.#inboundBytes += bytes;
    try {
      return await read();
    } finally {
      this.#inboundBytes -= bytes;
    }
  }

  /**
   * Whether to send a hedged request after `peers` have not delivered for `waitedMs`. Not while
   * this tab's own connection is the bottleneck: both responses would share it and arrive later. So
   * while data arrives from these peers, everything in flight gets twice the time it would take at
   * the recent peak rate.
   */
  async mayHedge(peers: readonly PeerId[], waitedMs: number, quietMsMin: number): Promise<boolean> {
    const reply = await this.bus.ask(networkContract.getLinkActivity, { peers: [...peers] });
    if (!reply.ok) return true;
    const { links, dataMsAgo, best } = reply.value.body;
    // Data from a peer without a direct link arrives over a relay's link.
    const quiet = links.every(
      (link) => ((link === null ? dataMsAgo : link.dataMsAgo) ?? Infinity) >= quietMsMin,
    );
    return (
      quiet ||
      waitedMs >=
        quietMsMin +
          hedgeSlowdownFactor *
            (this.#inboundBytes / Math.max(best, inboundBytesPerSecondMin)) *
            1_000
    );
  }

  /**
   * A member with running transfers is suspected. On a slow connection its ack may be queued behind
   * its data, so it gets a grace period; but a frozen tab must not block the transfers.
   */
  #onSuspected(peer: PeerId): void {
    if (this.#suspected.has(peer)) return;
    this.#suspected.add(peer);
    this.clock.after(refutationGraceMs, () => {
      this.#suspected.delete(peer);
      if (this.#members.find((member) => member.peer === peer)?.status === 'alive') return;
      for (const abandon of this.#waiting.get(peer) ?? []) abandon();
    });
  }

  /** Runs `request`, but fails once the member has been suspected for the grace period. */
  async whileAlive<T>(peer: PeerId, request: () => Promise<Outcome<T>>): Promise<Outcome<T>> {
    const waiting = this.#waiting.get(peer) ?? new Set();
    this.#waiting.set(peer, waiting);
    this.#load.set(peer, this.loadOf(peer) + 1);
    let abandon = () => {};
    const lost = new Promise<Outcome<T>>((resolve) => {
      abandon = () => resolve(failure('unreachable', 'The member has stopped responding.'));
    });
    waiting.add(abandon);
    const reply = await Promise.race([request(), lost]);
    waiting.delete(abandon);
    if (waiting.size === 0) this.#waiting.delete(peer);
    const load = this.loadOf(peer) - 1;
    if (load > 0) this.#load.set(peer, load);
    else this.#load.delete(peer);
    return reply;
  }
}
