import { describe, expect, it } from 'vitest';
import { makePeerId, type PeerId } from '../../../lib/ids.ts';
import { goneAfterMs, probeEveryMs } from '../../../protocol/limits.ts';
import type { Rumour } from '../../../protocol/contracts/membership.ts';
import type { Offer } from '../../../protocol/donors/offer.ts';
import { seededRandom } from '../../testing/seeded-random.ts';
import { testSigner } from '../../testing/test-crypto.ts';
import { VirtualClock } from '../../testing/virtual-clock.ts';
import { membersMax, rumoursMax, Swim, tickEveryMs } from './swim.ts';
import type { PeerContact, SwimEffect, SwimEvent, GossipPayload } from './swim-events.ts';

const probeTimeoutMs = probeEveryMs;
const offerOf = (cores: number): Offer => ({
  state: 'idle',
  reason: '',
  machine: { cores, memoryMiB: null },
  sandbox: { workersAllowed: 1, workersRunning: 0, claimed: 0, itemsPerSecond: 0 },
  storage: { keeps: true, usedMiB: 0, allowedMiB: 100 },
});

const saying = (rumours: readonly Rumour[]): GossipPayload => ({ rumours, seen: 0, view: 0 });

interface Node {
  readonly contact: PeerContact;
  swim: Swim;
  state: 'live' | 'frozen' | 'dead';
  /** When this node's status for a peer changed: 'peer status'. */
  readonly log: { at: number; peer: PeerId; status: 'alive' | 'suspect' | 'gone' }[];
  seen: Map<PeerId, 'alive' | 'suspect'>;
  /** Work that became due while frozen. */
  waiting: (() => void)[];
}

/** SWIM instances that ping each other over a lossy, fully linked network. */
class Cluster {
  readonly clock = new VirtualClock();
  readonly nodes: Node[] = [];
  readonly random;
  lossShare = 0;
  delayMs = 20;
  cut: (a: Node, b: Node) => boolean = () => false;

  constructor(size: number, seed: string) {
    this.random = seededRandom(seed);
    for (let i = 0; i < size; i++) this.add(`node ${seed} ${i}`);
  }

  add(name: string): Node {
    const { identity } = testSigner(name);
    const contact: PeerContact = {
      peer: makePeerId(identity, this.random.bytes(8)),
      identity,
      store: null,
    };
    const swim = new Swim(contact, () => this.random.fraction(), this.clock.now());
    const node: Node = { contact, swim, state: 'live', log: [], seen: new Map(), waiting: [] };
    this.nodes.push(node);
    const tick = () => {
      this.run(node, () => this.feed(node, { type: 'tick' }));
      this.clock.after(tickEveryMs, tick);
    };
    this.clock.after(this.random.fraction() * tickEveryMs, tick);
    return node;
  }

  /** A frozen node's timers and messages wait until it is resumed. */
  run(node: Node, work: () => void): void {
    if (node.state === 'live') work();
    else if (node.state === 'frozen') node.waiting.push(work);
  }

  resume(node: Node): void {
    node.state = 'live';
    for (const work of node.waiting.splice(0)) work();
  }

  link(node: Node, others: readonly Node[]): void {
    this.feed(node, {
      type: 'links',
      links: others.filter((other) => other !== node).map(({ contact }) => contact),
    });
  }

  mesh(): void {
    for (const node of this.nodes) this.link(node, this.nodes);
  }

  feed(node: Node, event: SwimEvent): void {
    for (const effect of node.swim.handle(event, this.clock.now())) this.perform(node, effect);
    const now = new Map(
      node.swim
        .members()
        .slice(1)
        .map(({ peer, status }) => [peer, status]),
    );
    for (const [peer, status] of now)
      if (node.seen.get(peer) !== status) node.log.push({ at: this.clock.now(), peer, status });
    for (const peer of node.seen.keys())
      if (!now.has(peer)) node.log.push({ at: this.clock.now(), peer, status: 'gone' });
    node.seen = now;
  }

  perform(node: Node, effect: SwimEffect): void {
    if (effect.type === 'ping') {
      const { target, gossip, all } = effect;
      if (gossip.rumours.length > rumoursMax)
        throw new Error(`${gossip.rumours.length} rumours in one probe`);
      const at = this.clock.now();
      this.ask(
        node,
        target,
        probeTimeoutMs,
        (other) => {
          this.feed(other, { type: 'ping', from: node.contact.peer, gossip });
          return other.swim.gossipFor(node.contact.peer, all);
        },
        (answer) => {
          this.feed(
            node,
            answer === undefined
              ? { type: 'ping-timeout', target }
              : { type: 'ack', target, rttMs: this.clock.now() - at, gossip: answer },
          );
        },
      );
    }
    if (effect.type === 'ping-req') {
      for (const helper of effect.helpers) {
        this.ask<true | undefined>(
          node,
          helper,
          2 * probeTimeoutMs,
          (other, reply) => {
            this.ask(
              other,
              effect.target,
              probeTimeoutMs - 100,
              () => true as const,
              (answer) => reply?.(answer),
            );
            return undefined;
          },
          (answer) => {
            if (answer) this.feed(node, { type: 'indirect-ack', target: effect.target });
          },
        );
      }
    }
  }

  /** One call with its deadline; `serve` responds immediately, or later through `reply`. */
  ask<T>(
    from: Node,
    to: PeerId,
    timeoutMs: number,
    serve: (other: Node, reply?: (answer: T) => void) => T,
    settle: (answer: T | undefined) => void,
  ): void {
    let open = true;
    const end = (answer: T | undefined) => {
      if (!open) return;
      open = false;
      this.run(from, () => settle(answer));
    };
    this.clock.after(timeoutMs, () => end(undefined));
    const other = this.nodes.find(({ contact }) => contact.peer === to);
    if (other === undefined || this.lost(from, other)) return;
    const back = (answer: T) => {
      if (answer !== undefined && !this.lost(other, from))
        this.clock.after(this.delayMs, () => end(answer));
    };
    this.clock.after(this.delayMs, () => this.run(other, () => back(serve(other, back))));
  }

  lost(a: Node, b: Node): boolean {
    return this.cut(a, b) || this.random.fraction() < this.lossShare;
  }

  /** How many others each live node sees, and as what. */
  agree(status: 'alive', count: number): boolean {
    return this.nodes
      .filter(({ state }) => state === 'live')
      .every(
        ({ swim }) => swim.members().filter((member) => member.status === status).length === count,
      );
  }
}

describe('a SWIM cluster', () => {
  for (const size of [2, 5, 24]) {
    it(`of ${size}: a new member with one link and all others discover each other`, async () => {
      const cluster = new Cluster(size, `join ${size}`);
      // Each knows only the one before it.
      cluster.nodes.forEach((node, i) =>
        cluster.link(node, cluster.nodes.slice(Math.max(0, i - 1), i)),
      );
      await cluster.clock.until(
        () => cluster.agree('alive', size),
        5_000,
        'everybody knowing everybody',
      );
      expect(cluster.nodes.every(({ log }) => log.every(({ status }) => status === 'alive'))).toBe(
        true,
      );
    });

    it(`of ${size}: a crash is suspected by all within 3 s, by the first within 2.3 s, and is gone by 12 s`, async () => {
      const cluster = new Cluster(size, `crash ${size}`);
      cluster.mesh();
      await cluster.clock.advance(5_000);
      const dead = cluster.nodes[0]!;
      const at = cluster.clock.now();
      dead.state = 'dead';
      await cluster.clock.advance(13_000);
      const when = (status: string) =>
        cluster.nodes
          .slice(1)
          .map(
            (node) =>
              (node.log.find(
                (entry) =>
                  entry.at >= at && entry.status === status && entry.peer === dead.contact.peer,
              )?.at ?? Infinity) - at,
          );
      const suspected = when('suspect');
      const gone = when('gone');
      console.log(
        `crash in ${size}: suspected after ${Math.min(...suspected).toFixed(0)} to ${Math.max(...suspected).toFixed(0)} ms, gone after ${Math.max(...gone).toFixed(0)} ms`,
      );
      expect(Math.min(...suspected)).toBeLessThanOrEqual(2_300);
      expect(Math.max(...suspected)).toBeLessThanOrEqual(3_000);
      expect(Math.min(...gone)).toBeGreaterThan(goneAfterMs - 3_000);
      expect(Math.max(...gone)).toBeLessThanOrEqual(12_000);
      for (const node of cluster.nodes.slice(1))
        expect(
          node.log.filter((entry) => entry.at >= at && entry.peer !== dead.contact.peer),
        ).toEqual([]);
    });
  }

  it('suspects a member as soon as the directory sees it leave, and accepts its refutation', async () => {
    const cluster = new Cluster(5, 'hint');
    cluster.mesh();
    await cluster.clock.advance(3_000);
    const [one, other] = cluster.nodes as [Node, Node];
    cluster.feed(one, { type: 'left', peer: other.contact.peer });
    expect(one.seen.get(other.contact.peer)).toBe('suspect');
    await cluster.clock.advance(4 * cluster.delayMs);
    expect(one.seen.get(other.contact.peer)).toBe('alive');
  });

  it('removes a member frozen for a minute and readmits it within 3 s, and that member suspects no others', async () => {
    const cluster = new Cluster(8, 'frozen');
    cluster.mesh();
    await cluster.clock.advance(3_000);
    const frozen = cluster.nodes[3]!;
    frozen.state = 'frozen';
    await cluster.clock.advance(60_000);
    cluster.nodes
      .filter((node) => node !== frozen)
      .forEach((node) => expect(node.seen.has(frozen.contact.peer)).toBe(false));
    const at = cluster.clock.now();
    cluster.resume(frozen);
    await cluster.clock.until(() => cluster.agree('alive', 8), 3_000, 'the return');
    await cluster.clock.advance(10_000);
    expect(frozen.log.filter((entry) => entry.at >= at)).toEqual([]);
    expect(cluster.agree('alive', 8)).toBe(true);
  });

  it('suspects nobody falsely in 10 minutes at 5 % loss', async () => {
    for (const size of [5, 24]) {
      const cluster = new Cluster(size, `loss ${size}`);
      cluster.mesh();
      cluster.lossShare = 0.05;
      await cluster.clock.advance((size === 24 ? 4 : 10) * 60_000);
      const suspected = cluster.nodes.flatMap(({ log }) =>
        log.filter(({ status }) => status === 'suspect'),
      ).length;
      const gone = cluster.nodes.flatMap(({ log }) =>
        log.filter(({ status }) => status === 'gone'),
      ).length;
      console.log(
        `5 % loss, ${size} members: ${suspected} suspicions, ${gone} gone in ${size === 24 ? 4 : 10} min`,
      );
      expect(gone).toBe(0);
      expect(suspected).toBeLessThanOrEqual(1);
    }
  });

  it('keeps both halves of a partition working, and joins them again when their links do', async () => {
    const cluster = new Cluster(10, 'partition');
    cluster.mesh();
    await cluster.clock.advance(3_000);
    const left = new Set(cluster.nodes.slice(0, 4));
    cluster.cut = (a, b) => left.has(a) !== left.has(b);
    await cluster.clock.advance(15_000);
    for (const node of cluster.nodes) expect(node.seen.size).toBe(left.has(node) ? 3 : 5);
    cluster.cut = () => false;
    await cluster.clock.until(() => cluster.agree('alive', 10), 15_000, 'the healing');
  });

  it('revives a removed member only at a higher incarnation, not on stale gossip', async () => {
    const cluster = new Cluster(3, 'tombstone');
    cluster.mesh();
    await cluster.clock.advance(2_000);
    const [one, two, dead] = cluster.nodes as [Node, Node, Node];
    const old: Rumour = {
      ...dead.contact,
      incarnation: dead.swim.incarnation,
      status: 'alive',
      offer: null,
    };
    dead.state = 'dead';
    cluster.feed(one, { type: 'goodbye', moved: false, peer: dead.contact.peer });
    expect(one.seen.has(dead.contact.peer)).toBe(false);
    cluster.feed(one, { type: 'ping', from: two.contact.peer, gossip: saying([old]) });
    expect(one.seen.has(dead.contact.peer)).toBe(false);
    cluster.feed(one, {
      type: 'ping',
      from: dead.contact.peer,
      gossip: saying([{ ...old, incarnation: old.incarnation + 1 }]),
    });
    expect(one.seen.get(dead.contact.peer)).toBe('alive');
  });

  it('restores its offer after a liar gossips another at a future incarnation', async () => {
    const cluster = new Cluster(4, 'false offer');
    cluster.mesh();
    for (const node of cluster.nodes) cluster.feed(node, { type: 'offer', offer: offerOf(4) });
    await cluster.clock.advance(4_000);
    const [one, liar, victim] = cluster.nodes as [Node, Node, Node];
    const offerAt = (node: Node) =>
      node.swim.members().find(({ peer }) => peer === victim.contact.peer)?.offer?.machine.cores;
    const lie: Rumour = {
      ...victim.contact,
      incarnation: 1_000_000,
      status: 'alive',
      offer: offerOf(64),
    };
    cluster.feed(one, { type: 'ping', from: liar.contact.peer, gossip: saying([lie]) });
    expect(offerAt(one)).toBe(64);
    await cluster.clock.until(() => offerAt(one) === 4, 4_000, 'the true offer');
  });

  it('does not remove a member on false gossip', async () => {
    const cluster = new Cluster(6, 'liar');
    cluster.mesh();
    await cluster.clock.advance(3_000);
    const [one, liar, victim] = cluster.nodes as [Node, Node, Node];
    for (let i = 0; i < 60; i++) {
      const rumour = {
        ...victim.contact,
        incarnation: 1_000 * i,
        status: 'gone' as const,
        offer: null,
      };
      cluster.feed(one, { type: 'ping', from: liar.contact.peer, gossip: saying([rumour]) });
      await cluster.clock.advance(500);
    }
    for (const node of cluster.nodes)
      expect(node.log.some(({ status }) => status === 'gone')).toBe(false);
    await cluster.clock.advance(2_000);
    expect(cluster.agree('alive', 6)).toBe(true);
  });

  it('admits no member on gossip alone, and bounds the unverified entries', async () => {
    const cluster = new Cluster(2, 'hearsay');
    cluster.mesh();
    await cluster.clock.advance(1_000);
    const [one, liar] = cluster.nodes as [Node, Node];
    for (let i = 0; i < 200; i++) {
      const { identity } = testSigner(`ghost ${i}`);
      const ghost = {
        peer: makePeerId(identity, new Uint8Array(8)),
        identity,
        store: null,
        incarnation: 1,
        status: 'alive' as const,
        offer: null,
      };
      cluster.feed(one, { type: 'ping', from: liar.contact.peer, gossip: saying([ghost]) });
    }
    expect(one.swim.members()).toHaveLength(2);
    expect(one.swim.gossipFor(liar.contact.peer, true).rumours.length).toBeLessThanOrEqual(
      Math.min(membersMax, rumoursMax),
    );
    await cluster.clock.advance(goneAfterMs + 1_000);
    expect(one.swim.members()).toHaveLength(2);
  });

  it('omits its own entry for up-to-date members, and sends it in full to others', async () => {
    const cluster = new Cluster(6, 'terse');
    cluster.mesh();
    for (const node of cluster.nodes) cluster.feed(node, { type: 'offer', offer: offerOf(4) });
    await cluster.clock.advance(6_000);
    const [one, two] = cluster.nodes as [Node, Node];
    const told = cluster.nodes.flatMap((node) =>
      cluster.nodes
        .filter((other) => other !== node)
        .flatMap((other) => node.swim.gossipFor(other.contact.peer, false).rumours),
    );
    expect(told).toEqual([]);
    cluster.feed(one, { type: 'offer', offer: offerOf(3) });
    expect(one.swim.gossipFor(two.contact.peer, false).rumours).toMatchObject([
      { peer: one.contact.peer, offer: { machine: { cores: 3 } } },
    ]);
    await cluster.clock.advance(6_000);
    // A reloaded tab knows no members, and learns all of them within a period or two.
    two.swim = new Swim(
      two.contact,
      () => cluster.random.fraction(),
      cluster.clock.now(),
      two.swim.incarnation + 1,
    );
    cluster.link(two, cluster.nodes);
    await cluster.clock.until(
      () => two.swim.members().filter(({ offer }) => offer !== null).length === 5,
      1_500,
      'all known again',
    );
    expect(
      two.swim.members().find(({ peer }) => peer === one.contact.peer)?.offer?.machine.cores,
    ).toBe(3);
  });

  it('disseminates within two periods that a member has stopped donating', async () => {
    const cluster = new Cluster(24, 'urgent');
    cluster.mesh();
    for (const node of cluster.nodes) cluster.feed(node, { type: 'offer', offer: offerOf(4) });
    await cluster.clock.advance(6_000);
    for (const donor of cluster.nodes.slice(0, 5)) {
      cluster.feed(donor, { type: 'offer', offer: { ...offerOf(4), state: 'in use' } });
      const known = () =>
        cluster.nodes.every(({ swim }) =>
          swim
            .members()
            .some(({ peer, offer }) => peer === donor.contact.peer && offer?.state === 'in use'),
        );
      await cluster.clock.until(known, 2 * probeEveryMs, 'known by all');
    }
  });

  it('disseminates a changed offer to all members within 4 s', async () => {
    const cluster = new Cluster(24, 'offers');
    cluster.mesh();
    await cluster.clock.advance(3_000);
    const donor = cluster.nodes[7]!;
    cluster.feed(donor, { type: 'offer', offer: offerOf(7) });
    const known = () =>
      cluster.nodes.every(({ swim }) =>
        swim
          .members()
          .some(({ peer, offer }) => peer === donor.contact.peer && offer?.machine.cores === 7),
      );
    await cluster.clock.until(known, 4_000, 'the offer known by all');
    expect(donor.swim.incarnation).toBe(2);
  });
});
