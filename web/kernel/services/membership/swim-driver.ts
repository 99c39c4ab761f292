// Drives the SWIM state machine (swim.ts): feeds it events, carries out its effects, and keeps
// links to the members that it knows.
import type { GroupId, PeerId } from '../../../lib/ids.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { networkContract } from '../../../protocol/contracts/network.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import { MemberDialler } from './dialler.ts';
import { IdleDetector } from './idle-detector.ts';
import { JoinBarrier } from './join-barrier.ts';
import { createProber } from './prober.ts';
import { Swim } from './swim.ts';
import type { PeerContact, SwimEffect, SwimEvent } from './swim-events.ts';

interface SwimHost {
  group(): GroupId;
  /** Whether the directory has placed this tab in a group. */
  isPlaced(): boolean;
  mayDial(hasLinks: boolean): boolean;
  /** The join barrier has opened. */
  joined(): void;
  changed(urgent: boolean): void;
}

export class SwimDriver {
  readonly swim: Swim;
  readonly barrier: JoinBarrier;
  readonly dialler: MemberDialler;
  readonly idleness: IdleDetector;
  readonly prober: ReturnType<typeof createProber>;
  #openLinks: readonly PeerContact[] = [];

  constructor(
    private readonly context: ServiceContext<typeof membershipContract>,
    contact: PeerContact,
    private readonly host: SwimHost,
  ) {
    const { clock, random } = context.platform;
    this.swim = new Swim(contact, () => random.fraction(), clock.now(), 1);
    this.idleness = new IdleDetector(clock, (idle) => {
      context.publish('pace', { idle });
      this.feed({ type: 'pace', idle });
    });
    this.barrier = new JoinBarrier(() => this.swim.members(), host.joined);
    this.dialler = new MemberDialler(
      context,
      clock,
      () => !context.scope.isClosed && this.#mayDial(),
      (peer) => {
        if (this.barrier.giveUp(peer)) this.barrier.check(host.isPlaced());
      },
    );
    this.prober = createProber(context, {
      group: host.group,
      swim: this.swim,
      feed: (event) => this.feed(event),
      onForeign: (peer) => this.removePeer({ type: 'foreign', peer }),
    });
  }

  feed(event: SwimEvent): void {
    if (this.context.scope.isClosed) return;
    const effects = this.swim.handle(event, this.context.platform.clock.now());
    for (const effect of effects) if (effect.type !== 'changed') void this.#perform(effect);
    const changes = effects.filter((effect) => effect.type === 'changed');
    if (changes.length > 0) this.host.changed(changes.some(({ urgent }) => urgent));
    this.barrier.check(this.host.isPlaced());
  }

  tick(): void {
    this.feed({ type: 'tick' });
    this.idleness.check();
    if (this.#mayDial()) {
      for (const peer of this.swim.alive())
        this.dialler.planner.onGossip(peer, this.context.platform.clock.now());
      this.dialler.dialMore();
    }
  }

  async sendGoodbye(others: readonly PeerId[], moved: boolean): Promise<void> {
    const request = moved ? { moved } : {};
    const send = (peer: PeerId) =>
      this.context.ask(membershipContract.leave, request, { peer, timeoutMs: 500 });
    await Promise.all(others.map(send));
  }

  otherMembers(): PeerId[] {
    return this.swim
      .members()
      .slice(1)
      .map(({ peer }) => peer);
  }

  onLinks(links: readonly PeerContact[]): void {
    this.#openLinks = links.map(({ peer, identity, store: theirs }) => ({
      peer,
      identity,
      store: theirs,
    }));
    this.feed({ type: 'links', links: this.#openLinks });
    this.#planLinks();
  }

  removePeer(event: Extract<SwimEvent, { type: 'foreign' | 'goodbye' }>): void {
    this.feed(event);
    this.dialler.planner.remove(event.peer);
    this.#planLinks();
  }

  #perform(effect: Exclude<SwimEffect, { type: 'changed' }>): Promise<unknown> | void {
    switch (effect.type) {
      case 'ping':
        return this.prober.ping(effect.target, effect.gossip, effect.all);
      case 'ping-req':
        return this.prober.pingReq(effect.target, effect.helpers);
      case 'wake':
        return this.idleness.wake();
      case 'unlink':
        return this.context.ask(networkContract.disconnect, { peer: effect.peer });
    }
  }

  /** Links to members of other groups do not count. */
  #planLinks(): void {
    this.dialler.planner.setLinks(
      new Set(this.#openLinks.map(({ peer }) => peer).filter((peer) => !this.swim.isForeign(peer))),
    );
    this.dialler.dialMore();
  }

  #mayDial(): boolean {
    return this.host.mayDial(this.#openLinks.length > 0);
  }
}
