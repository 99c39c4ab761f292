import { describe, expect, it } from 'vitest';
import { bridgeOrder } from '../../../lib/distributed/group-rings.ts';
import { groupId, makePeerId, type GroupId, type PeerId } from '../../../lib/ids.ts';
import {
  bridgeGraceMs,
  bridgeLostMs,
  neighbourEvictAfterMs,
  neighbourUpdateEveryMs,
} from '../../../protocol/limits.ts';
import {
  detailsFromOtherBridge,
  groupMembersMax,
  neighboursMax,
  type BridgeReport,
  type GroupDetails,
  type NeighbourUpdate,
} from '../../../protocol/contracts/groups.ts';
import { testSigner } from '../../testing/test-crypto.ts';
import { GroupAliases, unconfirmedAliasTtlMs } from './group-aliases.ts';
import { chooseRemotePeer, BridgeElection } from './bridge-election.ts';
import { groupLoadOf } from './group-load.ts';
import { adoptAfterMs, NeighbourTable, detailsVersionOf } from './neighbour-table.ts';

const peersOf = (name: string, count: number) =>
  Array.from({ length: count }, (_, i) =>
    makePeerId(testSigner(`${name} ${i}`).identity, new Uint8Array(8)),
  );
const group = (digit: string): GroupId => groupId(digit.repeat(32));
const [home, north, south] = [group('a'), group('b'), group('c')];
const here = peersOf('here', 5);
const there = peersOf('there', 5);
const nowhere = { spareWorkers: 0, waitingParts: 0 };
const detailsOf = (
  of: GroupId,
  peers: readonly PeerId[],
  more: Partial<GroupDetails> = {},
): GroupDetails => ({
  answersFor: [of],
  members: peers.map((peer) => ({ peer, identity: testSigner('any').identity, store: null })),
  neighbours: [],
  ...more,
});
const words = (of: GroupId, details: GroupDetails): BridgeReport => ({
  group: of,
  load: nowhere,
  states: '',
  version: detailsVersionOf(details),
  details,
  have: null,
});
const news = (of: GroupId, reached: readonly PeerId[], details: GroupDetails): NeighbourUpdate => ({
  group: of,
  there: [...reached],
  heardMsAgo: 0,
  load: nowhere,
  states: '',
  version: detailsVersionOf(details),
  details,
  change: null,
});

describe('bridge election', () => {
  const [first, second, third, fourth] = here as [PeerId, PeerId, PeerId, PeerId];

  it('elects the first two; the next replaces one that does not connect in time, and yields when it does', () => {
    const seen = new Map([third, fourth].map((peer) => [peer, new BridgeElection()]));
    const elects = (self: PeerId, working: readonly PeerId[], now: number) =>
      (seen.get(self) ?? new BridgeElection()).elects(
        self,
        here,
        (peer) => working.includes(peer),
        now,
      );
    expect([first, second, third].map((peer) => elects(peer, [], 0))).toEqual([true, true, false]);
    expect(elects(third, [second], bridgeGraceMs - 1)).toBe(false);
    expect(elects(third, [second], bridgeGraceMs)).toBe(true);
    // The fourth has only just seen the third fail.
    expect(elects(fourth, [second], 0)).toBe(false);
    expect(elects(fourth, [second], bridgeGraceMs)).toBe(false);
    expect(elects(fourth, [second, third], 3 * bridgeGraceMs)).toBe(false);
    expect(elects(third, [first, second], 3 * bridgeGraceMs)).toBe(false);
    // It was active in between, so its grace period restarts.
    expect(elects(third, [second], 3 * bridgeGraceMs + 1)).toBe(false);
  });

  it('prefers a linked peer, then the counterpart, then the next, and avoids peers of other bridges', () => {
    const far = {
      order: there,
      taken: new Set<PeerId>(),
      linked: new Set<PeerId>(),
      backedOff: new Set<PeerId>(),
    };
    expect(chooseRemotePeer(1, far)).toBe(there[1]);
    expect(chooseRemotePeer(1, { ...far, linked: new Set([there[3]!]) })).toBe(there[3]);
    expect(chooseRemotePeer(1, { ...far, backedOff: new Set([there[1]!]) })).toBe(there[0]);
    expect(chooseRemotePeer(0, { ...far, taken: new Set([there[0]!]) })).toBe(there[1]);
    expect(
      chooseRemotePeer(0, { ...far, order: there.slice(0, 1), taken: new Set([there[0]!]) }),
    ).toBe(there[0]);
    expect(chooseRemotePeer(0, { ...far, backedOff: new Set(there) })).toBeUndefined();
    expect(chooseRemotePeer(1, { ...far, order: [] })).toBeUndefined();
  });
});

describe('group aliases', () => {
  it('lists the group, ids from the directory and, for a while, a bounded number from members', () => {
    const answers = new GroupAliases(home);
    answers.mergeAbsorbed(home, [north]);
    answers.onGossip(here[0]!, [south], 0);
    expect(answers.list(0)).toEqual([home, north, south]);
    expect(answers.advertised()).toEqual([home, north]);
    const madeUp = Array.from({ length: 16 }, (_, i) => groupId(i.toString(16).padStart(32, 'd')));
    answers.onGossip(here[1]!, madeUp, 1);
    expect(answers.list(1).length).toBeLessThanOrEqual(10);
    expect(answers.list(1).slice(0, 3)).toEqual([home, north, south]);
    answers.onGossip(here[0]!, [south], unconfirmedAliasTtlMs);
    expect(answers.list(unconfirmedAliasTtlMs + 2)).toEqual([home, north, south]);
    answers.mergeAbsorbed(south, []);
    expect(answers.list(unconfirmedAliasTtlMs + 2)).toEqual([south]);
  });
});

describe('the neighbour table', () => {
  const self = here[0]!;
  const book = () => {
    const made = new NeighbourTable(self, home);
    made.setOwnGroup(home, new Set(here), here);
    return made;
  };
  const honest = detailsOf(north, there);
  const order = bridgeOrder(home, north, here);

  it('marks a neighbour up while a direct link or a bridge reaches it, and retains its details when down', () => {
    const mine = book();
    mine.onDirectoryList([{ group: north, contacts: there.slice(0, 2) }], 0);
    expect(mine.view(0)).toMatchObject([
      { group: north, up: false, heardMsAgo: null, members: [] },
    ]);
    expect(mine.onBridgeMessage(there[0]!, words(north, honest), 100, 5)).toBe(true);
    // A relayed peer is not a bridge of this tab.
    expect(mine.view(100)).toMatchObject([{ up: false }]);
    mine.setLinks(new Set([there[0]!]));
    expect(mine.view(100)).toMatchObject([
      { up: true, bridges: [{ here: self, there: there[0], since: 5 }] },
    ]);
    expect(mine.view(100 + bridgeLostMs)).toMatchObject([{ up: false, bridges: [] }]);
    const bridge = order.find((peer) => peer !== self)!;
    mine.onMemberReport(bridge, [news(north, [there[1]!], honest)], 20_000, 9);
    const [neighbour] = mine.view(20_000);
    expect(neighbour).toMatchObject({
      up: true,
      bridges: [{ here: bridge, there: there[1], since: 9 }],
    });
    expect(neighbour!.members).toHaveLength(there.length);
    expect(mine.view(20_000 + 3 * neighbourUpdateEveryMs)).toMatchObject([
      { up: false, members: honest.members },
    ]);
    // A suspected member is not a bridge.
    mine.setOwnGroup(
      home,
      new Set(here),
      here.filter((peer) => peer !== bridge),
    );
    expect(mine.view(20_000)).toMatchObject([{ up: false }]);
  });

  it('ignores a second source for a group while the first is live', () => {
    const mine = book();
    mine.setLinks(new Set([there[0]!, there[1]!]));
    const lie = detailsOf(north, peersOf('made up', 24), { answersFor: [north, home] });
    mine.onBridgeMessage(there[0]!, words(north, honest), 0, 0);
    mine.onBridgeMessage(there[1]!, words(north, lie), 10, 0);
    expect(mine.view(10)[0]!.members).toHaveLength(there.length);
    // When the first falls silent, another source is accepted.
    mine.onBridgeMessage(there[1]!, words(north, lie), bridgeLostMs + 1, 0);
    expect(mine.view(bridgeLostMs + 1)[0]!.members).toHaveLength(24);
    mine.onBridgeMessage(there[0]!, words(north, honest), bridgeLostMs + 2, 0);
    expect(mine.view(bridgeLostMs + 2)[0]!.members).toHaveLength(24);
    mine.setLinks(new Set([there[0]!]));
    mine.onBridgeMessage(there[0]!, words(north, honest), bridgeLostMs + 3, 0);
    expect(mine.view(bridgeLostMs + 3)[0]!.members).toHaveLength(there.length);
  });

  it('ignores reports from members that cannot be elected, from non-members, and about its own group', () => {
    const mine = book();
    const last = order.findLast((peer) => peer !== self)!;
    mine.onMemberReport(last, [news(north, there, honest)], 0, 0);
    mine.onMemberReport(there[0]!, [news(north, there, honest)], 0, 0);
    mine.onMemberReport(
      order.find((peer) => peer !== self)!,
      [news(home, there, honest)],
      0,
      0,
    );
    expect(mine.view(0)).toEqual([]);
    expect(mine.onBridgeMessage(there[0]!, words(home, honest), 0, 0)).toBe(false);
  });

  it('applies a delta to the matching version, and needs full details otherwise', () => {
    const bridge = book();
    const member = book();
    const teller = order.find((peer) => peer !== self)!;
    bridge.setLinks(new Set(there));
    const inOrder = (peers: readonly PeerId[]) => detailsOf(north, peers.toSorted());
    const first = inOrder(there);
    const newcomer = peersOf('newcomer', 1)[0]!;
    const second = {
      ...inOrder([...there.slice(1), newcomer]),
      neighbours: [{ group: south, contacts: [newcomer] }],
    };
    bridge.onBridgeMessage(there[0]!, words(north, first), 0, 0);
    member.onMemberReport(teller, [news(north, [there[0]!], first)], 0, 0);
    expect(bridge.changeSince(north, undefined, detailsVersionOf(first))).toBeUndefined();
    bridge.onBridgeMessage(there[0]!, words(north, second), 10, 0);
    const change = bridge.changeSince(north, detailsVersionOf(first), detailsVersionOf(second))!;
    // The details may have changed since the report was built.
    expect(
      bridge.changeSince(north, detailsVersionOf(first), detailsVersionOf(first)),
    ).toBeUndefined();
    expect(change).toMatchObject({
      gone: [there[0]],
      came: [{ peer: newcomer }],
      answersFor: null,
    });
    const changed = { ...news(north, [there[0]!], second), details: null, change };
    // A delta to another version is ignored, and the reply shows that.
    const other = book();
    other.onMemberReport(teller, [news(north, [there[0]!], inOrder(there.slice(0, 2)))], 0, 0);
    other.onMemberReport(teller, [changed], 20, 0);
    expect(other.entries.get(north)).toMatchObject({
      version: detailsVersionOf(inOrder(there.slice(0, 2))),
      peers: there.slice(0, 2).toSorted(),
    });
    member.onMemberReport(teller, [changed], 20, 0);
    expect(member.entries.get(north)).toMatchObject({
      version: detailsVersionOf(second),
      details: second,
    });
    expect(detailsVersionOf(member.entries.get(north)!.details!)).toBe(detailsVersionOf(second));
    // The version is too old, so the full details are sent.
    for (let i = 2; i < 6; i++)
      bridge.onBridgeMessage(there[0]!, words(north, inOrder(there.slice(0, i - 1))), 20 + i, 0);
    expect(
      bridge.changeSince(north, detailsVersionOf(first), bridge.entries.get(north)!.version!),
    ).toBeUndefined();
  });

  it('rejects deltas that exceed the group size', () => {
    const mine = book();
    const teller = order.find((peer) => peer !== self)!;
    let of = detailsVersionOf(honest);
    mine.onMemberReport(teller, [news(north, there, honest)], 0, 0);
    for (let i = 0; i < 4; i++) {
      const came = detailsOf(north, peersOf(`made up ${i}`, 24)).members;
      const change = { of, gone: [], came: [...came], answersFor: null, neighbours: null };
      mine.onMemberReport(
        teller,
        [{ ...news(north, there, honest), version: `${i}`, details: null, change }],
        i,
        0,
      );
      of = mine.entries.get(north)!.version!;
    }
    expect(mine.entries.get(north)!.peers.length).toBeLessThanOrEqual(groupMembersMax);
    expect(mine.view(4)[0]!.members.length).toBe(mine.entries.get(north)!.peers.length);
  });

  it('requests details from one bridge only, and from another when that one falls silent', () => {
    const mine = book();
    const [one, two] = order.filter((peer) => peer !== self) as [PeerId, PeerId];
    const other = detailsOf(north, there, { neighbours: [{ group: south, contacts: [] }] });
    const announcement = news(north, there, honest);
    const otherwise = news(north, there, other);
    expect(mine.versionsFor(one, [announcement], 0)).toEqual([]);
    mine.onMemberReport(one, [announcement], 0, 0);
    mine.onMemberReport(two, [{ ...otherwise, details: null }], 0, 0);
    expect(mine.versionsFor(one, [announcement], 0)).toEqual([
      { group: north, version: announcement.version },
    ]);
    expect(mine.versionsFor(two, [otherwise], 0)).toEqual([
      { group: north, version: detailsFromOtherBridge },
    ]);
    const later = 3 * neighbourUpdateEveryMs;
    expect(mine.versionsFor(two, [otherwise], later)).toEqual([
      { group: north, version: announcement.version },
    ]);
    mine.onMemberReport(two, [otherwise], later, 0);
    expect(mine.versionsFor(one, [announcement], later)).toEqual([
      { group: north, version: detailsFromOtherBridge },
    ]);
    expect(mine.entries.get(north)!.version).toBe(otherwise.version);
  });

  it('admits few unlisted groups, and always listed ones', () => {
    const mine = book();
    const made = Array.from({ length: 40 }, (_, i) => groupId(i.toString(16).padStart(32, '0')));
    const taken = made.filter((of, i) =>
      mine.onBridgeMessage(peersOf(`liar ${i}`, 1)[0]!, words(of, detailsOf(of, [])), 0, 0),
    );
    expect(taken).toHaveLength(2);
    const named = Array.from({ length: neighboursMax }, (_, i) =>
      groupId(i.toString(16).padStart(32, 'e')),
    );
    mine.onDirectoryList(
      named.map((of) => ({ group: of, contacts: [] })),
      1,
    );
    expect(mine.view(1).map((neighbour) => neighbour.group)).toEqual(named.toSorted());
    mine.onDirectoryList([], 2);
    mine.tick(neighbourEvictAfterMs + 2);
    expect(mine.view(neighbourEvictAfterMs + 2)).toEqual([]);
  });

  it('adopts neighbours of neighbours only while too few are reachable', () => {
    const mine = book();
    const far = detailsOf(north, there, {
      neighbours: [{ group: south, contacts: there.slice(0, 1) }],
    });
    mine.onDirectoryList([{ group: north, contacts: there }], 0);
    mine.setLinks(new Set([there[0]!]));
    mine.onBridgeMessage(there[0]!, words(north, far), 0, 0);
    mine.tick(0);
    mine.tick(adoptAfterMs - 1);
    expect(mine.view(0)).toHaveLength(1);
    mine.tick(adoptAfterMs);
    expect(mine.view(adoptAfterMs).map((neighbour) => neighbour.group)).toEqual([north, south]);
    expect(mine.dialOrder(mine.entries.get(south)!)).toEqual(there.slice(0, 1));
    expect(mine.isNeeded(mine.entries.get(south)!, adoptAfterMs)).toBe(true);
    // It was unreachable, so its slot is free again.
    mine.onBridgeMessage(there[0]!, words(north, detailsOf(north, there)), 30_000, 0);
    mine.tick(30_000);
    expect(mine.view(30_000).map((neighbour) => neighbour.group)).toEqual([north]);
  });

  it('removes the group that this tab moves to', () => {
    const mine = book();
    mine.onDirectoryList([{ group: north, contacts: there }], 0);
    mine.setLinks(new Set([there[0]!]));
    mine.onBridgeMessage(there[0]!, words(north, honest), 0, 0);
    mine.setOwnGroup(north, new Set([self, ...there]), there);
    expect(mine.view(0)).toEqual([]);
    expect(mine.sessions.size).toBe(0);
  });
});

it('counts the idle allowed workers of alive members as spare', () => {
  const sandbox = { itemsPerSecond: 0, workersAllowed: 4, workersRunning: 1, claimed: 2 };
  const offer = {
    state: 'idle',
    reason: '',
    machine: { cores: 4, memoryMiB: null },
    storage: { keeps: true, usedMiB: 0, allowedMiB: 1 },
    sandbox,
  } as const;
  const members = [
    { status: 'alive', offer },
    { status: 'suspect', offer },
    { status: 'alive', offer: null },
    { status: 'alive', offer: { ...offer, sandbox: { ...sandbox, workersAllowed: 1 } } },
  ] as const;
  expect(groupLoadOf(members, 7)).toEqual({ spareWorkers: 2, waitingParts: 7 });
});
