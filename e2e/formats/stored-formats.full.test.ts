// What each earlier release stored opens in this one. stored-formats.spec.ts resumes checkpoints and
// apps, which need the real engines.
import { expect, test, vi } from 'vitest';
import type { Lull } from '../../web/client/api/types.ts';
import { runClock } from '../../web/client/sdk/testing/run-clock.ts';
import { loadRosterMemory } from '../../web/dashboard/sources/roster-memory.ts';
import { DumpNetwork } from './dump-network.ts';
import {
  errorFields,
  farDonorName,
  fileText,
  formats,
  loadDump,
  readJobWith,
  since,
  storedValue,
  type Dump,
} from './dumps.ts';

async function expectFileAndJobs(lull: Lull, dump: Dump): Promise<void> {
  expect((await (await lull.get(dump.file)).text()) === fileText).toBe(true);
  for (const [id, contents] of Object.entries(dump.finished))
    expect(await readJobWith(lull, id)).toEqual(contents);
  const unfinished = await lull.find(dump.unfinished);
  expect(unfinished.progress).toMatchObject({ items: 20, committed: 10 });
  for (const id of dump.deleted === undefined ? [] : [dump.deleted])
    await expect(lull.find(id)).rejects.toThrow('deleted');
  for (const expiresAt of dump.extendedTo === undefined ? [] : [dump.extendedTo]) {
    expect(unfinished.expiresAt).toBe(expiresAt);
    expect(await (await lull.find(dump.cancelled.id)).results({ partial: true })).toHaveLength(5);
  }
  await lull.donate(true, { cores: 1, idleAfterSeconds: 0, whenBusy: 'ignore' });
  expect(await unfinished.values()).toEqual(Array.from({ length: 20 }, (_, n) => 2 * n));
  expect(await unfinished.done).toBe('done');
}

async function expectStatementOfDeletedJob(lull: Lull, { deleted }: Dump): Promise<void> {
  expect((await lull.usage({ of: deleted! })).total.calls).toBe(1);
}

async function expectErrorFields(lull: Lull, { finished }: Dump): Promise<void> {
  const { job, code, cause } = errorFields;
  const id = Object.keys(finished).find((one) => finished[one]!.name === job)!;
  const results = await (await lull.find(id)).results();
  expect(results).toMatchObject([{ error: { code, cause: { message: cause } } }]);
}

async function expectRosterMemory(lull: Lull, { browser }: Dump): Promise<void> {
  vi.stubGlobal('localStorage', { getItem: (key: string) => browser.localStorage[key] });
  const { sightings, capacity } = loadRosterMemory('public')!;
  vi.unstubAllGlobals();
  expect(capacity.day).not.toEqual([]);
  const { rows } = await lull.usage({ by: 'donor' });
  const named = rows.find(({ displayName }) => displayName === farDonorName);
  expect(sightings.map(({ identity }) => identity)).toContain(named?.id);
}

test.each([...formats.keys()])(
  "a browser's database of format %i opens, and its work continues",
  async (format) => {
    const [dump, site] = [loadDump(format), await DumpNetwork.open()];
    const { lull } = await site.restoreBrowser(dump);
    runClock(site.net);
    await lull.ready;
    expect(lull.metrics().resources).toMatchObject({
      consent: false,
      limits: { cores: 1, whenBusy: 'ignore' },
    });
    await expectFileAndJobs(lull, dump);
    for (const { uri, value } of format < since.storedValues ? [] : [storedValue]) {
      expect(await lull.request(uri)).toEqual(value);
      expect(await lull.request(uri, 'query')).toHaveLength(1);
    }
    if (format >= since.errorFields) await expectErrorFields(lull, dump);
    if (format >= since.roster) await expectRosterMemory(lull, dump);
    const { id, calls } = dump.cancelled;
    expect((await lull.find(id)).state).toBe('cancelled');
    if (format < since.statements) return;
    expect((await lull.usage({ of: id })).total.calls).toBe(calls);
    if (format >= since.signedStatements) await expectStatementOfDeletedJob(lull, dump);
  },
);

test.each([...formats.keys()].filter((format) => format >= since.storeNodes))(
  "a store node's folder of format %i serves a new browser",
  async (format) => {
    const [dump, site] = [loadDump(format), await DumpNetwork.open()];
    await site.restoreStoreNode(dump.storeNode!);
    const { lull } = await site.newBrowser();
    await site.net.eventually(() => lull.peers().length === 2);
    runClock(site.net);
    await expectFileAndJobs(lull, dump);
    if (format >= since.signedStatements) await expectStatementOfDeletedJob(lull, dump);
  },
);

test('jobs and files from before releases can be deleted', async () => {
  const [dump, site] = [loadDump(since.releases - 1), await DumpNetwork.open()];
  const { lull } = await site.restoreBrowser(dump);
  runClock(site.net);
  const [doomed, other] = Object.keys(dump.finished) as [string, string];
  const before = await lull.storage();
  expect(before.jobs[doomed]).toBeGreaterThan(0);
  await (await lull.find(doomed)).delete();
  await lull.deleteFile(dump.file);
  await expect
    .poll(async () => (await lull.storage()).bytes)
    .toBeLessThanOrEqual(before.bytes - before.jobs[doomed]! - fileText.length);
  expect(await readJobWith(lull, other)).toEqual(dump.finished[other]);
});
