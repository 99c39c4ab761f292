// A site is upgraded while a tab is open: it stays apart from current tabs, and loses nothing when
// it reloads.
import { callApp } from '../../harness/app-load.ts';
import {
  expect,
  expectDoubles,
  extendRange,
  submitOpenRange,
  waitForCommitted,
  waitingCode,
} from '../../harness/cluster.ts';
import { getText, putText } from '../../harness/objects.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';
import { hostListApp } from '../../harness/test-apps.ts';
import { test } from '../../harness/upgrade-fixture.ts';

test('an open tab of the last release is asked to reload, and comes through with its job, file and app', async ({
  release,
}) => {
  const old = await (await release.profile({ cachesSite: true })).tab(release.url);
  await donate(old);
  const file = await putText(old, 'kept since the last release');
  const app = await hostListApp(old);
  await callApp(old, app, 'old');
  const job = await submitOpenRange(old, 'Begun before the upgrade', waitingCode(1), 10);
  await waitForCommitted(old, job, 10);
  await old.evaluate(() => globalThis.lull.donate(false));
  await extendRange(old, job, 10);
  await old.evaluate(async () => void (await navigator.serviceWorker.ready));
  const identity = await old.evaluate(() => globalThis.lull.self.identity);

  await release.upgrade();
  const fresh = await (await release.profile()).tab(release.url);
  await donate(fresh);
  const reload = old.getByRole('button', { name: 'Reload the page' });
  await expect(reload).toBeVisible({ timeout: 60_000 });
  await waitForMembers(fresh, 1);

  await Promise.all([old.waitForEvent('load'), reload.click()]);
  await release.expectUpgraded(old);
  await waitForMembers(fresh, 2);
  await old.evaluate(() => globalThis.lull.ready);
  expect(await old.evaluate(() => globalThis.lull.self.identity)).toBe(identity);
  await old.evaluate(async (id) => (await globalThis.lull.find(id)).close(), job);
  await expectDoubles(old, job, 20);
  expect(await getText(fresh, file)).toBe('kept since the last release');
  await donate(old);
  expect(await callApp(fresh, app, 'all')).toEqual(['old']);
});
