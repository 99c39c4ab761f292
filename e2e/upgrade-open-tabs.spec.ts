// A site is upgraded while tabs are open: tabs of the first release and current ones form one
// network, and stored data stays intact.
import { test, type Page } from '@playwright/test';
import {
  busyCode,
  collectJobResults,
  waitForCommitted,
  expect,
  waitUntilClosable,
  submitRange,
} from './harness/cluster.ts';
import { getText, putText } from './harness/objects.ts';
import { donate, Profile, waitForMembers } from './harness/profile.ts';
import { releasedServer, releases } from './harness/past-releases.ts';
import { startServer } from './harness/server.ts';

test('old and new tabs compute for each other, and an old browser finds its jobs and files again after the upgrade', async () => {
  const before = await startServer({}, undefined, await releasedServer(releases.first));
  const profiles = await Promise.all(
    ['old submitter', 'old donor', 'new'].map(() => Profile.open({ browser: 'shared' })),
  );
  const [oldSubmitter, oldDonor, newcomer] = profiles as [Profile, Profile, Profile];
  const mine = await oldSubmitter.tab(before.url);
  const donor = await oldDonor.tab(before.url);
  await donate(donor);
  await waitForMembers(mine, 2);
  const file = await putText(mine, 'kept since the last release');
  const done = await submitRange(mine, 'Done before the upgrade', busyCode(1), 20);
  await waitUntilClosable(mine, done);
  await waitForCommitted(mine, done, 20);

  await before.stop();
  const after = await startServer({}, before.port);
  try {
    const fresh = await newcomer.tab(after.url);
    await waitForMembers(fresh, 3, 30_000);
    const byOld = await submitRange(fresh, 'Of a new tab, computed by an old one', busyCode(5), 60);
    await waitForCommitted(fresh, byOld, 60);
    await expectDoubles(fresh, byOld, 60);
    const { total } = await fresh.evaluate((of) => globalThis.lull.usage({ of }), byOld);
    expect(total).toMatchObject({ calls: 60, unmetered: 60, outputBytes: null });
    expect(await getText(fresh, file)).toBe('kept since the last release');

    // Old tabs leave jobs that they do not understand to new ones, and continue as before.
    const newer = await fresh.evaluate(async () => {
      const [name, purpose] = ['Of a new kind', { text: 'Shown to donors since this release.' }];
      // Not awaited: submission waits a while for other peers to store the job, and here none does.
      void globalThis.lull.submit({
        name,
        code: 'export default (n) => n * 2;',
        inputs: { range: [0, 60] },
        purpose,
      });
      for (;;) {
        const id = globalThis.lull.jobs().find((known) => known.name === name)?.id ?? '';
        if (id !== '') return id;
        await new Promise((later) => setTimeout(later, 20));
      }
    });
    await donate(fresh);
    await waitForCommitted(fresh, newer, 60);
    await expectDoubles(fresh, newer, 60);
    const beside = await submitRange(fresh, 'Of the known kind, beside it', busyCode(5), 60);
    await waitForCommitted(mine, beside, 60);
    expect(await mine.evaluate((id) => globalThis.lull.job(id), newer)).toBeUndefined();

    await donor.evaluate(() => globalThis.lull.donate(false));
    const byNew = await submitRange(mine, 'Of an old tab, computed by a new one', busyCode(5), 60);
    await waitForCommitted(mine, byNew, 60);
    await expectDoubles(mine, byNew, 60);

    // All other peers leave, so what is read next comes from this browser's storage.
    await newcomer.close();
    await oldDonor.close();
    const identity = await mine.evaluate(() => globalThis.lull.self.identity);
    await mine.reload();
    await mine.evaluate(() => globalThis.lull.ready);
    expect(await mine.evaluate(() => globalThis.lull.self.identity)).toBe(identity);
    expect(await getText(mine, file)).toBe('kept since the last release');
    await expectDoubles(mine, done, 20);
    await expectDoubles(mine, byNew, 60);
  } finally {
    await Promise.allSettled(profiles.map((profile) => profile.close()));
    await after.stop();
  }
});

/** Checks that every item of the range was computed once, at the right index. */
async function expectDoubles(page: Page, job: string, items: number): Promise<void> {
  const { results } = await collectJobResults(page, job);
  expect(results).toMatchObject(
    Array.from({ length: items }, (_, index) => ({ index, value: index * 2 })),
  );
}
