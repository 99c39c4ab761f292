import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as v from 'valibot';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ratesSchema } from '../web/protocol/operator/price-schema.ts';
import { rateFiles, recordRates } from './rate-history.ts';

const rates = v.parse(ratesSchema, { unit: 'EUR', cpuHour: 1 });

async function filesOfSite() {
  const folder = await mkdtemp(join(tmpdir(), 'lull-rates-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const env = { XDG_DATA_HOME: folder };
  return { plain: rateFiles(undefined, 1, env), withStore: rateFiles(folder, 1, env) };
}

test('each change is recorded once, and a site that gains a store keeps its history', async () => {
  const { plain, withStore } = await filesOfSite();
  await recordRates(plain, null, 10, expect.unreachable);
  await recordRates(plain, rates, 20, expect.unreachable);
  await recordRates(withStore, rates, 30, expect.unreachable);
  await rm(plain.file);
  expect(await recordRates(withStore, null, 40, expect.unreachable)).toEqual([
    { since: 0, rates: null },
    { since: 20, rates },
    { since: 40, rates: null },
  ]);
});

test('a backup from before a change does not move that change', async () => {
  const { withStore } = await filesOfSite();
  await recordRates(withStore, null, 10, expect.unreachable);
  const backup = await readFile(withStore.file);
  const changed = await recordRates(withStore, rates, 20, expect.unreachable);
  await writeFile(withStore.file, backup);
  expect(await recordRates(withStore, rates, 30, expect.unreachable)).toEqual(changed);
});

test('a damaged history is reported, and left for repair', async () => {
  const { withStore } = await filesOfSite();
  await writeFile(withStore.file, '[{');
  const warn = vi.fn<(message: string) => void>();
  expect(await recordRates(withStore, rates, 10, warn)).toEqual([{ since: 0, rates }]);
  expect(warn).toHaveBeenCalledWith(expect.stringContaining(withStore.file));
  expect(await readFile(withStore.file, 'utf8')).toBe('[{');
});
