// Dials the neighbouring groups for which this tab is an elected bridge, and exchanges heartbeats
// with them.
import { backoffMs } from '../../../lib/async/backoff.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { GroupId, PeerId } from '../../../lib/ids.ts';
import {
  bridgeHeartbeatMs,
  bridgesPerNeighbour,
  connectTimeoutMs,
} from '../../../protocol/limits.ts';
import { groupsContract, contactsMax, neighboursMax } from '../../../protocol/contracts/groups.ts';
import { networkContract } from '../../../protocol/contracts/network.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import { chooseRemotePeer } from './bridge-election.ts';
import type { NeighbourEntry } from './neighbour-table.ts';
import type { LocalGroup } from './local-group.ts';

export const groupsTickMs = 500;
/**
 * The side with the lower group id dials. The other side waits this long first, so that the two do
 * not dial each other.
 */
const otherSideAfterMs = 1_500;
/**
 * A bridge whose remote peer is not one of the neighbour's bridges looks for one after this time.
 */
const upgradeAfterMs = 10_000;

interface DialState {
  /** Since when this tab has had no link to one of the neighbour's bridges. */
  readonly since: number;
  inProgress: boolean;
}

export class BridgeConnector {
  /** The neighbours for which this tab is elected but not yet connected. */
  readonly #dials = new Map<GroupId, DialState>();
  readonly #failures = new Map<PeerId, { readonly times: number; readonly until: number }>();
  readonly #inFlight = new Set<PeerId>();
  readonly #requestedAt = new Map<PeerId, number>();

  constructor(
    private readonly context: ServiceContext<typeof groupsContract>,
    private readonly local: LocalGroup,
    private readonly onExchange: () => void,
  ) {}

  /**
   * If this tab is elected and reaches none of the neighbour's bridges, contacts a linked peer
   * there or dials one.
   */
  connect(entry: NeighbourEntry): void {
    const now = this.#now;
    const rank = now < this.local.settledAt ? undefined : this.local.neighbours.rank(entry, now);
    if (rank === undefined) return void this.#dials.delete(entry.group);
    const live = this.local.neighbours.livePeersIn(entry.group, now);
    const order = this.local.neighbours
      .dialOrder(entry)
      .filter((peer) => !this.local.isMember(peer));
    const due = order.slice(0, bridgesPerNeighbour);
    if (live.some((peer) => due.includes(peer))) return void this.#dials.delete(entry.group);
    let attempt = this.#dials.get(entry.group);
    if (attempt === undefined)
      this.#dials.set(entry.group, (attempt = { since: now, inProgress: false }));
    // While any peer there is reachable, connecting to an elected bridge is not urgent.
    const waitMs =
      live.length > 0 ? upgradeAfterMs : this.local.id < entry.group ? 0 : otherSideAfterMs;
    if (attempt.inProgress || now - attempt.since < waitMs) return;
    const taken = new Set(this.local.neighbours.bridges(entry, now).map(({ there }) => there));
    const backedOff = new Set(
      [...this.#failures].filter(([, { until }]) => until > now).map(([peer]) => peer),
    );
    const there = chooseRemotePeer(rank, {
      order: live.length > 0 ? due : order,
      taken,
      linked: new Set(this.local.links.keys()),
      backedOff,
    });
    if (there === undefined || this.#inFlight.has(there)) return;
    if (this.local.links.has(there)) void this.#exchange(entry, there);
    else void this.#dial(entry, attempt, there);
  }

  /**
   * Keeps the needed sessions alive. A peer that has just sent a request got this group's state in
   * the reply, and is skipped.
   */
  heartbeat(): void {
    const now = this.#now;
    for (const [peer, session] of this.local.neighbours.sessions) {
      const entry = this.local.neighbours.entries.get(session.group);
      const due =
        now - Math.max(session.heardAt, this.#requestedAt.get(peer) ?? -Infinity) >=
        bridgeHeartbeatMs - groupsTickMs / 2;
      if (entry === undefined || !due || this.#inFlight.has(peer) || !this.local.links.has(peer))
        continue;
      // A bridge that is no longer elected continues until others have taken over.
      const replaced =
        this.local.neighbours.rank(entry, now) === undefined &&
        this.local.neighbours.bridges(entry, now).length > bridgesPerNeighbour;
      const remoteBridges = this.local.neighbours.dialOrder(entry).slice(0, bridgesPerNeighbour);
      const spare =
        !remoteBridges.includes(peer) &&
        this.local.neighbours
          .livePeersIn(entry.group, now)
          .some((other) => remoteBridges.includes(other));
      if (!replaced && !spare && this.local.neighbours.isNeeded(entry, now))
        void this.#exchange(entry, peer);
    }
    for (const peer of this.#requestedAt.keys())
      if (!this.local.neighbours.sessions.has(peer)) this.#requestedAt.delete(peer);
  }

  onGroupChange(): void {
    this.#dials.clear();
  }

  get #now(): number {
    return this.context.platform.clock.now();
  }

  /** Exchanges group state with `peer`, a member of the neighbour. */
  async #exchange(entry: NeighbourEntry, peer: PeerId): Promise<void> {
    this.#inFlight.add(peer);
    this.#requestedAt.set(peer, this.#now);
    const from = this.local.id;
    const request = this.local.bridgeMessage(
      peer,
      entry,
      this.local.neighbours.sessions.get(peer)?.has ?? null,
    );
    const reply = await this.context.ask(groupsContract.contactBridge, request, {
      peer,
      timeoutMs: bridgeHeartbeatMs,
    });
    this.#inFlight.delete(peer);
    if (this.context.scope.isClosed || this.local.id !== from) return;
    const accepted =
      reply.ok &&
      this.local.neighbours.onBridgeMessage(
        peer,
        reply.value.body,
        this.#now,
        this.context.platform.clock.wall(),
      );
    if (!accepted || reply.value.body.group !== entry.group) this.#backOff(peer);
    else this.#failures.delete(peer);
    // The peer does not take part or has changed groups, so it cannot be a bridge end.
    if (!reply.ok && reply.fault.code === 'conflict') this.local.neighbours.sessions.delete(peer);
    if (accepted) this.onExchange();
  }

  #backOff(peer: PeerId): void {
    const times = (this.#failures.get(peer)?.times ?? 0) + 1;
    this.#failures.set(peer, { times, until: this.#now + backoffMs(times, 2_000, 60_000) });
    evictOldest(this.#failures, 4 * neighboursMax * contactsMax);
  }

  async #dial(entry: NeighbourEntry, attempt: DialState, peer: PeerId): Promise<void> {
    attempt.inProgress = true;
    const reply = await this.context.ask(
      networkContract.connect,
      { peer },
      { timeoutMs: 2 * connectTimeoutMs },
    );
    attempt.inProgress = false;
    if (this.context.scope.isClosed) return;
    if (!reply.ok) {
      this.#backOff(peer);
      // Try the next peer immediately.
      this.connect(entry);
    } else if (!this.#inFlight.has(peer)) await this.#exchange(entry, peer);
  }
}
