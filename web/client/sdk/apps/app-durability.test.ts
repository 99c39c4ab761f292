// Apps outlive the tabs that keep them: full kernels on a virtual clock, whose stores survive a
// crash.
import { expect, test } from 'vitest';
import { soakTest } from '../../../../e2e/harness/soak-test.ts';
import type { PeerId } from '../../../lib/ids.ts';
import { failure, unwrap } from '../../../lib/outcome.ts';
import type { Storage } from '../../../platform/ports.ts';
import { appsContract } from '../../../protocol/contracts/apps.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { hostTestApp, upTo } from '../testing/hosted-app.ts';
import { impostor } from '../testing/impostor.ts';

type World = Awaited<ReturnType<typeof hostTestApp>>;

/** 20 calls that are in a snapshot, and 10 that are only in the log. */
async function written({ app, done, clock }: World) {
  for (const n of upTo(20)) await done(app.call(n));
  await clock.advance(35_000);
  for (const n of upTo(10)) await done(app.call(20 + n));
}

async function closeAll({ group, owner, donors }: World) {
  // At the same instant, so that no keeper is replaced in between.
  for (const { peer } of donors) group.network.crash(peer);
  for (const tab of [owner, ...donors]) await group.crash(tab);
}

const keepersOf = ({ app, donors }: World) =>
  app.info!.members.flatMap((member) => donors.filter(({ peer }) => peer === member));
const logKeys = async ({ storage }: { storage: Storage }) =>
  unwrap(await storage.keys('meta', 'raft/')).filter((key) => !key.endsWith('legacy'));

test('any majority wakes the app without its owner, even if the tabs were closed one after the other', async () => {
  const world = await hostTestApp(3);
  const { app, done, clock, group, owner, start } = world;
  await written(world);
  const [last, ...early] = keepersOf(world);
  for (const tab of [owner, ...early, last!]) {
    await done(tab.kernel.stop());
    await clock.advance(10_000);
  }
  await clock.advance(3_600_000);
  const back = [await start(early[0]!.name), await start(early[1]!.name)];
  expect(await done(back[0]!.lull.app(app.id).call('all'))).toEqual(upTo(30));
  for (const tab of back) await group.crash(tab);
  await start(early[0]!.name);
  expect(await done((await start(last!.name)).lull.app(app.id).call(31))).toBe(31);
});

soakTest(
  'in a large group, the members wake the app without the holders of its snapshot slices',
  async () => {
    const world = await hostTestApp(7);
    const { app, done, clock, start } = world;
    for (const n of upTo(12)) await done(app.call(String(n).repeat(60_000)));
    await clock.advance(300_000);
    const keepers = keepersOf(world);
    await closeAll(world);
    await start(keepers[1]!.name);
    expect(await done((await start(keepers[2]!.name)).lull.app(app.id).call('size'))).toBe(12);
  },
);

test('members that come back into different groups find each other', async () => {
  const world = await hostTestApp(3, {}, 'first', 4);
  const { app, done, clock, start, donors } = world;
  await written(world);
  await closeAll(world);
  const back = [];
  for (const donor of donors) {
    for (const n of upTo(4)) await start(`visitor ${n} before ${donor.name}`);
    back.push(await start(donor.name));
    await clock.advance(3_000);
  }
  expect(new Set(back.map(({ bus }) => bus.self.group())).size).toBeGreaterThan(1);
  for (const { lull } of back) expect(await done(lull.app(app.id).call('all'))).toEqual(upTo(30));
  expect(await done((await start('stranger')).lull.app(app.id).call(31))).toBe(31);
});

test('a store node votes without running the app, and wakes it with a single donor', async () => {
  const world = await hostTestApp(3);
  const { app, done, clock, start, group } = world;
  const store = await start('store', { profileRole: 'store' });
  await clock.until(
    () => app.info!.members.includes(store.peer) && app.info!.members.length === 3,
    30_000,
  );
  const [, stale] = keepersOf(world);
  await group.crash(world.donors.find((donor) => !keepersOf(world).includes(donor))!);
  await group.crash(stale!);
  await written(world);
  for (const tab of [world.owner, world.primary(), store]) await group.crash(tab);
  // Only the store node has the calls, so it must win the election, and then hand over.
  const [again, donor] = [await start('store', { profileRole: 'store' }), await start(stale!.name)];
  expect(await done(donor.lull.app(app.id).call('all'))).toEqual(upTo(30));
  expect([store.sandbox.alive(), again.sandbox.alive()]).toEqual([0, 0]);
});

test('a store that has lost its disk has no vote, and joins as a new member', async () => {
  const world = await hostTestApp(3);
  const { app, done, clock, start, group, owner } = world;
  await done(app.call('first'));
  const [leader, wiped, stale] = keepersOf(world);
  await group.crash(stale!);
  await done(app.call('second'));
  for (const tab of [leader!, wiped!]) await group.crash(tab);
  await start(stale!.name);
  const fresh = await start('donor anew', { identityOf: wiped!.name });
  await expect(done(app.call('all'))).rejects.toThrow(/keepers is unreachable/);
  await start(leader!.name);
  await clock.until(
    () => app.info!.members.includes(fresh.peer) && app.info!.members.length === 3,
    30_000,
  );
  expect(await done(owner.lull.app(app.id).call('all'))).toEqual(['first', 'second']);
});

test('a member that was replaced while it was away discards its log, and so do all when the app ends', async () => {
  const world = await hostTestApp(4);
  const { app, done, clock, start, group, donors } = world;
  await done(app.call(1));
  const away = keepersOf(world)[1]!;
  await group.crash(away);
  await clock.until(() => !app.info!.members.includes(away.peer), 20_000);
  expect(await logKeys(away)).not.toEqual([]);
  await start(away.name);
  await clock.until(async () => (await logKeys(away)).length === 0, 20_000);
  await done(app.end());
  await clock.advance(2_000);
  expect((await Promise.all(donors.map(logKeys))).flat()).toEqual([]);
});

test('a stranger cannot make a returning member discard its log', async () => {
  const world = await hostTestApp(3);
  const { app, done, clock, start, donors, owner } = world;
  await written(world);
  const told = unwrap(
    await done(owner.bus.ask(appsContract.getAnnouncement, { app: app.id })),
  ).body;
  await closeAll(world);
  const [member, stranger] = [await start(donors[0]!.name), await start('stranger')];
  await clock.advance(2_000);
  const status = {
    ...told.standing!,
    term: 99,
    primary: stranger.peer,
    members: [stranger.peer],
  };
  const { peer } = member;
  for (const claim of [status, { ...status, index: 100, state: null }])
    unwrap(
      await done(
        stranger.bus.ask(appsContract.announceApp, { ...told, standing: claim }, { peer }),
      ),
    );
  const message = {
    t: 'install-snapshot',
    term: 99,
    snapshot: { term: 99, index: 99, members: status.members, state: null },
  } as const;
  stranger.bus.tell(
    appsContract.sendRaftMessage,
    { app: app.id, history: 1, message, recipient: donors[0]!.peer },
    peer,
  );
  await clock.advance(20_000);
  await start(donors[1]!.name);
  expect(await done(member.lull.app(app.id).call('all'))).toEqual(upTo(30));
});

/**
 * Replaces the keepers one by one, until none that the owner named is left. Returns the new ones.
 */
async function replaceKeepers(
  { group, clock, start, app }: World,
  keepers: readonly World['owner'][],
) {
  const successors = [];
  for (const keeper of keepers) {
    const next = await start(`donor after ${keeper.name}`);
    await group.crash(keeper);
    const members = () => next.lull.app(app.id).info?.members ?? [];
    await clock.until(
      () => members().includes(next.peer) && !members().includes(keeper.peer),
      30_000,
    );
    successors.push(next);
  }
  return successors;
}

test('a stranger who claims to keep the app while no keeper is online gets neither calls nor the restart', async () => {
  const world = await hostTestApp(3);
  const { app, done, start, donors, owner } = world;
  await written(world);
  const told = unwrap(
    await done(owner.bus.ask(appsContract.getAnnouncement, { app: app.id })),
  ).body;
  await closeAll(world);
  const calls: unknown[] = [];
  const stranger = await start('stranger', { services: impostor(told, calls) });
  const [again, caller] = [await start('owner'), await start('caller')];
  const claim = unwrap(
    await done(stranger.bus.ask(appsContract.getAnnouncement, { app: app.id })),
  ).body;
  for (const { peer } of [again, caller])
    unwrap(await done(stranger.bus.ask(appsContract.announceApp, claim, { peer })));
  await expect(done(caller.lull.app(app.id).call('secret'))).rejects.toThrow(
    /keepers is unreachable/,
  );
  await expect(done(again.lull.app(app.id).restart())).rejects.toThrow(
    /No keeper of this app is online/,
  );
  expect(calls).toEqual([]);
  for (const { name } of donors) await start(name);
  expect(await done(caller.lull.app(app.id).call('all'))).toEqual(upTo(30));
});

test('keepers whom the owner has never seen prove themselves to a caller, and to the owner at a restart', async () => {
  const world = await hostTestApp(3);
  const { app, done, start, group, donors, owner } = world;
  await done(app.call(1));
  await group.crash(owner);
  const successors = await replaceKeepers(world, await replaceKeepers(world, donors));
  expect(await done((await start('caller')).lull.app(app.id).call(2))).toBe(2);
  await world.clock.advance(1_000);
  await closeAll({ ...world, donors: successors });
  await start(successors[0]!.name);
  const again = (await start('owner')).lull.app(app.id);
  await done(again.restart());
  expect(await done(again.call('all'))).toEqual([1, 2]);
});

test('a certificate is valid only for its holder, and the owner shortens its chain', async () => {
  const world = await hostTestApp(3);
  const { app, done, start, group, clock, owner, donors } = world;
  await group.crash(owner);
  await replaceKeepers(world, await replaceKeepers(world, donors));
  const donor = await start('donor without a place');
  const [peer] = (await done(donor.lull.app(app.id).find())).members as PeerId[];
  const ofPrimary = async () =>
    unwrap(await done(donor.bus.ask(appsContract.getCertificate, { app: app.id }, { peer: peer! })))
      .body;
  const certificate = await ofPrimary();
  const told = unwrap(
    await done(donor.bus.ask(appsContract.getAnnouncement, { app: app.id })),
  ).body;
  unwrap(await done(donor.bus.ask(appsContract.recruitKeeper, { app: told.app })));
  const stolen = await done(
    donor.bus.ask(appsContract.storeCertificate, { app: app.id, certificate }),
  );
  expect(stolen).toMatchObject({
    fault: { message: 'The certificate chain does not lead to the owner of the app.' },
  });
  expect(certificate.links.length).toBeGreaterThan(1);
  await start('owner');
  await clock.advance(35_000);
  expect((await ofPrimary()).links).toMatchObject([{ issuer: owner.bus.self.identity }]);
});

test('a member that comes back and knows none of the remaining members joins them', async () => {
  const world = await hostTestApp(3);
  const { app, done, start, group, clock, owner, donors } = world;
  await done(app.call(1));
  await group.crash(owner);
  const [gone, other] = await replaceKeepers(world, donors);
  await group.crash(gone!);
  const back = await start(donors[0]!.name);
  await clock.until(() => other!.lull.app(app.id).info!.members.includes(back.peer), 30_000);
  expect(await done(back.lull.app(app.id).call('all'))).toEqual([1]);
});

test('a call gets no response while the disk is full, and the app reports why', async () => {
  const world = await hostTestApp(1);
  const { app, done, start, group, donors } = world;
  await done(app.call(1));
  await group.crash(donors[0]!);
  const disk = { isFull: false };
  const storage = (real: Storage): Storage => ({
    ...real,
    write: (ops) =>
      disk.isFull ? Promise.resolve(failure('storage', 'No room.')) : real.write(ops),
  });
  await start(donors[0]!.name, { storage });
  expect(await done(app.call(2))).toBe(2);
  disk.isFull = true;
  await expect(done(app.call(3))).rejects.toThrow(/log cannot be written. No room/);
  disk.isFull = false;
  expect(await done(app.call('all'))).toEqual([1, 2, 3]);
});

test('a restart is refused while no log is online, then uses the best log and fences the others', async () => {
  const world = await hostTestApp(5, { replicas: 5 });
  const { app, done, clock, start, group, owner } = world;
  await written(world);
  const [ahead, best, stale, ...rest] = keepersOf(world);
  await group.crash(stale!);
  await done(app.configure({ access: 'invited' }));
  await done(app.call(31));
  for (const tab of [owner, ahead!, best!, ...rest]) await group.crash(tab);
  const again = (await start('owner')).lull.app(app.id);
  await expect(done(again.restart())).rejects.toThrow(/No keeper of this app is online/);
  const [guest] = [await start(stale!.name), await start(best!.name)];
  await done(again.restart());
  expect(await done(again.call(32))).toBe(32);
  await expect(done(guest.lull.app(app.id).call('all'))).rejects.toThrow(/invited/);
  for (const { name } of [ahead!, ...rest]) await start(name);
  await clock.until(() => again.info!.members.length === 5, 60_000);
  await done(again.restart());
  expect(await done(again.call('all'))).toEqual(upTo(32));
});

test('a premature restart can be undone, and so can the undo', async () => {
  const world = await hostTestApp(3);
  const { app, done, clock, start, group } = world;
  const [ahead, other, stale] = keepersOf(world);
  await done(app.call('x'.repeat(100_000)));
  await clock.advance(35_000);
  await group.crash(stale!);
  await done(app.call('in a snapshot'));
  await clock.advance(35_000);
  await done(app.call('in the log'));
  for (const tab of [ahead!, other!]) await group.crash(tab);
  await start(stale!.name);
  await done(app.restart());
  const back = [await start(ahead!.name), await start(other!.name)];
  await clock.until(() => back.every(({ peer }) => app.info!.members.includes(peer)), 30_000);
  const calls = async () => ((await done(app.call('all'))) as string[]).slice(1);
  await done(app.call('later'));
  await clock.advance(100_000);
  expect([app.info!.history, await calls()]).toEqual([2, ['later']]);
  expect(app.info!.warning).toMatch(/^History 1 has calls/);
  await done(app.restart({ history: 1 }));
  expect(await calls()).toEqual(['in a snapshot', 'in the log']);
  await clock.advance(100_000);
  await done(app.restart({ history: 2 }));
  expect(await calls()).toEqual(['later']);
  await expect(done(app.restart({ history: 9 }))).rejects.toThrow(/no history 9/);
  await done(app.end());
  await clock.advance(2_000);
  expect((await Promise.all(back.map(logKeys))).flat()).toEqual([]);
});

test('calls that an old majority answers after a restart are reported, also by later keepers', async () => {
  const world = await hostTestApp(3);
  const { app, done, clock, start, group, owner } = world;
  await done(app.call('before'));
  await clock.advance(1_000);
  const [first, second, chosen] = keepersOf(world);
  for (const tab of [first!, second!]) await group.crash(tab);
  await clock.advance(10_000);
  await done(app.restart());
  for (const tab of [owner, chosen!]) await group.crash(tab);
  const isolated = [await start(first!.name), await start(second!.name)];
  expect(await done(isolated[0]!.lull.app(app.id).call('in the old history'))).toBe(2);
  for (const tab of isolated) await group.crash(tab);
  const [founder, again] = [await start(chosen!.name), (await start('owner')).lull.app(app.id)];
  const successors = [await start('donor a'), await start('donor b')];
  await clock.advance(30_000);
  expect([await done(again.call('all')), again.info!.warning]).toEqual([['before'], '']);
  const late = await start(first!.name);
  await clock.until(() => again.info!.warning.startsWith('History 1 has calls'), 30_000);
  await clock.advance(15_000);
  for (const tab of [late, founder]) await group.crash(tab);
  await clock.advance(15_000);
  expect(successors.map(({ peer }) => peer)).toContain(again.info!.members[0]);
  expect(again.info).toMatchObject({ problem: '', warning: expect.stringMatching(/--history 1/) });
});

test.each([false, true])(
  'a returning log without further calls is not reported (fromSnapshot: %s)',
  async (fromSnapshot) => {
    const world = await hostTestApp(3);
    const { app, done, clock, start, group } = world;
    await done(app.call(1));
    await clock.advance(fromSnapshot ? 35_000 : 1_000);
    const gone = keepersOf(world).slice(fromSnapshot ? 0 : 1);
    for (const { peer } of gone) group.network.crash(peer);
    for (const tab of gone) await group.crash(tab);
    await start('donor a');
    await done(app.restart({ fromSnapshot }));
    await start('donor b');
    await clock.advance(20_000);
    for (const { name } of gone) await start(name);
    await clock.advance(40_000);
    expect([await done(app.call('size')), app.info!.history, app.info!.warning]).toEqual([
      1,
      2,
      '',
    ]);
  },
);

test('a restart does not return to a fenced log unless requested', async () => {
  const world = await hostTestApp(2, { replicas: 1 });
  const { app, done, group, primary, start, clock } = world;
  await written(world);
  const first = primary();
  await group.crash(first);
  await done(app.restart({ fromSnapshot: true }));
  await done(app.call('later'));
  await group.crash(primary());
  await start(first.name);
  await clock.advance(2_000);
  await expect(done(app.restart())).rejects.toThrow(/Or go back to history 1/);
  await done(app.restart({ history: 1 }));
  expect(await done(app.call('all'))).toEqual(upTo(30));
});

test('the owner can restart from the last snapshot when all keepers are permanently gone', async () => {
  const world = await hostTestApp(2, { replicas: 1 });
  const { app, done, group, primary } = world;
  await written(world);
  await group.crash(primary());
  await expect(done(app.restart())).rejects.toThrow(/fromSnapshot/);
  await done(app.restart({ fromSnapshot: true }));
  expect(await done(app.call('all'))).toEqual(upTo(20));
});

test('an app of a release without logs on disk restarts from its snapshot', async () => {
  const world = await hostTestApp(1);
  const { app, done, start, owner, donors } = world;
  await written(world);
  await closeAll(world);
  for (const { storage } of [owner, ...donors])
    await storage.write(
      unwrap(await storage.keys('meta', 'raft/')).map((key) => ({
        table: 'meta',
        key,
        delete: true,
      })),
    );
  await start(donors[0]!.name);
  const again = (await start('owner')).lull.app(app.id);
  await done(again.restart());
  expect(await done(again.call('all'))).toEqual(upTo(20));
});

test('an unchanged state is not stored again, and a superseded one is dropped', async () => {
  const { app, done, clock, primary } = await hostTestApp(2);
  const states = async () => {
    await clock.advance(35_000);
    const { objects } = unwrap(
      await done(primary().bus.ask(blocksContract.listObjects, { of: 'all', max: 100 })),
    ).body;
    return objects.filter(({ size }) => size > 100_000).map(({ id }) => id);
  };
  await done(app.call('x'.repeat(100_000)));
  const first = await states();
  expect(first).toHaveLength(1);
  await done(app.call('size'));
  expect(await states()).toEqual(first);
  await done(app.call('more'));
  expect(await states()).toEqual([expect.not.stringMatching(first[0]!)]);
  await clock.until(() => app.info!.asleep, 60_000);
  expect(await done(app.call('size'))).toBe(2);
});

test('diverging replicas are reported automatically and reset to the state of the primary', async () => {
  const { app, done, clock, group, primary } = await hostTestApp(3);
  await done(app.call('drift'));
  const answered = await done(app.call('all'));
  await clock.until(() => app.info!.problem.includes('different states'), 35_000);
  await clock.advance(2_000);
  await group.crash(primary());
  expect(await done(app.call('all'))).toEqual(answered);
  await clock.advance(35_000);
  expect(app.info!.problem).toBe('');
});

test('an app with data outside its state gets a warning, and wakes from its log', async () => {
  const { app, done, clock } = await hostTestApp(1);
  await done(app.call('count'));
  await clock.until(() => app.info!.asleep, 90_000);
  expect(app.info!.problem).toMatch(/variables outside `state`/);
  expect(await done(app.call('count'))).toBe(2);
});

test('calls are answered promptly while the only core replays the log for a snapshot', async () => {
  const { primary, underLoad, clock } = await hostTestApp(1);
  Object.assign(primary().sandbox, { busyMs: 200, reportedMs: 200 });
  expect(await underLoad(() => clock.advance(120_000))).toBeLessThan(1_000);
});

const large = 'x'.repeat(125_000);

test.each([
  ['a call that was not the last', ['count', 1], 'count'],
  ['a read that follows its write', ['set', 'peek'], 'peek'],
  ['a variable that the engine cannot see', ['secret'], 'secret'],
])(
  'hidden state is found after the first snapshot, by %s, and a long log is kept for it',
  async (_, calls, read) => {
    const { app, done, clock } = await hostTestApp(1);
    await done(app.call(0));
    await clock.advance(35_000);
    for (const call of [...calls, ...upTo(36).map(() => large)]) await done(app.call(call));
    await clock.until(() => app.info!.asleep, 120_000);
    expect(app.info!.problem).toMatch(/behaves differently after a restore/);
    expect(await done(app.call(read))).toBe(2);
  },
);

test('unread variables survive sleep, and new settings that would lose them are refused', async () => {
  const { app, done, clock } = await hostTestApp(1);
  await done(app.call('note'));
  await clock.until(() => app.info!.asleep, 90_000);
  expect(app.info).toMatchObject({
    problem: '',
    warning: expect.stringMatching(/^Calls change `count`/),
  });
  expect(await done(app.call('peek'))).toBe(1);
  await expect(done(app.configure({ args: 1 }))).rejects.toThrow(/outside `state`.*left unchanged/);
  expect(await done(app.call('peek'))).toBe(1);
  await done(app.upgrade('mended'));
  await clock.until(() => app.info!.problem === '', 35_000);
});

test('a variable outside the state is reported within seconds', async () => {
  const { app, done, clock } = await hostTestApp(1);
  for (const call of [1, 'note']) await done(app.call(call));
  await clock.advance(3_000);
  expect(app.info!.warning).toMatch(/^Calls change `count`/);
});

test.each(['configure', 'upgrade'])(
  '%s leaves a warning if it resets a variable that was not reported yet',
  async (change) => {
    const { app, done, clock } = await hostTestApp(1);
    for (const call of [1, 'note']) await done(app.call(call));
    await done<unknown>(
      change === 'configure' ? app.configure({ args: 1 }) : app.upgrade('second'),
    );
    await clock.advance(40_000);
    expect(app.info!.warning).toContain('`count`');
  },
);

const limitStorage = ({ done }: World, { bus }: World['owner'], storageMiB: number) =>
  done(bus.ask(resourcesContract.setLimits, { storageMiB }));

test.each([1, 3])(
  'with %i replicas, logs stay within the storage limit, and the app resumes when a donor has capacity',
  async (replicas) => {
    const world = await hostTestApp(replicas, { replicas });
    const { app, done, donors, start } = world;
    // With three replicas, the primary has capacity but no majority.
    const limited = donors.filter((donor) => replicas === 1 || donor !== world.primary());
    for (const donor of limited) await limitStorage(world, donor, 3);
    let size = (await done(app.call('spoil'))) as number;
    const filling = async () => {
      while (size < 30) size = (await done(app.call(large))) as number;
    };
    await expect(filling()).rejects.toThrow(/storage limit is reached/);
    for (const { storage } of limited)
      expect((await storage.estimate()).usedBytes).toBeLessThan(3 * 2 ** 20);
    for (const n of upTo(limited.length)) await start(`donor with room ${n}`);
    expect(await done(app.call('size'))).toBe(size);
  },
);

test('calls in flight do not block the move of an app whose majority lowers its storage limit', async () => {
  const world = await hostTestApp(3);
  const { app, done, clock, donors, start } = world;
  let size = (await done(app.call('spoil'))) as number;
  const limited = donors.filter((donor) => donor !== world.primary());
  await done(app.call(large));
  for (const donor of limited) await limitStorage(world, donor, 0);
  const filling = async () => {
    while (size < 30) size = (await done(app.call(large))) as number;
  };
  await expect(filling()).rejects.toThrow(/storage limit is reached/);
  for (const n of upTo(2)) await start(`donor with room ${n}`);
  await clock.until(
    async () => (await Promise.all(limited.map(logKeys))).flat().length === 0,
    60_000,
  );
  expect(await done(app.call('size'))).toBeGreaterThanOrEqual(size);
});

test('a donor without spare storage is not chosen, and one who lowers the limit hands the app over', async () => {
  const world = await hostTestApp(2, { replicas: 1 });
  const { app, done, clock, primary, owner } = world;
  await done(app.call(1));
  const before = primary();
  await limitStorage(world, before, 0);
  await clock.until(async () => (await logKeys(before)).length === 0, 30_000);
  expect(await done(app.call('all'))).toEqual([1]);
  await limitStorage(world, primary(), 0);
  await expect(done(owner.lull.host('second'))).rejects.toThrow(/free storage/);
});

test('a group does not become idle until its app has ended', async () => {
  const { app, done, clock, donors } = await hostTestApp(3);
  const idle = donors.map(() => false);
  for (const [at, { kernel }] of donors.entries())
    kernel.bus.watch(membershipContract, 'pace', (pace) => (idle[at] = pace.idle));
  await clock.advance(25_000);
  expect(idle).not.toContain(true);
  await done(app.end());
  await clock.advance(25_000);
  expect(idle).not.toContain(false);
});
