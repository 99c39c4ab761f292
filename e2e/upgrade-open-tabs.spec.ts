// A site is upgraded while a tab is open: it forms one network with current tabs, and loses nothing
// when it reloads.
import { appMembersOf, callApp } from './harness/app-load.ts';
import { expect, expectDoubles, submitRange, waitingCode } from './harness/cluster.ts';
import { getText, putText } from './harness/objects.ts';
import { donate, waitForMembers } from './harness/profile.ts';
import { hostListApp } from './harness/test-apps.ts';
import { test } from './harness/upgrade-fixture.ts';

test('a tab of 0.1.0 and a new tab compute for each other and share apps, and the old one reloads with its data', async ({
  release,
}) => {
  const old = await (await release.profile({ cachesSite: true })).tab(release.url);
  await donate(old);
  const file = await putText(old, 'kept since the last release');
  const app = await hostListApp(old);
  await old.evaluate(async () => void (await navigator.serviceWorker.ready));

  await release.upgrade();
  const profile = await release.profile();
  const fresh = await profile.tab(release.url);
  await waitForMembers(fresh, 2);
  const byOld = await submitRange(fresh, 'Computed by an old tab', waitingCode(1), 20);
  await expectDoubles(fresh, byOld, 20);
  const { total } = await fresh.evaluate((of) => globalThis.lull.usage({ of }), byOld);
  expect(total).toMatchObject({ calls: 20, unmetered: 0 });
  expect(await getText(fresh, file)).toBe('kept since the last release');

  await donate(fresh);
  for (const id of [app, await hostListApp(fresh)]) {
    // That release invites no keepers while an app sleeps, so calls keep it awake.
    const members = () => callApp(old, id, 'all').then(() => appMembersOf(old, id));
    await expect.poll(members, { timeout: 120_000 }).toHaveLength(2);
    expect([await callApp(old, id, 'old'), await callApp(fresh, id, 'new')]).toEqual([1, 2]);
  }

  await old.evaluate(() => globalThis.lull.donate(false));
  const byNew = await submitRange(old, 'Computed by a new tab', waitingCode(1), 20);
  await expectDoubles(old, byNew, 20);
  expect(await callApp(fresh, app, 'all')).toEqual(['old', 'new']);

  // The other peer leaves, so what is read next comes from this browser's storage.
  await profile.close();
  const identity = await old.evaluate(() => globalThis.lull.self.identity);
  await old.reload();
  await release.expectUpgraded(old);
  await old.evaluate(() => globalThis.lull.ready);
  expect(await old.evaluate(() => globalThis.lull.self.identity)).toBe(identity);
  expect(await getText(old, file)).toBe('kept since the last release');
  await expectDoubles(old, byNew, 20);
});
