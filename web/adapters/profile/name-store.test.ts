import { expect, test } from 'vitest';
import { createNameStore } from './name-store.ts';

test('stores a name, orders names despite a clock set back, and ignores invalid data', () => {
  const items = new Map<string, string>();
  const storage = {
    getItem: (key: string) => items.get(key) ?? null,
    setItem: (key: string, value: string) => void items.set(key, value),
  };
  const shelf = createNameStore(storage);
  expect(shelf.own()).toBeNull();
  expect(shelf.choose(' Anna ', 1_000)).toMatchObject({
    ok: true,
    value: { name: 'Anna', at: 1_000 },
  });
  expect(shelf.choose('', 500)).toMatchObject({ ok: true, value: { name: '', at: 1_001 } });
  expect(createNameStore(storage).own()).toEqual({ name: '', at: 1_001 });
  items.set('lull-name', '{"v":1,"name":7}');
  expect(shelf.own()).toBeNull();
  expect(createNameStore(undefined).choose('Anna', 1)).toMatchObject({
    ok: false,
    fault: { code: 'storage' },
  });
});
