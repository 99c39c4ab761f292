// Bundles and backups, with full kernels in two groups.
import { expect, test } from 'vitest';
import { objectId, type ObjectId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import { resultType } from '../../protocol/formats/result-metadata.ts';
import { smallBytesMax } from '../../protocol/limits.ts';
import { shardBundleType } from '../../protocol/objects/shard-bundle.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { resourcesContract } from '../../protocol/contracts/resources.ts';
import { bytesOf } from '../testing/blocks-cluster.ts';
import { MultiGroupNetwork, groupOf, type UplinkedPeer } from '../testing/multi-group-network.ts';

const header = bytesOf(500);
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');

async function setUp(sizes: readonly number[], groupSize = 3) {
  const net = new MultiGroupNetwork(groupSize);
  const home = await net.open(groupSize);
  const [author, packer] = home as [UplinkedPeer, UplinkedPeer];
  const reader = (await net.open(1, { donates: false }))[0]!;
  const { expires } = net;
  const insert = async (bytes: Uint8Array, type = resultType) => {
    const request = { name: '', type, expires, segments: [0] };
    return unwrap(
      await author.kernel.bus.ask(blocksContract.putObject, request, {
        buffers: [bytes],
        timeoutMs: 60_000,
      }),
    ).body.id;
  };
  const data = sizes.map((size, i) => bytesOf(size, `result ${i}`));
  const ids = await net.clock.finish(Promise.all(data.map((bytes) => insert(bytes))));
  await net.clock.advance(2_000);
  const groups = [groupOf(author)];
  const pack = async (objects = ids) =>
    (
      await net.call(
        packer,
        blocksContract.createBundle,
        { objects, header: 0, expires },
        { buffers: [header] },
      )
    ).body;
  const open = (tab: UplinkedPeer, id: ObjectId) =>
    net.call(tab, blocksContract.openBundle, { id, groups });
  const dropLoose = async (tabs = home, which = ids, by = author.kernel.self.identity) => {
    for (const tab of tabs)
      await net.call(tab, blocksContract.dropBundled, { results: which.map((id) => ({ id, by })) });
  };
  const stored = async (tab: UplinkedPeer) =>
    (await net.call(tab, blocksContract.listObjects, { of: 'all', max: 1_000 })).body.objects.map(
      ({ id }) => id,
    );
  return {
    net,
    home,
    author,
    packer,
    reader,
    data,
    ids,
    groups,
    insert,
    pack,
    open,
    dropLoose,
    stored,
  };
}

test('300 results are bundled in about a second, replace their loose copies, and are read from another group', async () => {
  const { net, home, reader, data, ids, pack, open, dropLoose, stored } = await setUp(
    Array<number>(300).fill(40),
    8,
  );
  const startedAt = net.clock.now();
  const { id, missing } = await pack();
  expect(net.clock.now() - startedAt).toBeLessThan(1_200);
  expect(missing).toEqual([]);
  // Repair by members that delete late must not restore them.
  await dropLoose(home.slice(0, 4));
  await net.clock.advance(8_000);
  await dropLoose(home.slice(4));
  expect(await open(reader, id)).toMatchObject({ body: { objects: ids }, buffers: [header] });
  for (const [i, member] of ids.entries()) expect(await net.read(reader, member)).toEqual(data[i]);
  expect(
    (await net.call(reader, blocksContract.getHealth, { id: ids[0]!, remote: true })).body.online,
  ).toBe(6);
  for (const tab of net.tabs) expect(await stored(tab)).toEqual([id]);
});

test('opening fetches only the directory, and pinned members outlive their group', async () => {
  const { net, home, reader, data, ids, pack, open, dropLoose } = await setUp(
    Array<number>(20).fill(60_000),
  );
  const unknown = objectId('0'.repeat(64));
  const { id, missing } = await pack([unknown, ...ids]);
  expect(missing).toEqual([unknown]);
  await dropLoose();
  const sent = () => home.reduce((sum, { uplink }) => sum + uplink.sentBytes, 0);
  const before = sent();
  await open(reader, id);
  expect(sent() - before).toBeLessThan(5_000);
  for (const member of ids) await net.read(reader, member, { pin: true });
  for (const tab of home) await net.crash(tab);
  await net.clock.advance(130_000);
  expect((await open(reader, id)).buffers).toEqual([header]);
  for (const [i, member] of ids.entries())
    expect(hex(await net.read(reader, member))).toBe(hex(data[i]!));
});

test('only small results of the named author are deleted, and they can be stored again', async () => {
  const { net, home, packer, data, ids, insert, dropLoose, stored } = await setUp([
    10,
    smallBytesMax + 1,
  ]);
  const all = [...ids, await net.clock.finish(insert(header, 'text/plain'))];
  await dropLoose(home, all, packer.kernel.self.identity);
  expect(await stored(packer)).toEqual(all.toSorted());
  await dropLoose(home, all);
  expect(await stored(packer)).toEqual(all.slice(1).toSorted());
  await net.clock.finish(insert(data[0]!));
  expect(await stored(packer)).toEqual(all.toSorted());
});

test('a backup needs a consenting member with room, includes referenced objects, and is spread by repair', async () => {
  const { net, home, author, reader, data, ids, groups, pack, open } = await setUp([10, 100_000]);
  const { id } = await pack();
  const backUp = (to: UplinkedPeer) =>
    net.call(
      author,
      blocksContract.backUpObjects,
      { ids: [id], groups },
      { peer: to.kernel.self.peer },
    );
  await expect(backUp(reader)).rejects.toMatchObject({ code: 'refused' });
  const keeper = (await net.open(1))[0]!;
  const limit = async (storageMiB: number) => {
    unwrap(
      await net.clock.finish(keeper.kernel.bus.ask(resourcesContract.setLimits, { storageMiB })),
    );
    await net.clock.advance(3_000);
  };
  await limit(0);
  await expect(backUp(keeper)).rejects.toMatchObject({ code: 'storage' });
  await limit(100);
  await backUp(reader);
  await net.open(1);
  for (const tab of [...home, keeper]) await net.crash(tab);
  await open(reader, id);
  for (const [i, member] of ids.entries())
    expect(hex(await net.read(reader, member))).toBe(hex(data[i]!));
});

test('an invalid bundle is malformed, and cannot hide a valid one', async () => {
  const { net, author, packer, reader, data, ids, pack, open, dropLoose } = await setUp([10]);
  const { id } = await pack();
  await dropLoose();
  const bytes = await net.read(author, id);
  const flipped = (at: number) => bytes.with(at, bytes.at(at)! ^ 0xff);
  const malformed = { code: 'malformed' };
  for (const broken of [bytes.slice(1), bytes.slice(0, 2), flipped(-1), flipped(-5)])
    await expect(
      open(reader, await net.upload(author, [broken], shardBundleType)),
    ).rejects.toMatchObject(malformed);
  await expect(open(reader, objectId('0'.repeat(64)))).rejects.toMatchObject({ code: 'not-found' });
  await open(packer, id);
  for (const broken of [flipped(0), flipped(20)]) {
    const forged = await net.upload(author, [broken], shardBundleType);
    for (const tab of [reader, packer]) await open(tab, forged);
    await expect(net.read(reader, ids[0]!)).rejects.toMatchObject(malformed);
    await expect(
      net.call(packer, blocksContract.backUpObjects, { ids: [forged], groups: [] }),
    ).rejects.toMatchObject(malformed);
    expect(await net.read(packer, ids[0]!)).toEqual(data[0]);
  }
});
