// The SWIM state machine: decides from pings and gossip who is in the group (rule 15; Das, Gupta,
// Motivala 2002). Pure: events in, effects out.
//
//   (gossip) -> unverified --ack--> alive --silent for suspectAfterMs--> suspect --goneAfterMs--> gone
//   suspect --ack, indirect ack, or higher incarnation--> alive
//   gone (a tombstone) --alive at a higher incarnation--> unverified
//
// Unlike in the paper, gossip never removes a member. It only makes this tab check for itself, so a
// liar can cause pings but not exclusions.
import { peerBelongsTo, type PeerId } from '../../../lib/ids.ts';
import {
  goneAfterMs,
  groupPeersMax,
  idleSlowdown,
  probeEveryMs,
  probePeers,
  suspectAfterMs,
} from '../../../protocol/limits.ts';
import type { Member, Rumour } from '../../../protocol/contracts/membership.ts';
import {
  peerDigestOf,
  isSignificantOfferChange,
  recordRtt,
  membersOf,
  newMemberState,
  rumourOf,
  rumourOfGone,
  shuffled,
  selectPingTargets,
  type MemberState,
  type Tombstone,
} from './member-state.ts';
import { GossipQueue } from './gossip-queue.ts';
import { OwnOffer } from './own-offer.ts';
import { ProtocolPeriod } from './protocol-period.ts';
import type { PeerContact, SwimEffect, SwimEvent, GossipPayload } from './swim-events.ts';
import {
  fullSyncEveryRounds,
  fullSyncGapMs,
  fullSyncGapMsMax,
  indirectAckMs,
  incarnationMax,
  retryGoneEveryMs,
} from './swim-timing.ts';

/** The interval of 'tick'. A protocol period lasts two ticks or more. */
export const tickEveryMs = probeEveryMs / 2;
/** A tick this late means that this tab was frozen, so no member is blamed for the silence. */
const thawAfterMs = 1_250;
export const membersMax = groupPeersMax * 2 - 1;
export const tombstonesMax = 256;
const rumoursPerProbeMax = 12;
export const rumoursMax = 64;
const helpersMax = 3;

export class Swim {
  readonly period = new ProtocolPeriod();
  readonly #members = new Map<PeerId, MemberState>();
  readonly #tombstones = new Map<PeerId, Tombstone>();
  /** Linked peers of other groups. They are not pinged until they contact us as members. */
  readonly #foreign = new Set<PeerId>();
  readonly #updates = new GossipQueue();
  #incarnation: number;
  readonly #offer = new OwnOffer();
  /**
   * XOR of the digests of all members, this tab included, and of a second digest for each suspected
   * one.
   */
  #view: number;
  #fullSyncAt = -Infinity;
  #fullSyncGapMs = fullSyncGapMs;
  #tickedAt: number;
  #isIdle = false;
  #wokeAt = -Infinity;
  #ticksInPeriod = 0;
  #rounds = 0;
  #effects: SwimEffect[] = [];
  #now: number;

  /**
   * `incarnation` continues from an earlier run with the same peer id; `fraction` is uniform in [0,
   * 1).
   */
  constructor(
    private readonly self: PeerContact,
    private readonly fraction: () => number,
    now: number,
    incarnation = 1,
  ) {
    this.#incarnation = incarnation;
    this.#view = peerDigestOf(self.peer);
    this.#tickedAt = now;
    this.#now = now;
  }

  get incarnation(): number {
    return this.#incarnation;
  }

  handle(event: SwimEvent, now: number): SwimEffect[] {
    this.#now = now;
    this.#effects = [];
    // This comes first, or pings that timed out while this tab was frozen would count as misses.
    if (now - this.#tickDueAt() > thawAfterMs) this.#thaw();
    switch (event.type) {
      case 'tick':
        this.#tick();
        break;
      case 'pace':
        this.#isIdle = event.idle;
        if (!event.idle) this.#tickedAt = this.#wokeAt = now;
        break;
      case 'links':
        this.#onLinks(event.links);
        break;
      case 'ping':
        this.#onMessage(event.from, event.gossip, false);
        break;
      case 'ack': {
        this.period.onAck(event.rttMs);
        this.#onMessage(event.target, event.gossip, true);
        const member = this.#members.get(event.target);
        if (member !== undefined && recordRtt(member, event.rttMs)) this.#changed(false);
        break;
      }
      case 'ping-timeout':
        this.#onPingTimeout(event.target);
        break;
      case 'indirect-ack':
        this.#onIndirectAck(event.target);
        break;
      case 'left': {
        const member = this.#members.get(event.peer);
        if (member !== undefined) {
          this.#suspect(member);
          this.#ping(member.peer);
        }
        break;
      }
      case 'goodbye': {
        const member = this.#members.get(event.peer);
        if (!event.moved) this.#effects.push({ type: 'unlink', peer: event.peer });
        if (member !== undefined && event.moved) this.#confirmForeign(member);
        else if (member !== undefined) this.#confirmGone(member);
        break;
      }
      case 'foreign':
        this.#onForeign(event.peer);
        break;
      case 'moved':
        this.#move(event.stay);
        break;
      case 'offer':
        if (isSignificantOfferChange(this.#offer.offer, event.offer)) this.#wake();
        this.#offer.set(event.offer, now);
        this.#changed(false);
        break;
      default:
        event satisfies never;
    }
    return this.#effects;
  }

  /** The gossip to piggyback on a ping or ack to `to`; with `all`, the full member list. */
  gossipFor(to: PeerId, all: boolean): GossipPayload {
    this.#settleOffer();
    const receiver = this.#members.get(to);
    const entries = this.#isUpToDate(receiver) ? [] : [this.#ownRumour(receiver)];
    const named = new Set<PeerId>([this.self.peer]);
    const add = (peer: PeerId) => {
      const rumour = named.has(peer)
        ? undefined
        : this.#rumourOf(peer, this.#updates.isOffer(peer));
      if (rumour === undefined) return;
      named.add(peer);
      entries.push(rumour);
      this.#updates.onSent(peer);
    };
    // A suspected member must learn of the suspicion first, so that it can refute it.
    if (receiver?.status === 'suspect' || this.#tombstones.has(to)) add(to);
    if (this.#updates.size > 0) {
      // A member with the same view digest needs no status updates.
      const agrees = receiver?.view === this.#view;
      for (const peer of this.#updates.inOrder())
        if (
          peer !== to &&
          entries.length < rumoursPerProbeMax &&
          !(agrees && !this.#updates.isOffer(peer))
        )
          add(peer);
    }
    if (all) {
      for (const member of this.#members.values())
        if (member.verified && member.peer !== to && entries.length < rumoursMax) add(member.peer);
    }
    return { rumours: entries, seen: receiver?.offerIncarnation ?? 0, view: this.#view };
  }

  *alive(): Generator<PeerId> {
    for (const { peer, verified, status } of this.#members.values())
      if (verified && status === 'alive') yield peer;
  }

  /** Whether the peer is linked and known to be in another group. */
  isForeign(peer: PeerId): boolean {
    return this.#foreign.has(peer);
  }

  isMember(peer: PeerId): boolean {
    return this.#members.get(peer)?.verified === true;
  }

  members(): Member[] {
    return membersOf(this.self, this.#offer.offer, this.#members.values());
  }

  #tickDueAt(): number {
    return this.#tickedAt + tickEveryMs * (this.#isIdle ? idleSlowdown : 1);
  }

  #tick(): void {
    this.#tickedAt = this.#now;
    for (const member of this.#members.values()) this.#checkTimeouts(member);
    for (const [peer, tombstone] of this.#tombstones) {
      if (!tombstone.linked || this.#now - tombstone.triedAt < retryGoneEveryMs) continue;
      tombstone.triedAt = this.#now;
      this.#ping(peer);
    }
    if (++this.#ticksInPeriod * tickEveryMs >= this.period.ms) this.#protocolPeriod();
    this.#settleOffer();
    for (const { peer } of this.#offer.membersToNotify(this.#members.values(), this.#now))
      this.#ping(peer);
  }

  /**
   * This tab was frozen: others may have declared it gone, and their silence was not their fault.
   */
  #thaw(): void {
    this.#tickedAt = this.#now;
    this.#incarnation++;
    for (const member of this.#members.values()) {
      member.heardAt = this.#now;
      member.suspectAt = this.#now;
      member.misses = 0;
      member.pinging = false;
      this.#ping(member.peer, true);
    }
  }

  #protocolPeriod(): void {
    this.#ticksInPeriod = 0;
    const isFullSync = this.#rounds++ % fullSyncEveryRounds === fullSyncEveryRounds - 1;
    const { urgent, routine } = selectPingTargets(
      this.#members.values(),
      this.#now,
      this.#rounds,
      this.fraction,
    );
    for (const { peer } of urgent) this.#ping(peer);
    for (const [at, { peer }] of routine.slice(0, this.#isIdle ? 1 : probePeers).entries())
      this.#ping(peer, isFullSync && at === 0);
  }

  #checkTimeouts(member: MemberState): void {
    if (!member.verified) {
      if (this.#now - member.addedAt >= goneAfterMs) this.#members.delete(member.peer);
    } else if (member.status === 'suspect') {
      if (this.#now - member.suspectAt >= goneAfterMs - suspectAfterMs) this.#confirmGone(member);
    } else if (
      member.misses >= 2 &&
      // An idle tab hardly asks, so of the silence before it woke only one period counts.
      this.#now - Math.max(member.heardAt, this.#wokeAt - probeEveryMs) >= suspectAfterMs &&
      this.#now - member.pingReqAt >= indirectAckMs
    ) {
      this.#suspect(member);
    }
  }

  #onLinks(links: readonly PeerContact[]): void {
    const open = new Map(links.map((link) => [link.peer, link]));
    for (const tombstone of this.#tombstones)
      tombstone[1].linked = open.has(tombstone[0]) && !this.#foreign.has(tombstone[0]);
    for (const peer of this.#foreign) if (!open.has(peer)) this.#foreign.delete(peer);
    for (const member of this.#members.values()) {
      if (!member.linked || open.has(member.peer)) continue;
      Object.assign(member, { linked: false, rttMs: null });
      this.#changed(false);
      this.#ping(member.peer);
    }
    for (const link of links) {
      if (link.peer === this.self.peer || this.#foreign.has(link.peer)) continue;
      const tombstone = this.#tombstones.get(link.peer);
      const member =
        this.#members.get(link.peer) ??
        (tombstone === undefined ? this.#addMember(link) : undefined);
      if (member === undefined) {
        if (tombstone !== undefined && this.#now - tombstone.triedAt >= tickEveryMs) {
          tombstone.triedAt = this.#now;
          this.#ping(link.peer, true);
        }
        continue;
      }
      if (member.linked) continue;
      member.linked = true;
      member.store = link.store ?? member.store;
      // The peer itself must confirm that it belongs to this group.
      if (member.verified) this.#onDirectContact(link.peer);
      this.#changed(member.verified);
      // The first link triggers a full sync. Later ones only if the views differ, and only one side
      // pings.
      const first = this.#members.size === 1;
      if (first || this.self.peer < link.peer) this.#ping(link.peer, first, true);
    }
  }

  /** Adds an unverified peer; undefined if the table is full. */
  #addMember({ peer, identity, store }: PeerContact): MemberState | undefined {
    if (this.#members.size >= membersMax) return undefined;
    const member = newMemberState({ peer, identity, store }, this.#now);
    // A peer that moves here from another group may have had a link all along.
    member.linked = this.#foreign.delete(peer);
    this.#members.set(peer, member);
    // A store has one leader tab. If a new peer claims the same store, the old one has most likely
    // been reloaded, so it is pinged.
    for (const other of this.#members.values()) {
      if (
        other === member ||
        store === null ||
        other.store !== store ||
        other.identity !== identity ||
        other.linked
      )
        continue;
      this.#ping(other.peer);
    }
    return member;
  }

  /** Handles a ping or an ack that `from` sent directly. */
  #onMessage(from: PeerId, { rumours, seen, view }: GossipPayload, isAck: boolean): void {
    // The sender was told a higher incarnation of ours than exists. Our offer must supersede that.
    if (seen > this.#incarnation && seen < incarnationMax) {
      this.#incarnation = seen;
      this.#offer.markChanged();
    }
    for (const rumour of rumours) this.#applyRumour(rumour, isAck);
    this.#onDirectContact(from);
    const sender = this.#members.get(from);
    if (sender !== undefined) {
      sender.ackedOffer = seen;
      sender.view = view;
    }
    if (view === this.#view) {
      this.#fullSyncGapMs = fullSyncGapMs;
      return;
    }
    if (this.#now - this.#fullSyncAt < this.#fullSyncGapMs) return;
    this.#fullSyncAt = this.#now;
    this.#fullSyncGapMs = Math.min(2 * this.#fullSyncGapMs, fullSyncGapMsMax);
    this.#ping(from, true, true);
  }

  #applyRumour(rumour: Rumour, isAck: boolean): void {
    if (rumour.incarnation > incarnationMax || !peerBelongsTo(rumour.peer, rumour.identity)) return;
    if (rumour.peer === this.self.peer) {
      const mustRefute =
        rumour.status !== 'alive'
          ? rumour.incarnation >= this.#incarnation
          : rumour.incarnation > this.#incarnation;
      if (mustRefute) this.#incarnation = rumour.incarnation + 1;
      return;
    }
    const tombstone = this.#tombstones.get(rumour.peer);
    if (tombstone !== undefined) {
      if (rumour.status !== 'alive' || rumour.incarnation <= tombstone.incarnation) return;
      this.#tombstones.delete(rumour.peer);
      const member = this.#addMember(rumour);
      if (member === undefined) return;
      // Its link, if any, has stayed open.
      member.linked = tombstone.linked;
      this.#update(member, rumour);
      this.#ping(rumour.peer);
      return;
    }
    const member = this.#members.get(rumour.peer);
    if (member === undefined) {
      if (rumour.status === 'gone') return;
      const met = this.#addMember(rumour);
      if (met === undefined) return;
      this.#update(met, rumour);
      // A new member learns of the others from an ack and then pings each, so they need not ping it
      // too.
      if (isAck) this.#ping(rumour.peer);
      return;
    }
    if (rumour.incarnation < member.incarnation) return;
    if (rumour.status === 'alive') {
      const newer = rumour.incarnation > member.incarnation;
      const offers = rumour.offer !== null && rumour.incarnation > member.offerIncarnation;
      if (!newer && !offers) return;
      const isSignificant = isSignificantOfferChange(member.offer, rumour.offer);
      this.#update(member, rumour);
      if (newer && member.status === 'suspect') this.#clearSuspicion(member);
      else if (isSignificant) this.#updates.add(member.peer, false, this.#members.size);
      if (offers) this.#changed(false);
      return;
    }
    if (rumour.incarnation > member.incarnation) this.#update(member, rumour);
    // A member that has just contacted us is not suspected on gossip alone.
    if (
      !member.verified ||
      member.status === 'suspect' ||
      this.#now - member.heardAt < 2 * probeEveryMs
    )
      return;
    this.#suspect(member);
    this.#ping(member.peer);
  }

  #update(member: MemberState, rumour: Rumour): void {
    member.incarnation = rumour.incarnation;
    if (rumour.offer !== null) {
      member.offer = rumour.offer;
      member.offerIncarnation = rumour.incarnation;
    }
    // Rumours do not overrule what the handshake has proven.
    if (!member.linked) member.store = rumour.store;
  }

  /**
   * While a group moves, some members learn of it before others. So a verified member must reply
   * twice that it is elsewhere.
   */
  #onForeign(peer: PeerId): void {
    const member = this.#members.get(peer);
    if (member?.verified === true && ++member.foreignReplies < 2) return this.#onPingTimeout(peer);
    const tombstone = this.#tombstones.get(peer);
    if ((member ?? tombstone)?.linked === true) this.#foreign.add(peer);
    if (tombstone !== undefined) tombstone.linked = false;
    if (member?.verified === true) this.#confirmForeign(member);
    else this.#members.delete(peer);
  }

  #confirmForeign(member: MemberState): void {
    if (member.linked) this.#foreign.add(member.peer);
    this.#confirmGone(Object.assign(member, { linked: false }));
  }

  /**
   * The old group's gossip about this tab and about those left behind does not count in the new
   * group.
   */
  #move(stay: ReadonlySet<PeerId>): void {
    this.#incarnation++;
    this.#tombstones.clear();
    this.#foreign.clear();
    this.#view = peerDigestOf(this.self.peer);
    for (const member of this.#members.values()) {
      this.#updates.drop(member.peer);
      if (!stay.has(member.peer)) this.#members.delete(member.peer);
      else if (member.verified) this.#toggleDigest(member.peer);
      if (stay.has(member.peer) && member.status === 'suspect')
        this.#toggleDigest(`${member.peer}?`);
    }
    this.#changed(true);
  }

  /** The peer has contacted us directly. */
  #onDirectContact(peer: PeerId): void {
    const member = this.#members.get(peer);
    if (member === undefined) return;
    member.heardAt = this.#now;
    member.misses = 0;
    member.foreignReplies = 0;
    member.pinging = false;
    if (!member.verified) {
      member.verified = true;
      this.#toggleDigest(peer);
      this.#updates.add(peer, true, this.#members.size);
      this.#changed(true);
    }
    if (member.status === 'suspect') this.#clearSuspicion(member);
  }

  #onPingTimeout(target: PeerId): void {
    const member = this.#members.get(target);
    if (member === undefined || !member.pinging) return;
    member.pinging = false;
    member.misses++;
    this.#wake();
    // Ping-reqs become rarer as the silence lasts. A suspected member gets only one helper, because
    // it can refute the suspicion itself.
    const suspected = member.status === 'suspect';
    if (!member.verified || ((suspected || member.misses > 3) && member.misses % 4 !== 0)) return;
    const candidates = [...this.#members.values()].filter(
      (other) =>
        other !== member && other.verified && other.status === 'alive' && other.misses === 0,
    );
    const helpers = shuffled(
      candidates.map(({ peer }) => peer),
      this.fraction,
    ).slice(0, suspected ? 1 : helpersMax);
    if (helpers.length === 0) {
      this.#checkTimeouts(member);
      return;
    }
    member.pingReqAt = this.#now;
    this.#effects.push({ type: 'ping-req', target, helpers });
  }

  #onIndirectAck(target: PeerId): void {
    const member = this.#members.get(target);
    if (member !== undefined) member.pinging = false;
    if (member?.verified !== true) return;
    member.heardAt = this.#now;
    member.misses = 0;
    if (member.status === 'suspect') this.#clearSuspicion(member);
  }

  #suspect(member: MemberState): void {
    if (member.status === 'suspect' || !member.verified) return;
    member.status = 'suspect';
    member.suspectAt = this.#now;
    this.#toggleDigest(`${member.peer}?`);
    this.#updates.add(member.peer, true, this.#members.size);
    this.#changed(true);
  }

  #clearSuspicion(member: MemberState): void {
    member.status = 'alive';
    this.#toggleDigest(`${member.peer}?`);
    this.#updates.add(member.peer, true, this.#members.size);
    this.#changed(true);
  }

  #confirmGone(member: MemberState): void {
    this.#members.delete(member.peer);
    if (member.verified) this.#toggleDigest(member.peer);
    if (member.status === 'suspect') this.#toggleDigest(`${member.peer}?`);
    const { peer, identity, store, incarnation, linked } = member;
    this.#tombstones.set(peer, { identity, store, incarnation, linked, triedAt: this.#now });
    for (const oldest of this.#tombstones.keys()) {
      if (this.#tombstones.size <= tombstonesMax) break;
      this.#tombstones.delete(oldest);
      this.#updates.drop(oldest);
    }
    this.#updates.add(peer, true, this.#members.size);
    this.#changed(true);
  }

  /** Adds an entry to the view digest, or removes it. */
  #toggleDigest(what: string): void {
    this.#view = (this.#view ^ peerDigestOf(what)) >>> 0;
  }

  /**
   * Whether the receiver has our offer and the same view, so that an update about ourselves would
   * be redundant.
   */
  #isUpToDate(receiver: MemberState | undefined): boolean {
    return (
      receiver?.verified === true && receiver.view === this.#view && this.#offer.isAckedBy(receiver)
    );
  }

  #ownRumour(receiver: MemberState | undefined): Rumour {
    const { peer, identity, store } = this.self;
    const offer =
      receiver !== undefined && this.#offer.isAckedBy(receiver) ? null : this.#offer.offer;
    return { peer, identity, store, incarnation: this.#incarnation, status: 'alive', offer };
  }

  #rumourOf(peer: PeerId, withOffer: boolean): Rumour | undefined {
    const member = this.#members.get(peer);
    const tombstone = this.#tombstones.get(peer);
    return member !== undefined
      ? rumourOf(member, withOffer)
      : tombstone && rumourOfGone(peer, tombstone);
  }

  #settleOffer(): void {
    this.#offer.assignIncarnation(() => ++this.#incarnation);
  }

  /** `force` pings even if a ping is in flight, because a link has just opened or closed. */
  #ping(target: PeerId, all = false, force = false): void {
    const member = this.#members.get(target);
    if (member !== undefined) {
      if (member.pinging && !force) return;
      member.pinging = true;
    }
    this.#effects.push({ type: 'ping', target, gossip: this.gossipFor(target, all), all });
  }

  #changed(urgent: boolean): void {
    this.#effects.push({ type: 'changed', urgent });
  }

  #wake(): void {
    this.#effects.push({ type: 'wake' });
  }
}
