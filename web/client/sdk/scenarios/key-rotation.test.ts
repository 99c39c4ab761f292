// A private network gets a new key, and only its store node takes the data along.
import { expect, test } from 'vitest';
import { networkIdOf } from '../../../lib/identity/network-key-derivation.ts';
import {
  createRotatableKey,
  isReplaced,
  keyFingerprintOf,
  networkNameOf,
  rotateKey,
} from '../../../lib/identity/rotatable-key.ts';
import { testDigest } from '../../../kernel/testing/test-crypto.ts';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';

const { sha256 } = testDigest;
const bytesOf = (fill: number) => (count: number) => new Uint8Array(count).fill(fill);
const withKey = async (networkKey: Uint8Array) => ({
  network: { networkKey, network: await networkIdOf(sha256, networkKey) },
});

test('a plain key keeps its name, and rotatable networks have different ones', async () => {
  const plain = bytesOf(1)(32);
  expect(await networkNameOf(sha256, plain)).toBe(await networkIdOf(sha256, plain));
  expect(await networkNameOf(sha256, createRotatableKey(bytesOf(1)))).not.toBe(
    await networkNameOf(sha256, createRotatableKey(bytesOf(2))),
  );
});

test('a fingerprint tells only the holders of a replaced key, and names no network', async () => {
  const old = createRotatableKey(bytesOf(1));
  const key = rotateKey(old, bytesOf(2));
  const fingerprint = await keyFingerprintOf(sha256, key);
  const keys = [old, key, createRotatableKey(bytesOf(3)), bytesOf(1)(32)];
  const replaced = await Promise.all(keys.map((each) => isReplaced(sha256, each, fingerprint)));
  expect(replaced).toEqual([true, false, false, false]);
  expect(Object.values(fingerprint)).not.toContain(await networkIdOf(sha256, key));
  expect(Object.values(fingerprint)).not.toContain(await networkNameOf(sha256, key));
});

test('jobs and files keep their ids and owners, and the old key reaches nothing', async () => {
  const key = createRotatableKey(bytesOf(1));
  const [before, after] = [await withKey(key), await withKey(rotateKey(key, bytesOf(2)))];
  const net = await TestNetwork.open('rotation', { groups: 0, size: 8, script: tripleIn(10) });
  const ann = await net.join('ann', false, before);
  await net.join('store', false, { ...before, profileRole: 'store' });
  await net.join('donor', true, before);
  await net.clock.advance(10_000);
  const file = await net.settle(ann.lull.put(new Blob(['notes'])));
  const { id, done } = await net.map(20);
  await net.settle(done);
  await net.clock.advance(10_000);
  await net.kill(net.tabs);

  await net.join('store', false, { ...after, profileRole: 'store' });
  const removed = await net.join('removed', false, before);
  const { lull } = await net.join('ann again', false, { ...after, identityOf: 'ann' });
  await net.clock.advance(10_000);
  const listed = net.directory.placed().filter(({ network }) => network === before.network.network);
  expect(listed.map(({ peer }) => peer)).toEqual([removed.kernel.self.peer]);
  await expect(net.settle(removed.lull.find(id))).rejects.toThrow(/not found/);
  await expect(net.settle(removed.lull.get(file))).rejects.toThrow(/not found/);

  expect(await (await net.settle(lull.get(file))).text()).toBe('notes');
  const job = await net.settle(lull.find(id));
  expect(await net.settle(job.values())).toEqual(tripled(20));
  await net.settle(job.delete());
  const reader = await net.join('reader', false, after);
  await net.clock.advance(10_000);
  await expect(net.settle(reader.lull.find(id))).rejects.toThrow(/deleted/);
});
