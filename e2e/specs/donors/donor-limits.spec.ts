// A donor's limits apply to jobs and apps together, in real sandboxes, and the tab shows what it is
// doing.
import type { Page } from '@playwright/test';
import { wakers } from '../../fixtures/attacks/wakers.ts';
import { createAccessibilityChecker } from '../../harness/accessibility.ts';
import { callApp } from '../../harness/app-load.ts';
import { expect, submitRange, test, waitingCode } from '../../harness/cluster.ts';
import { openFakeDeviceDonor } from '../../harness/fake-device.ts';
import { donate } from '../../harness/profile.ts';

type Interval = [from: number, until: number];

const now = '(performance.timeOrigin + performance.now())';
const spin = (ms: number) =>
  `{ const from = ${now}; while (${now} < from + ${ms}); return [from, ${now}]; }`;
const host = (page: Page, code: string) =>
  page.evaluate(async (text) => (await globalThis.lull.host(text, { name: 'App' })).id, code);
const limit = (page: Page, limits: object) =>
  page.evaluate((chosen) => globalThis.lull.donate(true, chosen), limits);
const submit = (page: Page, code: string, items: number) =>
  page.evaluate(
    async (spec) =>
      (
        await globalThis.lull.submit({
          name: 'Job',
          code: spec.code,
          inputs: { range: [0, spec.items] },
        })
      ).id,
    {
      code,
      items,
    },
  );
const intervalsOf = (page: Page, id: string) =>
  page.evaluate((job) => globalThis.lull.job(job)!.values() as Promise<Interval[]>, id);

test('calls, whatever they leave behind, and items share one core and respect its duty cycle', async ({
  cluster,
}) => {
  const { donors, submitter } = await cluster.donorsAndSubmitter(1);
  const [donor, user] = [donors[0]!.page, submitter.page];
  await limit(donor, { cores: 1 });
  const app = await host(
    user,
    `const ticks = {};
    const tickOf = (name) => () => (ticks[name] ??= new Set()).add(Math.floor(${now} / 10) * 10);
    ${Object.entries(wakers)
      .map(([name, code]) => `{ const tick = tickOf('${name}'); ${code}; }`)
      .join('\n')}
    export const save = () => null, restore = () => ({});
    export const onCall = async (call) => {
      await new Promise((go) => setTimeout(go, 50));
      if (call === 'ticks') return Object.entries(ticks).map(([name, times]) => [name, [...times]]);
      ${spin(300)}
    };`,
  );
  await callApp(user, app, 'spin');
  await expect(donor).toHaveTitle(/^Running an app/);
  // Watch from the start: the item may run, and even end, before the submission returns.
  const [, job] = await Promise.all([
    donor.waitForFunction(() =>
      globalThis.lull.metrics().running.some(({ phase }) => phase === 'running'),
    ),
    submit(user, `export default () => ${spin(3_000)}`, 1),
  ]);
  const call = (await callApp(user, app, 'spin')) as Interval;
  const [from, until] = (await intervalsOf(user, job))[0]!;
  expect(Math.min(call[1], until)).toBeLessThanOrEqual(Math.max(call[0], from));
  const ticks = (await callApp(user, app, 'ticks')) as [name: string, times: number[]][];
  const tickedIn = (start: number, end: number) =>
    ticks.filter(([, times]) => times.some((at) => start < at && at < end)).map(([name]) => name);
  expect(tickedIn(from, until - 10)).toEqual([]);
  expect(tickedIn(0, Infinity).toSorted()).toEqual(Object.keys(wakers).toSorted());
  expect(tickedIn(until - 10, Infinity)).toContain('interval');

  await limit(donor, { shareOfTime: 50 });
  const items = (
    await intervalsOf(user, await submit(user, `export default () => ${spin(1_100)}`, 3))
  ).toSorted(([a], [b]) => a - b);
  expect(items[2]![0] - items[0]![0]).toBeGreaterThan(0.95 * 4 * 1_100);
});

/** The buttons stay where they are while the pointer's approach stops the work. */
async function reachForButtons(page: Page): Promise<void> {
  const buttons = ['Pause for an hour', 'Stop donating', 'View'].map((name) =>
    page.getByRole('button', { name, exact: true }),
  );
  const boxes = () => Promise.all(buttons.map((button) => button.boundingBox()));
  const before = await boxes();
  const view = before[2]!;
  await limit(page, { whenBusy: 'yield', idleAfterSeconds: 600 });
  await page.mouse.move(view.x + view.width / 2, view.y + view.height / 2, { steps: 10 });
  for (const status of ['Somebody is using this machine', 'was in use a moment ago']) {
    await expect(page.getByText(status)).toBeVisible();
    expect(await boxes()).toEqual(before);
  }
  await page.mouse.down();
  await page.mouse.up();
  await expect(page.getByRole('dialog', { name: 'Endless' })).toBeVisible();
  await page.keyboard.press('Escape');
  await expect(buttons[2]!).toBeFocused();
}

async function typeHours(page: Page): Promise<void> {
  await page.getByText('More limits').click();
  await page.getByLabel('Only in these hours').click();
  for (const [label, keys] of [
    ['From', '1130P'],
    ['Until', '0930A'],
  ] as const) {
    await page.getByLabel(label, { exact: true }).click({ position: { x: 16, y: 16 } });
    await page.keyboard.type(keys, { delay: 30 });
  }
  // The last key of the slider is followed at once by leaving the page.
  await page.getByRole('slider', { name: 'Share of the time' }).press('ArrowLeft');
  await page.getByRole('link', { name: 'Settings', exact: true }).press('Enter');
  await expect
    .poll(() => page.evaluate(() => globalThis.lull.metrics().resources.limits))
    .toMatchObject({ schedule: [{ from: 23 * 60 + 30, until: 9 * 60 + 30 }], shareOfTime: 75 });
}

test("the title shows the donor's activity, its controls hold still, and a discarded tab resumes", async ({
  cluster,
}) => {
  const [{ page }, { page: user }] = await Promise.all([
    openFakeDeviceDonor(cluster),
    cluster.join(),
  ]);
  await expect(page.getByRole('region', { name: 'What happens on my machine' })).toContainText(
    'how much memory',
  );
  const first = await createAccessibilityChecker(page);
  await first.look('first page');
  await donate(page);
  await expect(page).toHaveTitle('Ready · Donate · Lull');
  await submitRange(user, 'Endless', waitingCode(50), 100_000);
  await expect(page).toHaveTitle('Computing · Donate · Lull');
  await reachForButtons(page);
  await limit(page, { whenBusy: 'ignore' });

  // Simulates a discard, which a page sees as a reload with this flag.
  await page.addInitScript(() => Object.defineProperty(document, 'wasDiscarded', { value: true }));
  await page.reload();
  await expect(page.getByText('The browser unloaded this tab')).toContainText(
    'Always keep these sites active',
  );
  await expect(page).toHaveTitle('Computing · Donate · Lull', { timeout: 60_000 });
  await page.getByRole('button', { name: 'Pause for an hour' }).click();
  await expect(page).toHaveTitle('Paused · Donate · Lull');
  await expect(page.getByRole('button', { name: 'Resume now' })).toBeFocused();
  const { look, wrong } = await createAccessibilityChecker(page);
  await look('after a discard');
  expect([...first.wrong, ...wrong]).toEqual([]);
  await page.getByRole('button', { name: 'Stop donating' }).click();
  await expect(page).toHaveTitle('Donate · Lull');
  await expect(page.locator('main :focus')).toBeVisible();
  await typeHours(page);
});

test('code is held at an allocation that exceeds the memory limit, and runs once that is raised', async ({
  cluster,
}) => {
  const { page } = await cluster.join();
  await donate(page);
  await limit(page, { memoryMiB: 256 });
  const id = await submit(page, 'export default () => new Uint8Array(300 << 20).length >> 20', 1);
  const job = await page.evaluateHandle((one) => globalThis.lull.job(one)!, id);
  await expect
    .poll(() => job.evaluate(async (one) => (await one.status()).message))
    .toContain('not enough memory');
  await limit(page, { memoryMiB: 512 });
  expect(await job.evaluate((one) => one.values())).toEqual([300]);

  // The browser itself would not collect garbage, and so reveal the sum, until far beyond the limit.
  await limit(page, { memoryMiB: 256 });
  const hoarding = `export default async () => {
    for (const kept = []; ; await new Promise((resolve) => setTimeout(resolve, 50)))
      kept.push(new Uint8Array(16 << 20).fill(1));
  }`;
  const hoarder = await submit(page, hoarding, 1);
  await expect
    .poll(() => page.evaluate((one) => globalThis.lull.job(one)!.reason, hoarder))
    .toMatch(/needs at least [234]\d\d MiB/);
});
