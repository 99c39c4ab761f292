import { expect, test } from 'vitest';
import { savedNetworksMax, type TextStorage } from './network-store.ts';
import { createTeamStore } from './team-store.ts';

const keyOf = (n: number) => n.toString(16).padStart(64, '0');

function memory(text?: string): TextStorage {
  const items = new Map<string, string>(text === undefined ? [] : [['lull-teams', text]]);
  return {
    getItem: (key) => items.get(key) ?? null,
    setItem: (key, value) => void items.set(key, value),
  };
}

test('stores one team per network, visible to every tab', () => {
  const storage = memory();
  const shelf = createTeamStore(storage);
  expect(shelf.of('public')).toBeNull();
  const [owls, crows] = [
    { network: 'public', key: keyOf(1), name: 'Owls' },
    { network: keyOf(9), key: keyOf(2), name: 'Crows' },
  ];
  expect([shelf.put(owls).ok, shelf.put(crows).ok]).toEqual([true, true]);
  expect([createTeamStore(storage).of('public'), createTeamStore(storage).of(keyOf(9))]).toEqual([
    owls,
    crows,
  ]);
  shelf.put({ ...owls, key: keyOf(3) });
  expect(shelf.of('public')?.key).toBe(keyOf(3));
  shelf.remove('public');
  expect([shelf.of('public'), shelf.of(keyOf(9))]).toEqual([null, crows]);
});

test('limits the number of teams', () => {
  const shelf = createTeamStore(memory());
  for (let n = 0; n <= savedNetworksMax; n++)
    expect(shelf.put({ network: keyOf(n), key: keyOf(n), name: '' }).ok).toBe(true);
  expect(shelf.put({ network: 'public', key: keyOf(1), name: '' })).toMatchObject({
    ok: false,
    fault: { code: 'overloaded' },
  });
});

test('returns a fault if storage is disabled', () => {
  const full: TextStorage = {
    getItem: () => null,
    setItem: () => {
      throw new Error('full');
    },
  };
  expect(createTeamStore(full).put({ network: 'public', key: keyOf(1), name: '' })).toMatchObject({
    ok: false,
    fault: { code: 'storage' },
  });
});

test.each(['', 'null', '{', '[]', '{"v":2}', '{"v":1,"teams":[{"network":"x"}]}'])(
  'ignores invalid stored data (%j)',
  (text) => {
    expect(createTeamStore(memory(text)).of('public')).toBeNull();
  },
);
