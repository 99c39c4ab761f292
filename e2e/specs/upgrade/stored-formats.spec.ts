// What each earlier release stored opens in this one, and keeps its original semantics.
// stored-formats.full.test.ts opens every format without a browser.
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Page } from '@playwright/test';
import { restoreBrowser, type BrowserDump } from '../../formats/browser-dump.ts';
import { fileText, formats, loadDump, readJob, since, type Dump } from '../../formats/dumps.ts';
import { clockAt, openedAt } from '../../formats/shifted-clock.ts';
import { expectDraft, expectPinnedDraft } from '../../formats/stored-draft.ts';
import { callApp } from '../../harness/app-load.ts';
import { collectJobResults, expect, expectDoubles, openCluster } from '../../harness/cluster.ts';
import { getText } from '../../harness/objects.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';
import { lull, test as base } from '../../harness/shell.ts';
import { sized } from '../../harness/soak-size.ts';

interface Site {
  openTab(stored?: BrowserDump): Promise<Page>;
  startStoreNode(files: NonNullable<Dump['storeNode']>): Promise<void>;
}

/** The current site, on the morning after the dumps were recorded. */
const test = base.extend<{ site: Site }>({
  site: async ({ shell }, use) => {
    const clock = clockAt(openedAt);
    const { cluster, close } = await openCluster(clock.env);
    const { url } = cluster.server;
    await use({
      async openTab(stored) {
        const profile = await cluster.profile();
        await profile.context.addInitScript(clock.script);
        if (stored !== undefined) await restoreBrowser(profile.context, url, stored);
        return profile.tab(url);
      },
      async startStoreNode(files) {
        const folder = join(shell.folder, 'store');
        await mkdir(folder);
        for (const [name, bytes] of Object.entries(files))
          await writeFile(join(folder, name), bytes);
        await shell
          .start(lull('store', '--directory', folder, '--url', url), clock.env)
          .prints(' keeps ');
      },
    });
    await close();
  },
});

async function expectFileAndJobs(page: Page, dump: Dump): Promise<void> {
  expect((await getText(page, dump.file)) === fileText).toBe(true);
  for (const [id, contents] of Object.entries(dump.finished))
    expect(await readJob(page, id)).toEqual(contents);
  expect(
    await page.evaluate(async (id) => (await globalThis.lull.find(id)).progress, dump.unfinished),
  ).toMatchObject({ items: 20, committed: 10 });
  if (dump.deleted !== undefined)
    await expect(page.evaluate((id) => globalThis.lull.find(id), dump.deleted)).rejects.toThrow(
      'deleted',
    );
  await donate(page);
  await expectDoubles(page, dump.unfinished, 20);
}

/** Resumes an interrupted job, and returns the result of the item that had a checkpoint. */
async function resume(page: Page, id: string, isDeterministic = true) {
  await page.evaluate(async (of) => {
    const job = await globalThis.lull.find(of);
    await job.resume();
    await job.append([1]);
    await job.close();
  }, id);
  const [before, resumed, after] = (await collectJobResults(page, id)).results;
  // An appended item gets the result that the release computed for the same input.
  if (isDeterministic) expect(after).toMatchObject({ value: (before as { value: unknown }).value });
  return resumed!;
}

/** CI repeats a slow step only for the latest format, and for those that `changed` what it reads. */
const isDue = (format: number, changed: readonly number[]) =>
  sized({ ci: changed.includes(format) || format === formats.size, soak: format >= changed[0]! });

/** Formats 3 and 4 have new versions of the manifest. */
const changedCheckpoints = [since.checkpoints, 3, 4];
const changedApps = [since.apps, since.raftLogs, since.forks];
const formatsInCi = new Set([1, ...changedCheckpoints, ...changedApps, formats.size]);

for (const format of formats.keys()) {
  test(
    `a browser's database of format ${format} opens, and its work continues`,
    { tag: formatsInCi.has(format) ? '@soak' : '@soak-only' },
    async ({ site }) => {
      const dump = loadDump(format);
      const page = await site.openTab(dump.browser);
      expect(await page.evaluate(() => globalThis.lull.self.identity)).toBe(dump.identity);
      expect(await page.evaluate(() => globalThis.lull.metrics().resources)).toMatchObject({
        consent: false,
        limits: { cores: 1, whenBusy: 'ignore' },
      });
      await expectFileAndJobs(page, dump);
      const { id, calls } = dump.cancelled;
      expect(await page.evaluate(async (job) => (await globalThis.lull.find(job)).state, id)).toBe(
        'cancelled',
      );
      if (format >= since.statements)
        expect((await page.evaluate((of) => globalThis.lull.usage({ of }), id)).total.calls).toBe(
          calls,
        );

      if (format >= since.drafts) await expectDraft(page);
      if (format >= since.packageLocks) await expectPinnedDraft(page);

      if (isDue(format, changedCheckpoints))
        await test.step('items resume from their checkpoints', async () => {
          const { js, python, wasi } = dump.interrupted!;
          // Before manifest version 3, clocks were fake.
          const isVersion2 = format === 2;
          expect(await resume(page, js)).toMatchObject({ value: { step: 7, at: new Date(5) } });
          const isComputed = format >= since.currentIntegers;
          expect(await resume(page, python, isComputed)).toMatchObject(
            isComputed
              ? { value: "{'step': 7, 'pair': (1, 2.0)}" }
              : { error: { message: expect.stringContaining('from Lull 0.4.0 or earlier') } },
          );
          await page.evaluate(async (job) => (await globalThis.lull.find(job)).setLayers([]), wasi);
          const program = await resume(page, wasi, isVersion2);
          expect(program).toMatchObject({
            value: { stdout: expect.stringMatching(isVersion2 ? /^1000000$/ : /^\d+$/) },
          });
          expect(program.logs!.join()).toContain('Resumed from a checkpoint');
          expect(program.logs!.join()).not.toContain('The item failed');
          const inNewJob = await page.evaluate(async (ref) => {
            const programs = { clock: await globalThis.lull.get(ref) };
            return globalThis.lull
              .run('clock', { programs, shared: { gate: 'open' }, inputs: [1] })
              .values();
          }, dump.prepared!);
          expect(inNewJob).toMatchObject([{ stdout: expect.stringMatching(/^\d+$/) }]);
        });

      if (isDue(format, changedApps))
        await test.step('apps continue from their state', async () => {
          const { list, notes } = dump.apps!;
          if (format >= since.raftLogs) {
            // It has the other vote.
            await site.startStoreNode(dump.storeNode!);
            await waitForMembers(page, 2);
          } else
            for (const app of [list, notes])
              await page.evaluate((of) => globalThis.lull.app(of).restart(), app);
          expect(await callApp(page, list, 'all')).toEqual(['before']);
          expect([
            await callApp(page, notes, 'after'),
            await callApp(page, notes, 'session'),
          ]).toEqual(['2', '2']);
        });
    },
  );
}

// In CI, stored-formats.full.test.ts serves from every folder, and the apps above need the real
// node.
test(
  "a store node's folder of the newest format serves a new browser",
  { tag: '@soak-only' },
  async ({ site }) => {
    const dump = loadDump(formats.size);
    const [page] = await Promise.all([site.openTab(), site.startStoreNode(dump.storeNode!)]);
    await waitForMembers(page, 2);
    await expectFileAndJobs(page, dump);
  },
);
