// Apps through the public API, on full kernels with a virtual clock.
import { expect, test } from 'vitest';
import { abuseContract } from '../../../protocol/contracts/abuse.ts';
import { appsContract } from '../../../protocol/contracts/apps.ts';
import { groupsContract } from '../../../protocol/contracts/groups.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { FakeOperatorClient, signedAccess } from '../../../kernel/testing/fake-operator.ts';
import { TestGroup } from '../../../kernel/testing/test-group.ts';
import type { App } from '../../api/app-types.ts';
import { resolveAppLayers } from '../spec/resolve-layers.ts';
import { hostTestApp, upTo } from '../testing/hosted-app.ts';
import { lullOf } from '../testing/lull-of.ts';

const hashesOf = async (app: App) => (await app.copies()).map(({ hash }) => hash);

test('an upgrade and new settings reach all replicas under load, including later ones', async () => {
  const { app, done, underLoad } = await hostTestApp(4);
  await underLoad(async () => {
    expect(await done(app.upgrade('second'))).toEqual({ version: 2, from: 'state' });
    await done(app.configure({ args: 7, name: 'Renamed' }));
  });
  expect(app.info).toMatchObject({ version: 2, args: 7, name: 'Renamed' });
  const hashes = await done(hashesOf(app));
  expect(hashes).toEqual([hashes[0], hashes[0], hashes[0]]);
  await done(app.move());
  expect(await done(app.call('code'))).toEqual(['second', 7]);
});

test('a version that does not start is refused, and the old one keeps running', async () => {
  const { app, done, underLoad, donors } = await hostTestApp(2);
  await underLoad(async () => {
    await expect(done(app.upgrade('unloadable'))).rejects.toThrow(/SyntaxError.*left unchanged/);
    await expect(done(app.upgrade('choosy'))).rejects.toThrow(/not my kind of list/);
  });
  await expect(done(donors[0]!.lull.app(app.id).upgrade('mine'))).rejects.toThrow(/Only the owner/);
  expect(await done(app.call('code'))).toContain('first');
  expect(donors.map(({ sandbox }) => sandbox.alive())).toEqual([1, 1]);
});

test('by default, only invited callers may call, until their access is revoked', async () => {
  const { owner, done, start } = await hostTestApp(1);
  const app = await done(owner.lull.host('first'));
  const credential = await done(app.grant('guest'));
  await expect(done(app.grant('guest'))).rejects.toThrow('"guest" is already invited');
  const guest = await start('guest');
  const [plain, invited] = [guest.lull.app(app.id), guest.lull.app(app.id, { credential })];
  const [refused, answered] = await done(Promise.allSettled([plain.call('a'), invited.call('b')]));
  expect(refused).toMatchObject({
    reason: {
      code: 'refused',
      message: expect.stringMatching(/^The call was refused: .* Ask the owner for a credential/),
    },
  });
  expect(answered).toMatchObject({ value: 1 });
  await done(app.revoke('guest'));
  await expect(done(invited.call('c'))).rejects.toThrow(/revoked/);
  await done(app.allow('by name', guest.kernel.self.identity));
  expect(await done(plain.call('all'))).toEqual(['b']);
  expect(app.info!.callers).toEqual(['by name']);
});

test('a restriction that arrives while the owner looks for donors is given as the reason for the refusal', async () => {
  const group = new TestGroup({ seed: 'restricted', script: () => 'hang' });
  const operator = new FakeOperatorClient();
  const owner = await group.start('owner', { operator });
  const outcome = lullOf(group, owner).host('first').catch(String);
  await group.clock.advance(5_000);
  operator.access = await signedAccess({ version: 1, restricted: ['host'] });
  unwrap(await group.clock.finish(owner.kernel.bus.ask(abuseContract.refreshLists, {})));
  expect(await group.clock.finish(outcome)).toContain('you need a credential');
});

test('a pass that names an invited key without its signature is refused', async () => {
  const { app, done, owner, donors } = await hostTestApp(1, { access: 'invited' });
  const key = owner.kernel.self.identity;
  await done(app.allow('somebody', key));
  const request = { app: app.id, call: 0, pass: { key, signature: new Uint8Array(64) } };
  const answer = await done(
    donors[0]!.bus.ask(appsContract.callApp, request, { buffers: [Uint8Array.of(0)] }),
  );
  expect(answer).toMatchObject({
    fault: { message: 'The proof of the app credential was made for a different identity.' },
  });
});

test('an idle app sleeps without a sandbox, and wakes with its state and usage even after its primary has left', async () => {
  const { app, done, clock, donors, group, primary, owner } = await hostTestApp(3);
  await done(app.call('before'));
  await clock.advance(62_000);
  expect(app.info!.asleep).toBe(true);
  expect(donors.map(({ sandbox }) => sandbox.alive())).toEqual([0, 0, 0]);
  const first = primary();
  await group.crash(first);
  expect(await done(app.call('all'))).toEqual(['before']);
  await clock.until(() => !app.info!.asleep, 1_000);
  const { lines } = unwrap(await done(owner.bus.ask(appsContract.getUsage, { app: app.id }))).body;
  expect(lines).toMatchObject(
    [first, primary()].map(({ bus }) => ({
      giver: bus.self.identity,
      taker: owner.bus.self.identity,
      used: { calls: 1, cpuMs: 1, users: 1 },
    })),
  );
});

test('in a partitioned group, one side responds and the other reports why it cannot', async () => {
  const { app, done, group, owner, donors, primary, clock } = await hostTestApp(3);
  await done(app.call('before'));
  const alone = primary();
  const there = alone.lull.app(app.id);
  group.network.partition(
    [alone.peer],
    [owner, ...donors].filter((tab) => tab !== alone).map(({ peer }) => peer),
  );
  const [cutOff, answered] = await done(
    Promise.allSettled([there.call('lost'), app.call('meanwhile')]),
  );
  expect(answered).toMatchObject({ value: 2 });
  expect(cutOff).toMatchObject({
    reason: { code: 'unreachable', message: expect.stringMatching(/keepers is unreachable/) },
  });
  group.network.heal();
  await clock.until(() => there.info!.problem === '' && app.info!.members.length === 3, 60_000);
  expect(await done(there.call('all'))).toEqual(['before', 'meanwhile']);
});

test.each([1, 3])(
  'an app with %i replicas immediately leaves a donor who presses Stop',
  async (replicas) => {
    const { clock, primary, underLoad, done } = await hostTestApp(Math.max(2, replicas), {
      replicas,
    });
    const waitedMs = await underLoad(async () => {
      const { bus, sandbox, lull } = primary();
      expect(lull.apps()).toMatchObject([{ here: true }]);
      await done(bus.ask(resourcesContract.setConsent, { donating: false }));
      expect(sandbox.alive()).toBe(0);
      await clock.until(() => !lull.apps()[0]!.here, 6_000);
    });
    expect(waitedMs).toBeLessThan(replicas === 1 ? 1_500 : 300);
  },
);

test('a replica that was removed while it campaigned in a higher term becomes a member again', async () => {
  const { app, done, group, owner, donors, primary, clock, start } = await hostTestApp(3);
  await done(app.call('before'));
  const stalled = donors.find((donor) => donor !== primary())!;
  let term = 0;
  owner.bus.watch(appsContract, 'apps', ({ apps }) => (term = apps[0]!.standing!.term));
  await clock.advance(500);
  for (const tab of [owner, ...donors])
    if (tab !== stalled) group.network.cut(stalled.peer, tab.peer, 'one-way');
  primary().bus.tell(
    appsContract.sendRaftMessage,
    { app: app.id, history: 1, message: { t: 'timeout-now', term } },
    stalled.peer,
  );
  const spare = await start('donor 4');
  await clock.until(() => !app.info!.members.includes(stalled.peer), 20_000);
  await group.crash(spare);
  group.network.heal();
  await clock.advance(20_000);
  expect(await done(hashesOf(app))).toHaveLength(3);
});

test('a sole replica moves during calls, with a pause shorter than its start-up time', async () => {
  const { app, done, clock, primary, underLoad } = await hostTestApp(2, { replicas: 1 });
  const before = primary();
  expect(await underLoad(() => done(app.move()))).toBeLessThan(150);
  await clock.until(() => before.sandbox.alive() === 0, 5_000);
  expect(app.info!.members).toEqual([expect.not.stringMatching(before.peer)]);
});

test('a tab of a neighbouring group finds the app by its id, and follows a take-over', async () => {
  const { app, done, start, owner, primary, group, clock } = await hostTestApp(3, {}, 'first', 4);
  const [far] = [await start('far'), await start('farther')];
  const there = far.lull.app(app.id);
  expect(await done(there.call('first'))).toBe(1);
  expect(far.bus.self.group()).not.toBe(owner.bus.self.group());
  await group.crash(primary());
  expect(await clock.finish(there.call('second'), 3_000)).toBe(2);
  await done(app.end());
  await expect(done(there.call('third'))).rejects.toThrow(/has ended/);
});

/** An app, and capacity for one more tab in a group that is not a neighbour of the app's. */
async function hostedFarAway() {
  const world = await hostTestApp(3, {}, 'first', 4);
  const { start, clock, owner, group } = world;
  const tabs = [];
  for (const n of upTo(24)) tabs.push(await start(`visitor ${n}`));
  await clock.advance(70_000);
  const { neighbours } = unwrap(await owner.bus.ask(groupsContract.getView, {})).body;
  await group.crash(
    tabs.find(({ bus }) => neighbours.every((near) => near.group !== bus.self.group()))!,
  );
  return world;
}

test('a fresh tab of a distant group calls the app, follows a take-over, and learns of its loss', async () => {
  const { app, done, start, primary, donors, group, clock } = await hostedFarAway();
  const there = (await start('far')).lull.app(app.id);
  expect(await clock.finish(there.call('first'), 1_000)).toBe(1);
  expect(there.info).toMatchObject({ problem: '' });
  const crashed = primary();
  await group.crash(crashed);
  expect(await clock.finish(there.call('second'), 3_000)).toBe(2);
  for (const donor of donors) if (donor !== crashed) await group.crash(donor);
  await expect(done(there.call('third'))).rejects.toThrow(/keepers is unreachable/);
});

test('the owner lists, moves, upgrades and ends the app from a fresh tab of a distant group', async () => {
  const { app, done, start, owner, donors, group, clock } = await hostedFarAway();
  const { lull } = await start('terminal', { identityOf: 'owner' });
  await group.crash(owner);
  expect(await done(lull.findApps())).toMatchObject([{ id: app.id, problem: '' }]);
  const there = lull.app(app.id);
  const [before] = there.info!.members;
  expect((await done(there.move())).to).not.toBe(before);
  expect(await done(there.upgrade('second'))).toMatchObject({ version: 2 });
  await done(there.end());
  await clock.until(() => donors.every((donor) => donor.lull.apps().length === 0), 1_000);
});

test('a stranger can neither pose as the primary nor write to the log', async () => {
  const { app, done, start, owner, primary, clock } = await hostTestApp(1);
  const stranger = await start('stranger');
  await done(stranger.lull.app(app.id).call('first'));
  const { peer } = primary();
  const told = unwrap(
    await done(stranger.bus.ask(appsContract.getAnnouncement, { app: app.id })),
  ).body;
  const [term, members] = [99, [stranger.peer]];
  const status = { ...told.standing!, term, primary: stranger.peer, members };
  for (const to of [owner.peer, peer])
    unwrap(
      await done(
        stranger.bus.ask(appsContract.announceApp, { ...told, standing: status }, { peer: to }),
      ),
    );
  const message = {
    t: 'install-snapshot',
    term,
    snapshot: { term, index: 99, members, state: null },
  } as const;
  stranger.bus.tell(appsContract.sendRaftMessage, { app: app.id, history: 1, message }, peer);
  await clock.advance(500);
  expect(app.info!.members).toEqual([peer]);
  expect(await done(app.call('all'))).toEqual(['first']);
});

test('callers get the cause of a load failure, and a state that fails to restore never replaces the log', async () => {
  const { app, done, owner, clock } = await hostTestApp(1, {}, 'unloadable');
  await expect(done(app.call(1))).rejects.toThrow(/cannot be loaded. SyntaxError/);
  await done(app.end());
  await expect(done(app.call(1))).rejects.toThrow(/has ended/);
  const other = await done(owner.lull.host('unsaveable'));
  await done(other.call(1));
  await clock.advance(62_000);
  expect(other.info!.problem).toMatch(/cannot be saved.*That is no list/);
  expect(await done(other.call(2))).toBe(2);
});

test("apps share a donor's single core, and respect its share of time", async () => {
  const { app, done, owner, donors, clock } = await hostTestApp(1, { callMs: 1_000 });
  const apps = [app, await done(owner.lull.host('second', { callMs: 1_000 }))];
  await done(Promise.all(apps.map((one) => one.call(1))));
  await done(donors[0]!.bus.ask(resourcesContract.setLimits, { shareOfTime: 50 }));
  const beganAt = clock.now();
  await done(Promise.all(apps.map((one) => expect(one.call('hang')).rejects.toThrow(/too long/))));
  expect(clock.now() - beganAt).toBeGreaterThan(3_000);
});

test('a stream yields responses in order, up to the first failed call', async () => {
  const { app, done } = await hostTestApp(1, { callMs: 500 });
  const answers: unknown[] = [];
  const reading = async () => {
    for await (const answer of app.stream([...upTo(600), 'hang', 601])) answers.push(answer);
  };
  await expect(done(reading())).rejects.toThrow(/too long/);
  expect(answers).toEqual(upTo(600));
});

test('layers are refused where they would have no effect', async () => {
  const { app, done, owner } = await hostTestApp(1);
  const layers = [{ kind: 'deny', path: '/tmp' }] as const;
  await expect(done(app.configure({ layers }))).rejects.toThrow('only to an app of compiled');
  const compiled = { runtime: 'wasi' } as const;
  await expect(resolveAppLayers(owner.bus, compiled, [{ kind: 'meter' }])).rejects.toThrow(
    'always metered',
  );
  await expect(
    resolveAppLayers(owner.bus, compiled, [{ kind: 'module', path: 'new.js', code: '' }]),
  ).rejects.toThrow('not among the shared files');
});
