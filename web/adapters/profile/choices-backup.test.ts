import { expect, test } from 'vitest';
import { unwrap } from '../../lib/outcome.ts';
import { memoryStorage } from '../../platform/memory-storage.ts';
import type { Storage } from '../../platform/ports.ts';
import { choiceKeys, consentKey, limitsKey } from '../../protocol/donors/choice-keys.ts';
import { seededRandom } from '../../kernel/testing/seeded-random.ts';
import { ChoicesBackup } from './choices-backup.ts';

const emptyDatabase = () => memoryStorage(seededRandom('choices'));
const choose = (storage: Storage, key: string, value: unknown) =>
  storage.write([{ table: 'meta', key, value }]);
const choicesIn = (storage: Storage) =>
  Promise.all(choiceKeys.map(async (key) => unwrap(await storage.get('meta', key))));
const none = [undefined, undefined, undefined];

/** A profile whose user has agreed to donate one core, before there were backups. */
async function donor() {
  const saved = new Map<string, string>();
  const texts = {
    getItem: (key: string) => saved.get(key) ?? null,
    setItem: (key: string, value: string) => void saved.set(key, value),
    removeItem: (key: string) => void saved.delete(key),
  };
  const reload = (store = 'lull') => new ChoicesBackup(store, texts);
  const database = emptyDatabase();
  await choose(database, consentKey, true);
  await choose(database, limitsKey, { cores: 1 });
  const page = reload();
  await choicesIn(page.protect(database));
  return { saved, texts, page, reload };
}

test('the latest choices outlast the database, for their own network only', async () => {
  const { page, reload } = await donor();
  expect(await choicesIn(reload().protect(emptyDatabase()))).toEqual([
    true,
    { cores: 1 },
    undefined,
  ]);
  expect(await choicesIn(reload('other').protect(emptyDatabase()))).toEqual(none);
  await choose(page.protect(emptyDatabase()), consentKey, false);
  expect((await choicesIn(reload().protect(emptyDatabase())))[0]).toBe(false);
});

test('a tab whose site data is cleared goes on donating, but only until it reloads', async () => {
  const { saved, page, reload } = await donor();
  saved.clear();
  expect((await choicesIn(page.protect(emptyDatabase())))[0]).toBe(true);
  expect(await choicesIn(reload().protect(emptyDatabase()))).toEqual(none);
});

test('consent is not restored if its withdrawal could not be saved', async () => {
  const { texts, page, reload } = await donor();
  texts.setItem = () => {
    throw new Error('full');
  };
  await choose(page.protect(emptyDatabase()), consentKey, false);
  expect(await choicesIn(reload().protect(emptyDatabase()))).toEqual(none);
});
