// Triggers every reason why a donor runs less or nothing, and reads it on the page, in
// lull.metrics() and from another member.
import { spawn, type ChildProcess } from 'node:child_process';
import { cpus } from 'node:os';
import type { Page } from '@playwright/test';
import {
  reasonCodes,
  localReasonMessage,
  remoteReasonMessage,
  type ReasonCode,
} from '../../../web/protocol/donors/idle-reasons.ts';
import { busyCode, expect, submitRange, test, waitingCode } from '../../harness/cluster.ts';
import { openHideableTab } from '../../harness/hideable-tab.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';
import type { Metrics } from '../../../web/client/api/types.ts';
import {
  openFakeDeviceDonor,
  setBattery,
  setHeapShare,
  setPressure,
  setSaveData,
} from '../../harness/fake-device.ts';

/** The later tests trigger these, and the first test all others. */
const ofWorkAndVisibility: readonly ReasonCode[] = [
  'slow-page',
  'finishing',
  'yielding',
  'shown',
  'frozen',
];

const reasonOf = (page: Page) =>
  page.evaluate(() => globalThis.lull.metrics().resources.reason.code);
const limits = (page: Page, change: object) =>
  page.evaluate((limit) => globalThis.lull.donate(true, limit), change);
const free = (page: Page) =>
  expect.poll(() => reasonOf(page), { message: 'nothing holds it back', intervals: [20] }).toBe('');

/** Checks that both the page and lull.metrics() report the reason. */
async function expectReason(page: Page, code: ReasonCode, timeout = 30_000): Promise<void> {
  await expect.poll(() => reasonOf(page), { message: code, intervals: [20], timeout }).toBe(code);
  // The heading shows the first of these without its full stop.
  await expect(page.getByText(localReasonMessage(code).replace(/\.$/, '')).first()).toBeVisible({
    timeout,
  });
}

test('machine and user reasons appear on the page, in metrics and to other members', async ({
  cluster,
}) => {
  // Permissions are set for a whole browser.
  const { page, profile, devtools } = await openFakeDeviceDonor(cluster, { browser: 'own' });
  const watcher = await cluster.join('/network');
  let me = await page.evaluate(() => globalThis.lull.self.peer);
  await waitForMembers(watcher.page, 2);
  const reached = new Set<ReasonCode>();
  const toldOthers = (code: string) =>
    expect
      .poll(
        () =>
          watcher.page.evaluate(
            (peer) => globalThis.lull.peers().find((each) => each.peer === peer)?.offer?.reason,
            me,
          ),
        {
          message: `${code}, to others`,
          intervals: [20],
        },
      )
      .toBe(code);
  const reaches = async (code: ReasonCode) => {
    await expectReason(page, code);
    await toldOthers(code);
    reached.add(code);
  };

  await expect.poll(() => reasonOf(page)).toBe('not-asked');
  reached.add('not-asked');
  await donate(page, { whenBusy: 'yield', idleAfterSeconds: 0.8 });
  await free(page);

  // The reason lasts only 0.8 s after a key, so the user types until it has been seen everywhere.
  const seenInUse = new AbortController();
  const type = async () => {
    while (!seenInUse.signal.aborted) await page.keyboard.press('a', { delay: 100 });
  };
  await Promise.all([type(), reaches('in-use').finally(() => seenInUse.abort())]);
  await free(page);
  // Cooling lasts until the limit is lowered again.
  await limits(page, { idleAfterSeconds: 120 });
  await page.keyboard.press('a');
  await reaches('cooling');
  await limits(page, { idleAfterSeconds: 0.8 });
  await free(page);

  await setBattery(page, false);
  await reaches('on-battery');
  // Other members see the reason phrased for a remote machine.
  await watcher.page
    .getByRole('button', { pressed: false })
    .filter({ hasText: await page.evaluate(() => globalThis.lull.self.name) })
    .first()
    .click();
  await expect(watcher.page.getByRole('region', { name: 'Selected peer' })).toContainText(
    remoteReasonMessage('on-battery'),
  );
  await limits(page, { onBattery: true });
  await free(page);
  await setBattery(page, false, 0.1);
  await reaches('battery-low');
  await setBattery(page, true);
  await setSaveData(page, true);
  await reaches('metered');
  await setSaveData(page, false);
  await free(page);

  const maySeeIdle = (setting: 'granted' | 'denied') =>
    devtools.send('Browser.setPermission', {
      permission: { name: 'idle-detection' },
      setting,
      origin: cluster.server.url,
    });
  await maySeeIdle('granted');
  await devtools.send('Emulation.setIdleOverride', {
    isUserActive: true,
    isScreenUnlocked: true,
  });
  await reaches('in-use-elsewhere');
  await devtools.send('Emulation.setIdleOverride', {
    isUserActive: false,
    isScreenUnlocked: false,
  });
  await free(page);
  await maySeeIdle('denied');

  for (const [code, change, back] of [
    ['memory-limit', { memoryMiB: 64 }, { memoryMiB: 2_048 }],
    ['upload-used', { uploadMiBPerDay: 0 }, { uploadMiBPerDay: 1_000 }],
    ['download-used', { downloadMiBPerDay: 0 }, { downloadMiBPerDay: 1_000 }],
  ] as const) {
    await limits(page, change);
    await reaches(code);
    await limits(page, back);
  }
  await page.evaluate(async () => {
    const minute = new Date().getHours() * 60 + new Date().getMinutes();
    const schedule = [
      {
        days: [0, 1, 2, 3, 4, 5, 6],
        from: (minute + 120) % 1_440,
        until: (minute + 180) % 1_440,
      },
    ];
    await globalThis.lull.donate(true, { schedule });
  });
  await reaches('schedule');
  await limits(page, { schedule: [] });
  await setHeapShare(page, 0.95);
  await reaches('memory-low');
  await setHeapShare(page, 0.1);
  await setPressure(devtools, 'critical');
  await reaches('pressure');
  await setPressure(devtools, 'nominal');
  await free(page);

  await page.getByRole('button', { name: 'Pause for an hour' }).click();
  await reaches('paused');
  await page.getByRole('button', { name: 'Resume now' }).click();
  await free(page);

  const second = await profile.tab(cluster.server.url);
  await expect.poll(() => reasonOf(second)).toBe('other-tab');
  reached.add('other-tab');
  await second.close();
  await page.evaluate(() => globalThis.lull.donate(false));
  await expect.poll(() => reasonOf(page)).toBe('not-donating');
  reached.add('not-donating');
  await donate(page, { whenBusy: 'yield', idleAfterSeconds: 0.8 });
  await page.addInitScript(() => {
    navigator.storage.estimate = () => Promise.resolve({ quota: 4 * 1024 * 1024, usage: 0 });
  });
  await page.reload();
  await page.evaluate(() => globalThis.lull.ready);
  me = await page.evaluate(() => globalThis.lull.self.peer);
  await reaches('storage-full');
  expect([...reached, ...ofWorkAndVisibility].toSorted()).toEqual(reasonCodes.toSorted());
});

test(
  'a slow page, the last parts and other programs are reported while work runs',
  { tag: '@alone' },
  async ({ cluster }) => {
    const { page } = await openFakeDeviceDonor(cluster);
    // One core is allowed while in use. Otherwise, moving to the button would stop the part that is
    // to be finished.
    await donate(page, { cores: 1, coresInUse: 1, idleAfterSeconds: 0.3 });
    await submitRange(page, 'The last part', waitingCode(8_000), 1);
    await page.waitForFunction(() =>
      globalThis.lull.metrics().running.some((run) => run.phase === 'running'),
    );
    await page.getByRole('button', { name: 'Finish current parts, then stop' }).click();
    await expectReason(page, 'finishing');
    await expect.poll(() => reasonOf(page), { timeout: 30_000 }).toBe('not-donating');

    await donate(page, { cores: 1, idleAfterSeconds: 0.3, whenBusy: 'yield' });
    const job = await submitRange(page, 'In the way', busyCode(10), 1_000_000);
    const works = () =>
      page.waitForFunction(
        () =>
          globalThis.lull
            .metrics()
            .running.some((run) => run.phase === 'running' && run.finished > 0),
        undefined,
        {
          timeout: 60_000,
        },
      );
    // A stall counts only while a worker runs, and the reason lasts about a second, so one attempt
    // can miss it.
    await expect(async () => {
      await works();
      await page.evaluate(async () => {
        for (let frame = 0; frame < 3; frame++) {
          await new Promise((drawn) => requestAnimationFrame(drawn));
          const end = performance.now() + 300;
          while (performance.now() < end);
        }
      });
      await expectReason(page, 'slow-page', 3_000);
    }).toPass({ timeout: 45_000 });
    await works();
    const others: ChildProcess[] = [];
    try {
      for (let i = 0; i < 2 * cpus().length; i++)
        others.push(spawn(process.execPath, ['-e', 'for (;;);'], { stdio: 'ignore' }));
      await expectReason(page, 'yielding');
      await expect
        .poll(() => page.evaluate(() => globalThis.lull.metrics().resources.workersAllowed))
        .toBe(0);
    } finally {
      for (const other of others) other.kill('SIGKILL');
    }
    await page.evaluate((id) => globalThis.lull.job(id)!.cancel(), job);
  },
);

test(
  'a hidden tab works, stops when shown, and reports being frozen',
  { tag: '@alone' },
  async ({ cluster }) => {
    const watcher = await cluster.join('/network');
    const tab = await openHideableTab(cluster.server.url);
    try {
      const { page } = tab;
      const state = () => page.evaluate(() => globalThis.lull.metrics().resources);
      await page.evaluate(() =>
        globalThis.lull.donate(true, { cores: 1, idleAfterSeconds: 2, whenBusy: 'yield' }),
      );
      await waitForMembers(watcher.page, 2);
      await tab.hide();
      expect(await page.evaluate(() => document.visibilityState)).toBe('hidden');
      await expect.poll(async () => (await state()).workersAllowed, { intervals: [20] }).toBe(1);
      // The reason lasts only a second, so the page itself watches for it.
      const whileShown = await page.evaluateHandle(
        (message) => {
          const seen = { workersAllowed: -1, onPage: false };
          const look = setInterval(() => {
            const { reason, workersAllowed } = globalThis.lull.metrics().resources;
            if (reason.code === 'shown')
              seen.workersAllowed = Math.max(seen.workersAllowed, workersAllowed);
            if (seen.workersAllowed < 0) return;
            seen.onPage = document.body.innerText.includes(message);
            if (seen.onPage) clearInterval(look);
          }, 10);
          return seen;
        },
        localReasonMessage('shown').replace(/\.$/, ''),
      );
      await tab.show();
      await expect
        .poll(() => whileShown.jsonValue(), { intervals: [20] })
        .toEqual({ workersAllowed: 0, onPage: true });
      await expect.poll(async () => (await state()).workersAllowed, { intervals: [20] }).toBe(1);
      expect((await state()).quietMs).toBeGreaterThanOrEqual(2_000);

      // A frozen page cannot be queried, so it records its last status.
      await page.evaluate(() =>
        document.addEventListener('freeze', () =>
          Object.assign(globalThis, { last: globalThis.lull.metrics().resources }),
        ),
      );
      const me = await page.evaluate(() => globalThis.lull.self.peer);
      await tab.hide();
      const devtools = await page.createCDPSession();
      await devtools.send('Page.setWebLifecycleState', { state: 'frozen' });
      await expect
        .poll(() =>
          watcher.page.evaluate(
            (peer) => globalThis.lull.peers().find((each) => each.peer === peer)?.status ?? 'gone',
            me,
          ),
        )
        .not.toBe('alive');
      await devtools.send('Page.setWebLifecycleState', { state: 'active' });
      const last = await page.evaluate(
        () => (globalThis as unknown as { last: Metrics['resources'] }).last,
      );
      expect([last.reason.code, last.workersAllowed]).toEqual(['frozen', 0]);
      await expect.poll(async () => (await state()).reason.code).toBe('');
    } finally {
      await tab.close();
    }
  },
);
