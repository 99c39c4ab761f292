import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { browserRandom } from '../../../adapters/browser/browser-random.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { storageContract } from '../../../kernel/testing/storage-contract.ts';
import { vitestSuite } from '../../../kernel/testing/vitest-suite.ts';
import { scratchStorage } from './scratch-storage.ts';

async function open() {
  const folder = await mkdtemp(join(tmpdir(), 'lull-scratch-'));
  const storage = scratchStorage(browserRandom(), { folder, inMemoryBytes: 100_000 });
  const dispose = async () => {
    storage.close();
    await rm(folder, { recursive: true, force: true });
  };
  return { storage, folder, dispose };
}

const slice = (key: string, size: number) =>
  ({ table: 'slices', key, value: randomBytes(size) }) as const;

storageContract(vitestSuite(), open);

test('slices stay intact when freed space is reused, and leave no file behind', async () => {
  const { storage, folder, dispose } = await open();
  onTestFinished(dispose);
  const kept = [slice('b', 200_001), slice('c', 300_000), slice('d', 10)];
  unwrap(await storage.write([slice('a', 150_000), kept[0]!]));
  unwrap(await storage.write([{ table: 'slices', key: 'a', delete: true }]));
  unwrap(await storage.write(kept.slice(1)));
  for (const { key, value } of kept)
    expect(value.equals(unwrap(await storage.get('slices', key)) as Uint8Array)).toBe(true);
  expect(await readdir(folder)).toEqual([]);
});

test.each(['events', 'jobs'] as const)('%s beyond the budget leave memory too', async (table) => {
  const { storage, dispose } = await open();
  onTestFinished(dispose);
  const [first, second] = [randomBytes(60_000), randomBytes(60_000)];
  unwrap(await storage.write([{ table: 'slices', key: 'a', value: first }]));
  unwrap(await storage.write([{ table, key: 'a', value: second }]));
  const [[, read]] = unwrap(await storage.entries(table, '')) as [[string, Uint8Array]];
  expect([read === second, second.equals(read)]).toEqual([false, true]);
  expect(unwrap(await storage.get('slices', 'a'))).toBe(first);
});

test('a write that the disk refuses names the folder, and has no effect', async () => {
  const { storage, folder, dispose } = await open();
  onTestFinished(dispose);
  await rm(folder, { recursive: true });
  expect(await storage.write([slice('a', 90_000), slice('b', 90_000)])).toMatchObject({
    fault: { code: 'storage', message: expect.stringContaining(folder) },
  });
  unwrap(await storage.write([slice('c', 90_000)]));
  expect(unwrap(await storage.keys('slices', ''))).toEqual(['c']);
});
