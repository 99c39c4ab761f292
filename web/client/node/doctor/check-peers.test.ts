import { expect, test } from 'vitest';
import { scriptedSandbox } from '../../../kernel/testing/scripted-sandbox.ts';
import { TestNetwork } from '../../sdk/testing/test-network.ts';
import { checkDonors, checkStoreNodes } from './check-peers.ts';

/** Checks as soon as it has joined, as the command does. */
async function examine(net: TestNetwork, { isCutOff = false } = {}): Promise<string[]> {
  const others = new Set(net.tabs.map(({ kernel }) => kernel.self.peer));
  if (isCutOff) net.network.partition((peer) => (others.has(peer) ? 1 : 0));
  const { bus } = (await net.join('doctor', false)).kernel;
  const findings = await net.settle(Promise.all([checkStoreNodes(bus), checkDonors(bus)]), 40_000);
  return findings.map(({ status, detail }) => `${status}: ${detail}`);
}

async function withStoreAndDonors(size: number): Promise<TestNetwork> {
  const net = await TestNetwork.open('doctor', { groups: 0, size });
  await net.join('store', false, { profileRole: 'store' });
  for (const name of ['a', 'b']) await net.join(name, true);
  await net.clock.advance(10_000);
  return net;
}

test.each([
  ['its own group', 4],
  ['other groups', 1],
])('reaches the store node and the donors of %s', async (_, size) => {
  expect(await examine(await withStoreAndDonors(size))).toEqual([
    'ok: 1 store node. Reached 1 of 1 tried, directly.',
    expect.stringMatching(/^ok: 2 donors .* Reached 2 of 2/),
  ]);
});

test.each([4, 1])('fails if they are online but unreachable (groups of %i)', async (size) => {
  expect(await examine(await withStoreAndDonors(size), { isCutOff: true })).toEqual([
    expect.stringMatching(/^failed: .* be reached/),
    expect.stringMatching(/^failed: 2 donors .* None can be reached/),
  ]);
});

test.each([4, 1])('fails if a store node cannot write (groups of %i)', async (size) => {
  const net = await TestNetwork.open('damaged', { groups: 0, size });
  const estimate = async () => ({ usedBytes: 0, quotaBytes: 0, refusesWrites: true });
  await net.join('store', false, {
    profileRole: 'store',
    storage: (sound) => Object.assign(sound, { estimate }),
  });
  await net.clock.advance(10_000);
  expect((await examine(net))[0]).toMatch(/^failed: .* full or damaged/);
});

test('only warns of an empty network', async () => {
  expect(await examine(await TestNetwork.open('empty', { groups: 0 }))).toEqual([
    expect.stringMatching(/^warning: No store node/),
    expect.stringMatching(/^warning: No donor/),
  ]);
});

test('finds a donor that is dormant until there is work', async () => {
  const net = await TestNetwork.open('dormant', { groups: 0 });
  const donor = await net.join('donor', true, { mayGoDormant: true });
  await net.setLimits([donor], { keepAwake: 'working' });
  await net.clock.advance(120_000);
  expect((await examine(net))[1]).toMatch(/^ok: 1 donor /);
});

test('warns of a donor in Safari that runs only JavaScript', async () => {
  const net = await TestNetwork.open('safari', { groups: 0 });
  const sandbox = scriptedSandbox(net.clock, () => 'hang');
  await net.join('donor', true, { sandbox: { ...sandbox, webKit: () => 'only-javascript' } });
  expect((await examine(net))[1]).toMatch(/^warning: .* 1 donor in Safari can run only JavaScript/);
});
