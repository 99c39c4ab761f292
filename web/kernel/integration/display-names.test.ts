// Display names spread within the group and to its neighbours, but not to tabs that lack the
// service. Uses full kernels.
import { isDeepStrictEqual } from 'node:util';
import { expect, test } from 'vitest';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import { unwrap } from '../../lib/outcome.ts';
import { namesContract } from '../../protocol/contracts/names.ts';
import { TestGroup, type TestPeer } from '../testing/test-group.ts';

const quick = () => ({ ms: 5, value: 1 });

/** The display names that `peer` has for other tabs, by tab name. */
function namesAt(peer: TestPeer, all: readonly TestPeer[]): Promise<Record<string, string>> {
  return new Promise((resolve) => {
    const cancel = peer.kernel.bus.watch(namesContract, 'names', ({ names }) => {
      cancel();
      resolve(
        Object.fromEntries(
          names.map(({ identity, name }) => [
            all.find(({ kernel }) => kernel.self.identity === identity)!.name,
            name,
          ]),
        ),
      );
    });
  });
}
const call = async (group: TestGroup, peer: TestPeer, name: string) =>
  unwrap(
    await group.clock.finish(
      peer.kernel.bus.ask(namesContract.setOwnName, {
        name,
        at: Math.floor(group.clock.wall()),
      }),
    ),
  );

test('a name reaches current members, later ones and neighbours; the latest wins, and a tab without the service keeps working', async () => {
  const group = new TestGroup({ seed: 'names', script: quick, directory: { groupPeersMax: 3 } });
  const ann = await group.start('ann');
  const old = await group.start('old', { without: ['names'] });
  await call(group, ann, 'Ann');
  const ben = await group.start('ben');
  const cleo = await group.start('cleo');
  const dora = await group.start('dora');
  const all = [ann, old, ben, cleo, dora];
  await group.clock.until(
    () => new Set(all.map(({ kernel }) => kernel.self.group())).size === 2,
    10_000,
    'two groups',
  );
  await call(group, cleo, 'Cleo\u202E');
  const everybody = { ann: 'Ann', cleo: 'Cleo' };
  const know = (peer: TestPeer, wanted: object) =>
    group.clock.until(
      async () => isDeepStrictEqual(await namesAt(peer, all), wanted),
      60_000,
      `${peer.name} to know ${JSON.stringify(wanted)}`,
    );
  for (const peer of [ann, ben, cleo, dora]) await know(peer, everybody);
  await call(group, ann, '');
  for (const peer of [ben, dora]) await know(peer, { cleo: 'Cleo' });

  await group.donate(ann);
  const job = await group.submit(old, 4);
  expect((await group.ended(ann, job, 60_000)).state).toBe('done');
  expect(all.flatMap(({ bugs }) => bugs)).toEqual([]);
});

test('a peer cannot set the name of another', async () => {
  const group = new TestGroup({ seed: 'forged names', script: quick });
  const [ann, eve, ben] = [
    await group.start('ann'),
    await group.start('eve'),
    await group.start('ben'),
  ];
  await group.joined([ann, eve, ben], 0);
  const { identity } = ann.kernel.self;
  const forged = {
    identity,
    name: 'Fool',
    at: Math.floor(group.clock.wall()) + 1_000_000,
    signature: encodeWire('x'.repeat(62)),
  };
  expect(forged.signature).toHaveLength(64);
  unwrap(
    await group.clock.finish(
      eve.kernel.bus.ask(
        namesContract.pushGossip,
        { records: encodeWire([forged]) },
        { peer: ben.kernel.self.peer },
      ),
    ),
  );
  await call(group, ann, 'Ann');
  await group.clock.until(
    async () => (await namesAt(ben, [ann, eve, ben]))['ann'] === 'Ann',
    10_000,
    'the true name',
  );
});
