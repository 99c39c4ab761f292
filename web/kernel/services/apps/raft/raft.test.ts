// Simulates members, callers and a network that partitions, delays and drops. The app appends each
// call to a list and responds with its position. A history is linearizable if no position is
// assigned twice, no acknowledged call is lost, and a call that began after a response comes after
// it.
import { expect, test } from 'vitest';
import { peerId, type PeerId } from '../../../../lib/ids.ts';
import { seededRandom } from '../../../testing/seeded-random.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import type { PersistentState, RaftMessage, RaftSnapshot } from './raft-types.ts';
import { electionTimeoutMsMin } from './election-timeout.ts';
import { Raft, type UnstableState } from './raft.ts';

interface Call {
  readonly caller: number;
  readonly number: number;
}
/** The calls in a snapshot. */
type List = readonly Call[];
type Disk = PersistentState<Call, List>;
type Message = RaftMessage<Call, List>;

interface Tab {
  readonly peer: PeerId;
  readonly log: Raft<Call, List>;
  list: Call[];
  /** The position of each call in the list. */
  places: Map<string, number>;
  readonly waiting: Map<string, (place: number) => void>;
}

interface Done extends Call {
  readonly place: number;
  readonly began: number;
  readonly ended: number;
}

interface Faults {
  /** A planted bug: tampers with a message in flight. */
  readonly tamper?: (message: Message) => Message;
  /** A planted bug: a retried call is applied again. */
  readonly doesAgain?: boolean;
  /** A planted bug: what a member reads from its disk. */
  readonly recall?: (disk: Disk) => Disk;
}

const peerOf = (n: number) => peerId(`${n.toString(16).padStart(32, '0')}-${'0'.repeat(16)}`);
const initial = <S>(snapshot: RaftSnapshot<S>) => ({
  term: 0,
  votedFor: undefined,
  joining: false,
  snapshot,
  entries: [],
});
const same = (a: Call, b: Call) => a.caller === b.caller && a.number === b.number;
const keyOf = ({ caller, number }: Call) => `${caller}/${number}`;

/**
 * One minute with three callers, while the members are killed, replaced, restarted and partitioned.
 */
async function minute(
  seed: string,
  { tamper = (message) => message, doesAgain = false, recall = (disk) => disk }: Faults = {},
) {
  const clock = new VirtualClock();
  const random = seededRandom(seed);
  const pick = <T>(list: readonly T[]) => list[Math.floor(random.fraction() * list.length)]!;
  const tabs = new Map<PeerId, Tab>();
  const cutOff = new Set<PeerId>();
  const done: Done[] = [];
  const differences: string[] = [];
  /** How long the list is after each entry, and its last call. */
  const states = new Map<number, string>();
  const first: RaftSnapshot<List> = {
    index: 0,
    term: 0,
    members: [1, 2, 3].map(peerOf),
    state: [],
  };
  let faults = true;
  let made = 0;

  const disks = new Map<PeerId, Disk>();
  let restarts = 0;

  const add = (peer = peerOf(++made)): Tab => {
    const disk = recall(disks.get(peer) ?? initial(first));
    const persist = ({ after, entries, ...rest }: UnstableState<Call, List>) =>
      new Promise<boolean>((resolve) => {
        clock.after(random.fraction() * (faults && random.fraction() < 0.05 ? 400 : 10), () => {
          if (tabs.get(peer) !== tab) return;
          if (faults && random.fraction() < 0.002) return resolve(false);
          const { snapshot, entries: before } = disks.get(peer) ?? initial(first);
          const kept = before.slice(rest.snapshot.index - snapshot.index, after - snapshot.index);
          disks.set(peer, { ...rest, entries: [...kept, ...entries] });
          return resolve(true);
        });
      });
    const send = (to: PeerId, message: Message) => {
      if (cutOff.has(peer) !== cutOff.has(to) || (faults && random.fraction() < 0.03)) return;
      const sent = tamper(message);
      clock.after(1 + random.fraction() * (faults && random.fraction() < 0.05 ? 400 : 20), () => {
        if (tabs.has(peer)) tabs.get(to)?.log.receive(peer, sent);
      });
    };
    const tab: Tab = {
      peer,
      list: [...disk.snapshot.state],
      places: new Map(disk.snapshot.state.map((call, place) => [keyOf(call), place])),
      waiting: new Map(),
      log: new Raft<Call, List>(
        {
          self: peer,
          clock,
          random,
          send,
          persist,
          changed: () => undefined,
          installed: ({ state }) => {
            tab.list = [...state];
            tab.places = new Map(state.map((call, place) => [keyOf(call), place]));
          },
          committed: ({ body }, index) => {
            if (body !== null) {
              const key = keyOf(body);
              if (doesAgain || !tab.places.has(key)) tab.places.set(key, tab.list.push(body) - 1);
              tab.waiting.get(key)?.(tab.places.get(key)!);
            }
            const state = `${tab.list.length} ${JSON.stringify(tab.list.at(-1))}`;
            if ((states.get(index) ?? state) !== state)
              differences.push(`Two members differ at ${index}.`);
            states.set(index, state);
            const { list } = tab;
            if (index % 40 === 0) tab.log.compact(index, [...list]);
          },
        },
        disk,
      ),
    };
    tabs.set(peer, tab);
    return tab;
  };
  for (let i = 0; i < 3; i++) add();

  const call = async (caller: number) => {
    for (let number = 1; clock.now() < 61_000; number++) {
      const began = clock.now();
      const place = await new Promise<number>((resolve) => {
        const attempt = () => {
          const tab = pick([...tabs.values()].filter(({ log }) => log.isLeader));
          let open = true;
          const again = clock.after(300 + random.fraction() * 300, () => {
            open = false;
            attempt();
          });
          if (tab === undefined) return;
          tab.waiting.set(keyOf({ caller, number }), (at) => {
            if (!open || tabs.get(tab.peer) !== tab) return;
            again();
            resolve(at);
          });
          tab.log.append({ caller, number });
        };
        attempt();
      });
      done.push({ caller, number, place, began, ended: clock.now() });
      await new Promise<void>((resolve) => void clock.after(random.fraction() * 100, resolve));
    }
  };
  const calling = Promise.all([1, 2, 3].map(call));

  /** As in the service, a member that is gone is replaced by a new one. */
  const mend = () => {
    clock.after(200, mend);
    const primary = [...tabs.values()].find(({ log, peer }) => log.isLeader && !cutOff.has(peer));
    if (primary === undefined) return;
    const { log } = primary;
    const gone = log.members.find((peer) => !tabs.has(peer));
    if (gone !== undefined && log.members.length > 2)
      return void log.reconfigure(log.members.filter((peer) => peer !== gone));
    const fresh = [...tabs.values()].find(
      ({ peer }) => !log.members.includes(peer) && !cutOff.has(peer),
    );
    if (log.members.length >= 3 || fresh === undefined) return;
    log.setLearner(fresh.peer);
    if (log.hasCaughtUp(fresh.peer)) log.reconfigure([...log.members, fresh.peer]);
  };
  mend();
  const strike = () => {
    if (!faults) return;
    clock.after(1_500 + random.fraction() * 4_000, strike);
    const primary = [...tabs.values()].find(({ log }) => log.isLeader);
    // One at a time: if a majority of a configuration is gone for good, the log cannot continue.
    const named = primary?.log.members.join();
    const isWhole =
      primary?.log.members.length === 3 &&
      primary.log.members.every((peer) => tabs.get(peer)?.log.members.join() === named);
    if (random.fraction() < 0.4) {
      const share = pick([0.5, 1]);
      for (const { peer, log } of [...tabs.values()].filter(() => random.fraction() < share)) {
        log.stop();
        add(peer);
        restarts++;
      }
    } else if (random.fraction() < 0.5 && isWhole && cutOff.size === 0) {
      const victim = random.fraction() < 0.7 ? primary : tabs.get(pick(primary.log.members))!;
      victim.log.stop();
      tabs.delete(victim.peer);
      add();
    } else if (cutOff.size > 0) cutOff.clear();
    else
      cutOff.add(
        primary !== undefined && random.fraction() < 0.7 ? primary.peer : pick([...tabs.keys()]),
      );
  };
  clock.after(1_000, strike);
  clock.after(55_000, () => {
    faults = false;
    cutOff.clear();
  });
  await clock.finish(calling, 120_000);
  await clock.advance(5 * electionTimeoutMsMin);
  return { done, tabs: [...tabs.values()], made, restarts, differences };
}

/** What is wrong with the history; '' if it is linearizable. */
function fault({ done, tabs, differences }: Awaited<ReturnType<typeof minute>>): string {
  if (differences.length > 0) return differences[0]!;
  const primary = tabs.find(({ log }) => log.isLeader);
  if (primary === undefined) return 'Nobody leads.';
  const { list } = primary;
  if (new Set(list.map(keyOf)).size !== list.length) return 'A call was done twice.';
  const lost = done.find(
    (call) => list[call.place] === undefined || !same(list[call.place]!, call),
  );
  if (lost !== undefined) return `Call ${keyOf(lost)} was answered and is not at its place.`;
  let begunLast = -Infinity;
  for (const { began, ended } of done.toSorted((a, b) => a.place - b.place)) {
    if (ended < begunLast) return 'A call stands before one that was answered before it began.';
    begunLast = Math.max(begunLast, began);
  }
  return '';
}

const judged = async (seed: string, faults?: Faults) => {
  try {
    return fault(await minute(seed, faults));
  } catch (error) {
    return String(error);
  }
};
const seeds = Array.from({ length: Number(process.env['SEEDS'] ?? 12) }, (_, i) => `seed ${i}`);

test('stays linearizable under crashes, partitions and delays', async () => {
  const first = await minute('seed 0');
  expect(first.done.length).toBeGreaterThan(200);
  expect(first.made).toBeGreaterThan(3);
  expect(first.restarts).toBeGreaterThan(3);
  for (const seed of seeds) expect([seed, await judged(seed)]).toEqual([seed, '']);
});

test('the checker catches a leader that was elected without all acknowledged entries', async () => {
  const isBlind = (message: Message): Message =>
    message.t === 'request-vote' ? { ...message, last: { term: 1e6, index: 1e6 } } : message;
  const found = await Promise.all(seeds.map((seed) => judged(seed, { tamper: isBlind })));
  expect(found.filter((what) => what !== '').length).toBeGreaterThan(0);
});

test('the checker catches a call that was applied twice', async () => {
  const found = await Promise.all(
    seeds.slice(0, 5).map((seed) => judged(seed, { doesAgain: true })),
  );
  expect(found.filter((what) => what !== '').length).toBeGreaterThan(0);
});

test('the checker catches members that lose their entries', async () => {
  const found = await Promise.all(
    seeds.slice(0, 3).map((seed) => judged(seed, { recall: (disk) => ({ ...disk, entries: [] }) })),
  );
  expect(found).toContainEqual(expect.stringMatching(/differ|not at its place/));
});

test('a vote is sent only once it is on disk, and binds the member after a restart', async () => {
  const clock = new VirtualClock();
  const [self, first, second] = [peerOf(1), peerOf(2), peerOf(3)];
  let disk: PersistentState<string, null> = initial({
    index: 0,
    term: 0,
    members: [self, first, second],
    state: null,
  });
  const sent: RaftMessage<string, null>[] = [];
  const ignore = () => undefined;
  const persist = (state: typeof disk) =>
    new Promise<boolean>(
      (resolve) => void clock.after(100, () => resolve(Boolean((disk = state)))),
    );
  const deps = {
    self,
    clock,
    random: seededRandom(self),
    persist,
    committed: ignore,
    installed: ignore,
    changed: ignore,
  };
  const start = () =>
    new Raft<string, null>({ ...deps, send: (_, message) => void sent.push(message) }, disk);
  const request = {
    t: 'request-vote',
    term: 1,
    last: { term: 0, index: 0 },
    isPreVote: false,
    isTransfer: false,
  } as const;
  const before = start();
  before.receive(first, request);
  await clock.advance(99);
  expect(sent).toEqual([]);
  await clock.advance(2);
  before.stop();
  start().receive(second, request);
  await clock.advance(200);
  expect(sent).toMatchObject([{ voteGranted: true }, { voteGranted: false }]);
});

test('replaces a killed primary within two seconds, and does not respond without a majority', async () => {
  const clock = new VirtualClock();
  const tabs = new Map<PeerId, Raft<string, null>>();
  const members = [1, 2, 3].map(peerOf);
  for (const self of members) {
    const send = (to: PeerId, message: RaftMessage<string, null>) =>
      void clock.after(5, () =>
        tabs.has(self) ? tabs.get(to)?.receive(self, message) : undefined,
      );
    const needs = {
      self,
      clock,
      random: seededRandom(self),
      persist: () => Promise.resolve(true),
      send,
      committed: () => undefined,
      installed: () => undefined,
      changed: () => undefined,
    };
    tabs.set(
      self,
      new Raft<string, null>(needs, initial({ index: 0, term: 0, members, state: null })),
    );
  }
  const leader = () => [...tabs.values()].find(({ isLeader: leads }) => leads);
  const kill = () => {
    const found = [...tabs].find(([, { isLeader: leads }]) => leads)!;
    found[1].stop();
    tabs.delete(found[0]);
  };
  await clock.until(() => leader() !== undefined, 2_000);
  kill();
  await clock.until(() => leader() !== undefined, 2_000);
  const left = leader()!;
  [...tabs]
    .filter(([, log]) => log !== left)
    .forEach(([peer, log]) => (log.stop(), tabs.delete(peer)));
  const before = left.commitIndex;
  left.append('a call');
  await clock.advance(10_000);
  expect(left.isLeader).toBe(false);
  expect(left.commitIndex).toBe(before);
});
