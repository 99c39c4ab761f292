import { expect, test } from 'vitest';
import { createNameStore } from './name-store.ts';

const storageOf = (items: Map<string, string>) => ({
  getItem: (key: string) => items.get(key) ?? null,
  setItem: (key: string, value: string) => void items.set(key, value),
});

test.each(['lab', undefined])('a name for all networks goes only to the heir %s', (heir) => {
  const store = createNameStore(
    storageOf(new Map([['lull-name', '{"v":1,"name":"Anna","at":5}']])),
  );
  const withdrawn = { name: '', at: 6 };
  store.migrate(heir);
  store.migrate('public');
  expect(store.own('lab')).toEqual(heir ? { name: 'Anna', at: 5 } : withdrawn);
  expect(store.own('public')).toEqual(withdrawn);
});

test('an imported identity does not get the name of the browser, which gets it back', () => {
  const storage = storageOf(new Map([['lull-name', '{"v":1,"name":"Anna","at":5}']]));
  const nextPage = () => createNameStore(storage);
  nextPage().migrate('lab');
  nextPage().switchIdentity('anna', 'bob');
  expect(nextPage().own('lab')).toBeNull();
  nextPage().choose('lab', 'Bob', 9);
  nextPage().switchIdentity('bob', 'anna');
  expect(nextPage().own('lab')?.name).toBe('Anna');
});

test('stores a name, orders names despite a clock set back, and ignores invalid data', () => {
  const items = new Map<string, string>();
  const storage = storageOf(items);
  const shelf = createNameStore(storage);
  expect(shelf.own('lab')).toBeNull();
  expect(shelf.choose('lab', ' Anna ', 1_000)).toMatchObject({
    ok: true,
    value: { name: 'Anna', at: 1_000 },
  });
  expect(shelf.choose('lab', '', 500)).toMatchObject({ ok: true, value: { name: '', at: 1_001 } });
  expect(createNameStore(storage).own('lab')).toEqual({ name: '', at: 1_001 });
  items.set('lull-name~lab', '{"v":1,"name":7}');
  expect(shelf.own('lab')).toBeNull();
  expect(createNameStore(undefined).choose('lab', 'Anna', 1)).toMatchObject({
    ok: false,
    fault: { code: 'storage' },
  });
});
