// The SWIM state machine: decides from pings and gossip who is in the group (rule 15; Das, Gupta, Motivala 2002). Pure: events in, effects out.
//
//   (gossip) -> unverified --ack--> alive --silent for suspectAfterMs--> suspect --goneAfterMs--> gone
//   suspect --ack, indirect ack, or higher incarnation--> alive
//   gone (a tombstone) --alive at a higher incarnation--> unverified
//
// Unlike in the paper, gossip never removes a member. It only makes this tab check for itself, so a liar can cause pings but not exclusions.
import { peerBelongsTo, type PeerId } from '../../lib/ids.ts';
import { goneAfterMs, groupPeersMax, probeEveryMs, probePeers, suspectAfterMs } from '../../limits.ts';
import type { Member, Rumour } from '../../protocol/contracts/membership.ts';
import {
  digestOf,
  givesOtherwise,
  measure,
  membersOf,
  newlyMet,
  rumourOf,
  rumourOfGone,
  shuffled,
  whomToAsk,
  type Known,
  type Tombstone,
} from './known.ts';
import { News } from './news.ts';
import { OwnOffer } from './own-offer.ts';
import type { Contact, SwimEffect, SwimEvent, Words } from './swim-events.ts';
import { askAllEveryRounds, askAllGapMs, askAllGapMsMax, helpersAnswerMs, incarnationMax, retryGoneEveryMs } from './swim-pace.ts';

/** The interval of 'tick'. Every second tick starts a protocol period. */
export const tickEveryMs = probeEveryMs / 2;
/** A tick this late means that this tab was frozen, so no member is blamed for the silence. */
export const thawAfterMs = 1_500;
export const membersMax = groupPeersMax * 2 - 1;
export const tombstonesMax = 256;
export const rumoursPerProbeMax = 12;
export const rumoursMax = 64;
export const helpersMax = 3;

export class Swim {
  readonly #known = new Map<PeerId, Known>();
  readonly #gone = new Map<PeerId, Tombstone>();
  /** Linked peers of other groups. They are not pinged until they contact us as members. */
  readonly #foreign = new Set<PeerId>();
  readonly #news = new News();
  #incarnation: number;
  readonly #offer = new OwnOffer();
  /** XOR of the digests of all members, this tab included, and of a second digest for each suspected one. */
  #view: number;
  #askedAllAt = -Infinity;
  #askAllGapMs = askAllGapMs;
  #tickedAt: number;
  #ticks = 0;
  #rounds = 0;
  #effects: SwimEffect[] = [];
  #now: number;

  /** `incarnation` continues from an earlier run with the same peer id; `fraction` is uniform in [0, 1). */
  constructor(
    private readonly self: Contact,
    private readonly fraction: () => number,
    now: number,
    incarnation = 1,
  ) {
    this.#incarnation = incarnation;
    this.#view = digestOf(self.peer);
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
    if (now - this.#tickedAt > thawAfterMs) this.#thaw();
    switch (event.type) {
      case 'tick':
        this.#tick();
        break;
      case 'links':
        this.#links(event.links);
        break;
      case 'ping':
        this.#heard(event.from, event.gossip, false);
        break;
      case 'ack': {
        this.#heard(event.target, event.gossip, true);
        const member = this.#known.get(event.target);
        if (member !== undefined && measure(member, event.rttMs)) this.#changed(false);
        break;
      }
      case 'ping-timeout':
        this.#missed(event.target);
        break;
      case 'indirect-ack':
        this.#vouched(event.target);
        break;
      case 'left': {
        const member = this.#known.get(event.peer);
        if (member !== undefined) {
          this.#suspect(member);
          this.#probe(member.peer);
        }
        break;
      }
      case 'goodbye': {
        const member = this.#known.get(event.peer);
        if (!event.moved) this.#effects.push({ type: 'unlink', peer: event.peer });
        if (member !== undefined && event.moved) this.#buryForeign(member);
        else if (member !== undefined) this.#bury(member);
        break;
      }
      case 'foreign':
        this.#isForeign(event.peer);
        break;
      case 'moved':
        this.#move(event.stay);
        break;
      case 'offer':
        this.#offer.set(event.offer, now);
        this.#changed(false);
        break;
      default:
        event satisfies never;
    }
    return this.#effects;
  }

  /** The gossip to piggyback on a ping or ack to `to`; with `all`, the full member list. */
  tell(to: PeerId, all: boolean): Words {
    this.#settleOffer();
    const listener = this.#known.get(to);
    const told = this.#knowsUs(listener) ? [] : [this.#ownRumour(listener)];
    const named = new Set<PeerId>([this.self.peer]);
    const add = (peer: PeerId) => {
      const rumour = named.has(peer) ? undefined : this.#rumourOf(peer, this.#news.isOffer(peer));
      if (rumour === undefined) return;
      named.add(peer);
      told.push(rumour);
      this.#news.told(peer);
    };
    // A suspected member must learn of the suspicion first, so that it can refute it.
    if (listener?.status === 'suspect' || this.#gone.has(to)) add(to);
    if (this.#news.size > 0) {
      // A member with the same view digest needs no status updates.
      const agrees = listener?.view === this.#view;
      for (const peer of this.#news.inOrder())
        if (peer !== to && told.length < rumoursPerProbeMax && !(agrees && !this.#news.isOffer(peer))) add(peer);
    }
    if (all) {
      for (const member of this.#known.values()) if (member.verified && member.peer !== to && told.length < rumoursMax) add(member.peer);
    }
    return { rumours: told, seen: listener?.offerIncarnation ?? 0, view: this.#view };
  }

  *alive(): Generator<PeerId> {
    for (const { peer, verified, status } of this.#known.values()) if (verified && status === 'alive') yield peer;
  }

  /** Whether the peer is linked and known to be in another group. */
  isForeign(peer: PeerId): boolean {
    return this.#foreign.has(peer);
  }

  isMember(peer: PeerId): boolean {
    return this.#known.get(peer)?.verified === true;
  }

  members(): Member[] {
    return membersOf(this.self, this.#offer.offer, this.#known.values());
  }

  #tick(): void {
    this.#tickedAt = this.#now;
    this.#ticks++;
    for (const member of this.#known.values()) this.#judge(member);
    for (const [peer, stone] of this.#gone) {
      if (!stone.linked || this.#now - stone.triedAt < retryGoneEveryMs) continue;
      stone.triedAt = this.#now;
      this.#probe(peer);
    }
    if (this.#ticks % 2 === 0) this.#round();
    this.#settleOffer();
    for (const { peer } of this.#offer.toTellAtOnce(this.#known.values(), this.#now)) this.#probe(peer);
  }

  /** This tab was frozen: others may have declared it gone, and their silence was not their fault. */
  #thaw(): void {
    this.#tickedAt = this.#now;
    this.#incarnation++;
    for (const member of this.#known.values()) {
      member.heardAt = this.#now;
      member.suspectAt = this.#now;
      member.misses = 0;
      member.pinging = false;
      this.#probe(member.peer, true);
    }
  }

  #round(): void {
    const asksAll = this.#rounds++ % askAllEveryRounds === askAllEveryRounds - 1;
    const { urgent, routine } = whomToAsk(this.#known.values(), this.#now, this.#rounds, this.fraction);
    for (const { peer } of urgent) this.#probe(peer);
    for (const [at, { peer }] of routine.slice(0, probePeers).entries()) this.#probe(peer, asksAll && at === 0);
  }

  #judge(member: Known): void {
    if (!member.verified) {
      if (this.#now - member.addedAt >= goneAfterMs) this.#known.delete(member.peer);
    } else if (member.status === 'suspect') {
      if (this.#now - member.suspectAt >= goneAfterMs - suspectAfterMs) this.#bury(member);
    } else if (member.misses >= 2 && this.#now - member.heardAt >= suspectAfterMs && this.#now - member.pingReqAt >= helpersAnswerMs) {
      this.#suspect(member);
    }
  }

  #links(links: readonly Contact[]): void {
    const open = new Map(links.map((link) => [link.peer, link]));
    for (const stone of this.#gone) stone[1].linked = open.has(stone[0]) && !this.#foreign.has(stone[0]);
    for (const peer of this.#foreign) if (!open.has(peer)) this.#foreign.delete(peer);
    for (const member of this.#known.values()) {
      if (!member.linked || open.has(member.peer)) continue;
      Object.assign(member, { linked: false, rttMs: null });
      this.#changed(false);
      this.#probe(member.peer);
    }
    for (const link of links) {
      if (link.peer === this.self.peer || this.#foreign.has(link.peer)) continue;
      const stone = this.#gone.get(link.peer);
      const member = this.#known.get(link.peer) ?? (stone === undefined ? this.#meet(link) : undefined);
      if (member === undefined) {
        if (stone !== undefined && this.#now - stone.triedAt >= tickEveryMs) {
          stone.triedAt = this.#now;
          this.#probe(link.peer, true);
        }
        continue;
      }
      if (member.linked) continue;
      member.linked = true;
      member.store = link.store ?? member.store;
      // The peer itself must confirm that it belongs to this group.
      if (member.verified) this.#alive(link.peer);
      this.#changed(member.verified);
      // The first link triggers a full sync. Later ones only if the views differ, and only one side pings.
      const first = this.#known.size === 1;
      if (first || this.self.peer < link.peer) this.#probe(link.peer, first, true);
    }
  }

  /** Adds an unverified peer; undefined if the table is full. */
  #meet({ peer, identity, store }: Contact): Known | undefined {
    if (this.#known.size >= membersMax) return undefined;
    const member = newlyMet({ peer, identity, store }, this.#now);
    // A peer that moves here from another group may have had a link all along.
    member.linked = this.#foreign.delete(peer);
    this.#known.set(peer, member);
    // A store has one leader tab. If a new peer claims the same store, the old one has most likely been reloaded, so it is pinged.
    for (const other of this.#known.values()) {
      if (other === member || store === null || other.store !== store || other.identity !== identity || other.linked) continue;
      this.#probe(other.peer);
    }
    return member;
  }

  /** Handles a ping or an ack that `from` sent directly. */
  #heard(from: PeerId, { rumours, seen, view }: Words, asked: boolean): void {
    // The sender was told a higher incarnation of ours than exists. Our offer must supersede that.
    if (seen > this.#incarnation && seen < incarnationMax) {
      this.#incarnation = seen;
      this.#offer.again();
    }
    for (const rumour of rumours) this.#hear(rumour, asked);
    this.#alive(from);
    const speaker = this.#known.get(from);
    if (speaker !== undefined) {
      speaker.ackedOffer = seen;
      speaker.view = view;
    }
    if (view === this.#view) {
      this.#askAllGapMs = askAllGapMs;
      return;
    }
    if (this.#now - this.#askedAllAt < this.#askAllGapMs) return;
    this.#askedAllAt = this.#now;
    this.#askAllGapMs = Math.min(2 * this.#askAllGapMs, askAllGapMsMax);
    this.#probe(from, true, true);
  }

  #hear(rumour: Rumour, asked: boolean): void {
    if (rumour.incarnation > incarnationMax || !peerBelongsTo(rumour.peer, rumour.identity)) return;
    if (rumour.peer === this.self.peer) {
      const objects = rumour.status !== 'alive' ? rumour.incarnation >= this.#incarnation : rumour.incarnation > this.#incarnation;
      if (objects) this.#incarnation = rumour.incarnation + 1;
      return;
    }
    const stone = this.#gone.get(rumour.peer);
    if (stone !== undefined) {
      if (rumour.status !== 'alive' || rumour.incarnation <= stone.incarnation) return;
      this.#gone.delete(rumour.peer);
      const member = this.#meet(rumour);
      if (member === undefined) return;
      // Its link, if any, has stayed open.
      member.linked = stone.linked;
      this.#update(member, rumour);
      this.#probe(rumour.peer);
      return;
    }
    const member = this.#known.get(rumour.peer);
    if (member === undefined) {
      if (rumour.status === 'gone') return;
      const met = this.#meet(rumour);
      if (met === undefined) return;
      this.#update(met, rumour);
      // A new member learns of the others from an ack and then pings each, so they need not ping it too.
      if (asked) this.#probe(rumour.peer);
      return;
    }
    if (rumour.incarnation < member.incarnation) return;
    if (rumour.status === 'alive') {
      const newer = rumour.incarnation > member.incarnation;
      const offers = rumour.offer !== null && rumour.incarnation > member.offerIncarnation;
      if (!newer && !offers) return;
      const gives = givesOtherwise(member.offer, rumour.offer);
      this.#update(member, rumour);
      if (newer && member.status === 'suspect') this.#trust(member);
      else if (gives) this.#news.add(member.peer, false, this.#known.size);
      if (offers) this.#changed(false);
      return;
    }
    if (rumour.incarnation > member.incarnation) this.#update(member, rumour);
    // A member that has just contacted us is not suspected on gossip alone.
    if (!member.verified || member.status === 'suspect' || this.#now - member.heardAt < 2 * probeEveryMs) return;
    this.#suspect(member);
    this.#probe(member.peer);
  }

  #update(member: Known, rumour: Rumour): void {
    member.incarnation = rumour.incarnation;
    if (rumour.offer !== null) {
      member.offer = rumour.offer;
      member.offerIncarnation = rumour.incarnation;
    }
    // Rumours do not overrule what the handshake has proven.
    if (!member.linked) member.store = rumour.store;
  }

  /** While a group moves, some members learn of it before others. So a verified member must reply twice that it is elsewhere. */
  #isForeign(peer: PeerId): void {
    const member = this.#known.get(peer);
    if (member?.verified === true && ++member.foreignReplies < 2) return this.#missed(peer);
    const stone = this.#gone.get(peer);
    if ((member ?? stone)?.linked === true) this.#foreign.add(peer);
    if (stone !== undefined) stone.linked = false;
    if (member?.verified === true) this.#buryForeign(member);
    else this.#known.delete(peer);
  }

  #buryForeign(member: Known): void {
    if (member.linked) this.#foreign.add(member.peer);
    this.#bury(Object.assign(member, { linked: false }));
  }

  /** The old group's gossip about this tab and about those left behind does not count in the new group. */
  #move(stay: ReadonlySet<PeerId>): void {
    this.#incarnation++;
    this.#gone.clear();
    this.#foreign.clear();
    this.#view = digestOf(this.self.peer);
    for (const member of this.#known.values()) {
      this.#news.drop(member.peer);
      if (!stay.has(member.peer)) this.#known.delete(member.peer);
      else if (member.verified) this.#flip(member.peer);
      if (stay.has(member.peer) && member.status === 'suspect') this.#flip(`${member.peer}?`);
    }
    this.#changed(true);
  }

  /** The peer has contacted us directly. */
  #alive(peer: PeerId): void {
    const member = this.#known.get(peer);
    if (member === undefined) return;
    member.heardAt = this.#now;
    member.misses = 0;
    member.foreignReplies = 0;
    member.pinging = false;
    if (!member.verified) {
      member.verified = true;
      this.#flip(peer);
      this.#news.add(peer, true, this.#known.size);
      this.#changed(true);
    }
    if (member.status === 'suspect') this.#trust(member);
  }

  #missed(target: PeerId): void {
    const member = this.#known.get(target);
    if (member === undefined || !member.pinging) return;
    member.pinging = false;
    member.misses++;
    // Ping-reqs become rarer as the silence lasts. A suspected member gets only one helper, because it can refute the suspicion itself.
    const suspected = member.status === 'suspect';
    if (!member.verified || ((suspected || member.misses > 3) && member.misses % 4 !== 0)) return;
    const able = [...this.#known.values()].filter(
      (other) => other !== member && other.verified && other.status === 'alive' && other.misses === 0,
    );
    const helpers = shuffled(
      able.map(({ peer }) => peer),
      this.fraction,
    ).slice(0, suspected ? 1 : helpersMax);
    if (helpers.length === 0) {
      this.#judge(member);
      return;
    }
    member.pingReqAt = this.#now;
    this.#effects.push({ type: 'ping-req', target, helpers });
  }

  #vouched(target: PeerId): void {
    const member = this.#known.get(target);
    if (member !== undefined) member.pinging = false;
    if (member?.verified !== true) return;
    member.heardAt = this.#now;
    member.misses = 0;
    if (member.status === 'suspect') this.#trust(member);
  }

  #suspect(member: Known): void {
    if (member.status === 'suspect' || !member.verified) return;
    member.status = 'suspect';
    member.suspectAt = this.#now;
    this.#flip(`${member.peer}?`);
    this.#news.add(member.peer, true, this.#known.size);
    this.#changed(true);
  }

  #trust(member: Known): void {
    member.status = 'alive';
    this.#flip(`${member.peer}?`);
    this.#news.add(member.peer, true, this.#known.size);
    this.#changed(true);
  }

  #bury(member: Known): void {
    this.#known.delete(member.peer);
    if (member.verified) this.#flip(member.peer);
    if (member.status === 'suspect') this.#flip(`${member.peer}?`);
    const { peer, identity, store, incarnation, linked } = member;
    this.#gone.set(peer, { identity, store, incarnation, linked, triedAt: this.#now });
    for (const oldest of this.#gone.keys()) {
      if (this.#gone.size <= tombstonesMax) break;
      this.#gone.delete(oldest);
      this.#news.drop(oldest);
    }
    this.#news.add(peer, true, this.#known.size);
    this.#changed(true);
  }

  /** Adds an entry to the view digest, or removes it. */
  #flip(what: string): void {
    this.#view = (this.#view ^ digestOf(what)) >>> 0;
  }

  /** Whether the receiver has our offer and the same view, so that an update about ourselves would be redundant. */
  #knowsUs(listener: Known | undefined): boolean {
    return listener?.verified === true && listener.view === this.#view && this.#offer.isKnownTo(listener);
  }

  #ownRumour(listener: Known | undefined): Rumour {
    const { peer, identity, store } = this.self;
    const offer = listener !== undefined && this.#offer.isKnownTo(listener) ? null : this.#offer.offer;
    return { peer, identity, store, incarnation: this.#incarnation, status: 'alive', offer };
  }

  #rumourOf(peer: PeerId, withOffer: boolean): Rumour | undefined {
    const member = this.#known.get(peer);
    const stone = this.#gone.get(peer);
    return member !== undefined ? rumourOf(member, withOffer) : stone && rumourOfGone(peer, stone);
  }

  #settleOffer(): void {
    this.#offer.settle(() => ++this.#incarnation);
  }

  /** `force` pings even if a ping is in flight, because a link has just opened or closed. */
  #probe(target: PeerId, all = false, again = false): void {
    const member = this.#known.get(target);
    if (member !== undefined) {
      if (member.pinging && !again) return;
      member.pinging = true;
    }
    this.#effects.push({ type: 'ping', target, gossip: this.tell(target, all), all });
  }

  #changed(urgent: boolean): void {
    this.#effects.push({ type: 'changed', urgent });
  }
}
