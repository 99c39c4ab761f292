// The tracker with full kernels: the service, the port and the server's core together.
import { expect, onTestFinished, test, vi } from 'vitest';
import { hexOf } from '../../lib/bytes/bytes.ts';
import { sha256 } from '@noble/hashes/sha2.js';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import { jobId, type GroupId } from '../../lib/ids.ts';
import { networkIdOf } from '../../lib/identity/network-key-derivation.ts';
import { unwrap } from '../../lib/outcome.ts';
import { trackerContract, type GroupDemand } from '../../protocol/contracts/tracker.ts';
import { recoveryMs } from '../services/tracker/group-finder.ts';
import type { MemoryDirectoryOptions } from '../testing/memory-directory.ts';
import { testDigest } from '../testing/test-crypto.ts';
import { TestGroup, type StartOptions } from '../testing/test-group.ts';

async function network(tabCount: number, directory: MemoryDirectoryOptions) {
  const world = new TestGroup({ seed: 'tracker', script: () => 'hang', directory });
  const { clock } = world;
  const start = async (name: string, options?: StartOptions) => {
    const tab = await world.start(name, options);
    onTestFinished(() => expect(tab.bugs).toEqual([]));
    const { bus, self } = tab.kernel;
    return {
      ...tab,
      bus,
      peer: self.peer,
      group: () => self.group(),
      async announce(keys: string[], shared = false, owner = 'test') {
        await bus.ask(trackerContract.announceKeys, { owner, keys, shared });
        await clock.advance(300);
      },
      lookup: async (key: string) =>
        unwrap(await clock.finish(bus.ask(trackerContract.findGroups, { key }))).body,
      contacts: async (group: GroupId) =>
        unwrap(await clock.finish(bus.ask(trackerContract.getContacts, { group }))).body,
      demand: (...digits: string[]) =>
        bus.ask(trackerContract.setDemand, {
          jobs: digits.map((digit) => jobId(digit.repeat(64))),
        }),
      async subscribe() {
        const lists: GroupDemand[][] = [];
        bus.watch(trackerContract, 'demand', ({ groups }) => lists.push(groups));
        await bus.ask(trackerContract.subscribeToDemand, { subscribed: true });
        await clock.advance(300);
        return lists;
      },
    };
  };
  const tabs: Awaited<ReturnType<typeof start>>[] = [];
  for (let i = 0; i < tabCount; i++) tabs.push(await start(`tab ${i}`));
  await clock.advance(5_000);
  return {
    world,
    clock,
    directory: world.directory,
    start,
    tabs,
    first: tabs[0]!,
    last: tabs.at(-1)!,
  };
}

test('a tab that has just started finds a key, announcer first, until it is withdrawn', async () => {
  const { first, start } = await network(3, { groupPeersMax: 3, delayMs: 40 });
  await first.announce(['a', 'b']);
  const fresh = await start('fresh');
  const found = {
    online: true,
    groups: [
      { group: first.group(), contacts: [first.peer, expect.any(String), expect.any(String)] },
    ],
  };
  expect(await fresh.lookup('a')).toEqual(found);
  expect(await first.lookup('a')).toEqual({ online: true, groups: [] });
  await first.announce(['b']);
  expect(await fresh.lookup('a')).toEqual({ online: true, groups: [] });
  expect(await fresh.lookup('b')).toEqual(found);
});

test('three members announce shared keys, and others take over after a crash or a split', async () => {
  const { tabs, first, last, directory, world, clock } = await network(9, { groupPeersMax: 8 });
  for (const tab of tabs.slice(0, 8)) await tab.announce(['a'], true);
  expect(directory.tracker.keyCount).toBe(3);
  for (const tab of tabs.slice(0, 3)) await world.crash(tab);
  await clock.advance(300);
  expect(directory.tracker.keyCount).toBe(3);
  directory.split(first.group());
  await clock.advance(300);
  expect(directory.tracker.keyCount).toBe(5);
  expect((await last.lookup('a')).groups).toHaveLength(2);
});

test('tabs without a tracker come last among the contacts', async () => {
  const { first, start, clock } = await network(1, {});
  for (let i = 0; i < 5; i++) await start(`older ${i}`, { without: ['tracker'] });
  await clock.advance(100);
  for (let i = 0; i < 5; i++)
    expect((await first.contacts(first.group())).contacts[0]).toBe(first.peer);
});

test('keys and merges survive a restart, and no group is reported gone during recovery', async () => {
  const { tabs, first, last, directory, world, clock } = await network(5, { groupPeersMax: 2 });
  const [merged, into] = [first.group(), tabs[2]!.group()];
  for (const tab of [tabs[1]!, tabs[3]!]) await world.crash(tab);
  await first.announce(['a']);
  directory.merge(merged, into);
  expect(await last.contacts(merged)).toMatchObject({ group: into, online: true });
  await clock.advance(15_000);
  directory.down();
  expect(await last.contacts(merged)).toMatchObject({
    group: into,
    contacts: expect.arrayContaining([first.peer]),
    online: false,
  });
  expect(await last.lookup('unknown')).toMatchObject({ groups: [{ group: into }], online: false });
  directory.up();
  await clock.advance(500);
  expect(await last.contacts(merged)).toMatchObject({ group: into, online: true });
  expect(await last.lookup('a')).toMatchObject({ groups: [{ group: into }], online: true });
  for (const tab of [first, tabs[2]!]) await world.crash(tab);
  expect(await last.contacts(into)).toMatchObject({ online: false });
  await clock.advance(recoveryMs);
  expect(await last.contacts(into)).toEqual({ group: into, contacts: [], online: true });
});

test("at a quota each owner's first keys are announced, and the rest follow when there is room", async () => {
  const trackerLimits = {
    trackerKeysMax: 4,
    trackerKeysPerAddressMax: 4,
    trackerKeysGuaranteed: 0,
  };
  const { first, last, clock } = await network(2, { groupPeersMax: 1, trackerLimits });
  const found = async () => {
    const keys = [];
    for (const key of ['a', 'b', 'c', 'z'])
      if ((await last.lookup(key)).groups.length > 0) keys.push(key);
    return keys;
  };
  await last.announce(['x', 'y']);
  await first.announce(['a', 'b', 'c']);
  await first.announce(['z'], false, 'another owner');
  expect(await found()).toEqual(['a', 'z']);
  await last.announce([]);
  await clock.advance(61_000);
  expect(await found()).toEqual(['a', 'b', 'c', 'z']);
});

test('a burst of lookups is paced, and all are answered', async () => {
  const { first, clock } = await network(1, {});
  const began = clock.now();
  const lookups = Array.from({ length: 160 }, (_, i) =>
    first.bus.ask(trackerContract.findGroups, { key: `key ${i}` }),
  );
  expect(
    (await clock.finish(Promise.all(lookups))).every((reply) => unwrap(reply).body.online),
  ).toBe(true);
  expect(clock.now() - began).toBeGreaterThan(1_900);
});

test('networks do not see each other, and hash the same key differently', async () => {
  const { first, start, directory } = await network(1, {});
  const networkKey = new Uint8Array(32).fill(7);
  const insider = await start('insider', {
    network: { networkKey, network: await networkIdOf(testDigest.sha256, networkKey) },
  });
  for (const tab of [first, insider]) await tab.announce(['a']);
  expect(new Set(directory.tracker.snapshot().flatMap(({ change }) => change.add)).size).toBe(2);
  expect((await first.contacts(insider.group())).contacts).toEqual([]);
});

test('the name of a private network reveals neither its key nor how it hashes keys', async () => {
  const networkKey = new Uint8Array(32).fill(7);
  const name = await networkIdOf(testDigest.sha256, networkKey);
  expect.soft(name).not.toContain(hexOf(networkKey));
  const { first, start, directory } = await network(1, {});
  const insider = await start('insider', { network: { networkKey, network: name } });
  for (const tab of [first, insider]) await tab.announce(['a']);
  const seen = directory.tracker.snapshot().flatMap(({ change }) => change.add);
  const guess = (salt: string) => hexOf(sha256(encodeWire([salt, 'a'])), 0, 16);
  expect(seen).toContain(guess(first.bus.self.network));
  expect(seen).not.toContain(guess(name));
});

test('only differences are sent', async () => {
  const { first, directory } = await network(1, {});
  await first.announce(['a', 'b']);
  const receive = vi.spyOn(directory.tracker, 'receive');
  await first.announce(['c', 'b', 'a']);
  expect(
    receive.mock.calls.map(([, request]) => request).filter(({ type }) => type === 'announce'),
  ).toEqual([{ type: 'announce', change: { add: [expect.any(String)] } }]);
});

test('demand is pushed within 200 ms, changes version with its jobs, and outlasts an outage', async () => {
  const { first, last, clock, directory } = await network(2, { groupPeersMax: 1, delayMs: 40 });
  const lists = await last.subscribe();
  await Promise.all([first.demand('a'), last.demand('c')]);
  await clock.advance(200);
  const before = lists.at(-1)!;
  expect(before).toMatchObject([{ group: first.group() }]);
  directory.down();
  await first.demand('a', 'b');
  await clock.advance(1_000);
  expect(lists.at(-1)).toBe(before);
  directory.up();
  await clock.advance(1_000);
  expect(lists.at(-1)![0]!.version).not.toBe(before[0]!.version);
  await first.demand();
  await clock.advance(200);
  expect(lists.at(-1)).toEqual([]);
});

test('any group is counted in the census, and can be dialled for its status', async () => {
  const { tabs, first, last, world, clock } = await network(10, { groupPeersMax: 1 });
  await world.donate(first, 1);
  const job = await world.submit(first, 1, undefined, false);
  await clock.advance(6_000);
  const { census } = unwrap(await clock.finish(last.bus.ask(trackerContract.getCensus, {}))).body;
  expect(census?.totals).toEqual({
    groups: tabs.length,
    members: tabs.length,
    donors: 1,
    cores: 1,
    busy: 1,
    jobs: 1,
  });
  for (const tab of tabs) {
    const peer = (await tab.contacts(first.group())).contacts[0]!;
    const status = unwrap(
      await clock.finish(tab.bus.ask(trackerContract.getGroupStatus, {}, { peer })),
    ).body;
    expect(status).toMatchObject({
      members: [{ peer: first.peer }],
      jobs: [{ id: job, home: true }],
    });
  }
});
