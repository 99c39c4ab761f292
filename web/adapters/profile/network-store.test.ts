import { expect, test } from 'vitest';
import { bytesOfHex } from '../../lib/bytes/bytes.ts';
import { purposeCharsMax, senderCharsMax } from '../../lib/identity/invite-link.ts';
import { networkIdOf } from '../../lib/identity/network-key-derivation.ts';
import { createNetworkStore, savedNetworksMax, type TextStorage } from './network-store.ts';
import { webDigest } from './web-crypto.ts';

const { sha256 } = webDigest;
const keyOf = (n: number) => n.toString(16).padStart(64, '0');

function memory(): TextStorage & { readonly items: Map<string, string> } {
  const items = new Map<string, string>();
  return {
    items,
    getItem: (key) => items.get(key) ?? null,
    setItem: (key, value) => void items.set(key, value),
  };
}

test('a new profile is in the public network', () => {
  const shelf = createNetworkStore(sha256, memory());
  expect(shelf.current()).toBeNull();
  expect(shelf.networks()).toEqual([]);
});

test('saves a network under its chosen name, and makes it current in every tab', async () => {
  const storage = memory();
  const shelf = createNetworkStore(sha256, storage);
  const network = await shelf.look({ key: keyOf(1), name: 'a class' });
  expect(network.network).toBe(await networkIdOf(sha256, bytesOfHex(keyOf(1))));
  expect(shelf.moveTo({ ...network, name: 'my class' }).ok).toBe(true);
  const elsewhere = createNetworkStore(sha256, storage);
  expect(elsewhere.current()).toEqual({ ...network, name: 'my class' });
  // An invite does not rename a saved network.
  expect(await elsewhere.look({ key: keyOf(1), name: 'another name' })).toEqual({
    ...network,
    name: 'my class',
  });
});

test('keeps the key after leaving a network, and refuses to forget the current one', async () => {
  const shelf = createNetworkStore(sha256, memory());
  const network = await shelf.look({ key: keyOf(1), name: 'lab' });
  shelf.moveTo(network);
  expect(shelf.forget(network.network)).toMatchObject({ ok: false, fault: { code: 'refused' } });
  shelf.moveTo(null);
  expect([shelf.current(), shelf.networks()]).toEqual([null, [network]]);
  expect(shelf.forget(network.network).ok).toBe(true);
  expect(shelf.networks()).toEqual([]);
});

test.each(['in-use', 'idle', 'never'] as const)(
  'the answer %s is consumed once, and only in its network',
  async (answer) => {
    const storage = memory();
    const shelf = createNetworkStore(sha256, storage);
    const [ours, theirs] = [
      await shelf.look({ key: keyOf(1), name: '' }),
      await shelf.look({ key: keyOf(2), name: '' }),
    ];
    shelf.answer(ours.network, answer);
    expect(shelf.takeAnswer()).toBeUndefined();
    shelf.moveTo(theirs);
    expect(shelf.takeAnswer()).toBeUndefined();
    shelf.moveTo(ours);
    expect(createNetworkStore(sha256, storage).takeAnswer()).toBe(answer);
    expect(shelf.takeAnswer()).toBeUndefined();
  },
);

test('reads what older releases stored, and adds the longest cause to it', () => {
  const storage = memory();
  const lab = { network: keyOf(2), key: keyOf(1), name: 'Lab' };
  storage.setItem('lull-networks', JSON.stringify({ v: 1, current: lab.network, networks: [lab] }));
  storage.setItem('lull-agreed', lab.network);
  const shelf = createNetworkStore(sha256, storage);
  expect([shelf.current(), shelf.takeAnswer()]).toEqual([lab, 'in-use']);
  const cause = { from: '🦦'.repeat(senderCharsMax), purpose: '🦦'.repeat(purposeCharsMax) };
  shelf.moveTo({ ...lab, cause });
  expect(shelf.current()).toEqual({ ...lab, cause });
});

test('limits the number of networks, but can still switch to a saved one', async () => {
  const shelf = createNetworkStore(sha256, memory());
  for (let n = 0; n < savedNetworksMax; n++)
    expect(shelf.moveTo(await shelf.look({ key: keyOf(n), name: `${n}` })).ok).toBe(true);
  expect(shelf.moveTo(await shelf.look({ key: keyOf(99), name: 'one more' }))).toMatchObject({
    ok: false,
    fault: { code: 'overloaded' },
  });
  expect(shelf.moveTo(await shelf.look({ key: keyOf(3), name: '' })).ok).toBe(true);
  expect(shelf.current()?.name).toBe('3');
});

test.each(['', 'null', '{', '[]', '{"v":2}', '{"v":1,"current":"x","networks":[]}'])(
  'ignores invalid stored data (%j)',
  (text) => {
    const storage = memory();
    storage.items.set('lull-networks', text);
    expect(createNetworkStore(sha256, storage).current()).toBeNull();
  },
);

test('returns a fault instead of throwing if storage is disabled', async () => {
  const refuses: TextStorage = {
    getItem: () => {
      throw new Error('SecurityError');
    },
    setItem: () => {
      throw new Error('SecurityError');
    },
  };
  for (const shelf of [
    createNetworkStore(sha256, refuses),
    createNetworkStore(sha256, undefined),
  ]) {
    expect(shelf.current()).toBeNull();
    expect(shelf.moveTo(await shelf.look({ key: keyOf(1), name: '' }))).toMatchObject({
      ok: false,
      fault: { code: 'storage' },
    });
  }
});
