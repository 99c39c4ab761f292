// Third-party compiled programs in real tabs print the same as under node:wasi, even when their
// donors leave midway.
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import type { Layer } from '../../../web/protocol/jobs/syscall-layer-types.ts';
import { pausedItemMsMin } from '../../../web/protocol/limits.ts';
import { runInNodeWasi } from '../../../worker/machine/testing/node-run.ts';
import { collectJobResults, expect, test } from '../../harness/cluster.ts';
import { startFirefox } from '../../harness/firefox.ts';
import { goTo } from '../../harness/navigation.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';
import {
  builtProgram,
  preparedProgram,
  type ProgramName,
} from '../../harness/compiled-programs.ts';
import { watchSandboxes } from '../../harness/sandbox-spy.ts';
import { openFakeDeviceDonor, setBattery } from '../../harness/fake-device.ts';
import { testRandom } from '../../harness/seed.ts';
import { sized } from '../../harness/soak-size.ts';

test.describe.configure({ timeout: sized({ ci: 10, soak: 30 }) * 60_000 });

/**
 * SQLite sums numbers until it can read the file `gate`, and checks every partial sum. The item
 * thus lasts until the test ends it, and a state that is restored wrongly changes its output.
 */
const sums = [
  ':memory:',
  `WITH RECURSIVE n(i, x) AS (SELECT 1, 1 UNION ALL SELECT i + 1, x + i + 1 FROM n WHERE i % 100000 OR readfile(char(103, 97, 116, 101)) IS NULL) SELECT min(x = i * (i + 1) / 2), count(*) = max(i) FROM n;`,
];
const closedGate: Layer = { kind: 'deny', path: '/gate' };

/** A job of one long item. */
async function submit(
  page: Page,
  program: string,
  args: readonly string[],
  layers: readonly Layer[] = [],
): Promise<string> {
  await page.evaluate(() =>
    document.body.append(
      Object.assign(document.createElement('input'), { type: 'file', id: 'program' }),
    ),
  );
  await page.locator('#program').setInputFiles(program);
  return page.evaluate(
    async (spec) => {
      const input = document.querySelector<HTMLInputElement>('#program')!;
      input.remove();
      const run = {
        ...spec,
        name: 'Long',
        runtime: 'wasi' as const,
        programs: { tool: input.files![0]! },
      };
      return (
        await globalThis.lull.submit({
          ...run,
          inputs: { range: [0, 1] },
          limits: { itemMs: 3_600_000 },
        })
      ).id;
    },
    {
      layers: [closedGate, ...layers],
      shared: { gate: 'open' },
      code: ['tool', ...args.map((arg) => `'${arg}'`)].join(' '),
    },
  );
}

/**
 * How many milliseconds of the item's computation are checkpointed, so that other donors can resume
 * from them.
 */
const saved = (page: Page, job: string) =>
  page.evaluate(async (id) => {
    const [history] = (await globalThis.lull.job(id)!.status()).histories ?? [];
    return (history?.runs ?? []).reduce((sum, { ms }) => sum + ms, 0);
  }, job);

/** Lets the page compute for `ms`, and returns the actual time. */
async function works(page: Page, ms: number): Promise<number> {
  await watchSandboxes(page);
  await donate(page);
  const since = await (
    await page.waitForFunction(() => globalThis.sandboxes.runAt, undefined, {
      timeout: 300_000,
      polling: 100,
    })
  ).jsonValue();
  await page.waitForFunction((until) => Date.now() >= until, since + ms, {
    timeout: 60_000,
    polling: 100,
  });
  return Date.now() - since;
}

/**
 * Opens the gate. Checks that the item ends as under node:wasi, and that its last donor resumed
 * from a saved state.
 */
async function expectResumed(
  page: Page,
  job: string,
  program: ProgramName,
  args: readonly string[],
  layers: readonly Layer[] = [],
): Promise<void> {
  await page.evaluate(([id, rest]) => globalThis.lull.job(id)!.setLayers(rest), [
    job,
    layers,
  ] as const);
  const [result] = (await collectJobResults(page, job)).results;
  const { stdout } = await runInNodeWasi(
    await WebAssembly.compile(await readFile(await builtProgram(program))),
    ['tool', ...args],
    { files: { gate: 'open' } },
  );
  expect(stdout).not.toBe('');
  expect(result).toMatchObject({ value: { stdout } });
  expect(result!.logs!.join()).toContain('Resumed from a checkpoint');
  expect(result!.logs!.join()).not.toContain('The item failed');
}

test('SQLite resumes after its donor is killed', { tag: '@soak-only' }, async ({ cluster }) => {
  const random = testRandom();
  const { page } = await cluster.join();
  // Rewriting an unprepared SQLite in the browser takes over a minute.
  const job = await submit(page, await builtProgram('sqlite3'), sums);
  const lost: number[] = [];
  for (let n = 0; n < 5; n++) {
    const donor = await cluster.join();
    await waitForMembers(donor.page, 2);
    const before = await saved(page, job);
    const beganAt = Date.now() - (await works(donor.page, 12_000 + random.below(12_000)));
    await expect.poll(() => saved(page, job), { timeout: 120_000 }).toBeGreaterThan(before);
    await donor.profile.kill();
    const worked = before + Date.now() - beganAt;
    lost.push((worked - (await saved(page, job))) / 1_000);
  }
  console.log(`lost with each donor: ${lost.map((s) => s.toFixed(1)).join(', ')} s`);
  await donate(page);
  await expectResumed(page, job, 'sqlite3', sums);
});

const politeWays: Readonly<Record<string, (page: Page) => Promise<unknown>>> = {
  'a key': async (page) => {
    // Yielding is enabled only now, because the other tabs on this machine would have stopped the
    // donor earlier.
    await donate(page, { idleAfterSeconds: 600, whenBusy: 'yield' });
    await page.keyboard.press('a');
  },
  battery: (page) => setBattery(page, false),
  'finish, then stop': (page) => page.getByRole('button', { name: 'Finish current parts' }).click(),
  pause: (page) => page.getByRole('button', { name: 'Pause for an hour' }).click(),
  stop: (page) => page.getByRole('button', { name: 'Stop donating' }).click(),
};

/** `page` is the submitter's, and becomes the idle donor. */
async function expectKeyToMove(donor: Page, page: Page, job: string): Promise<void> {
  const status = () => page.evaluate((id) => globalThis.lull.job(id)!.status(), job);
  // A machine that stalls just then misses the deadline for a pause, and the item is rightly killed.
  await expect(async () => {
    await page.evaluate(() => globalThis.lull.donate(false));
    await works(donor, 0);
    await donate(page);
    const ranMs = 2 * pausedItemMsMin;
    await donor.waitForFunction((ms) => Date.now() > globalThis.sandboxes.runAt + ms, ranMs, {
      polling: 100,
    });
    const before = await saved(page, job);
    await politeWays['a key']!(donor);
    await expect.poll(status, { timeout: 10_000 }).toMatchObject({
      decisions: expect.arrayContaining([expect.objectContaining({ reason: 'moved' })]),
      histories: [{ now: { name: await page.evaluate(() => globalThis.lull.self.name) } }],
    });
    expect(await saved(page, job)).toBeGreaterThanOrEqual(before + ranMs);
  }).toPass({ timeout: 90_000 });
}

// A program gets half a second to pause, which other tests' load can use up.
test(
  'SQLite loses no work when its donors leave gracefully, and a key press moves it',
  { tag: ['@alone', '@soak'] },
  async ({ cluster }) => {
    const { page } = await cluster.join();
    const job = await submit(page, await preparedProgram('sqlite3'), sums);
    // checkpoints.spec.ts has the key and the stop.
    for (const way of sized({
      ci: ['battery', 'finish, then stop', 'pause'],
      soak: Object.keys(politeWays),
    })) {
      const donor = await openFakeDeviceDonor(cluster);
      await waitForMembers(donor.page, 2);
      const worked = (await saved(page, job)) + (await works(donor.page, 1_000));
      await politeWays[way]!(donor.page);
      console.log(
        `${way}: ${await donor.page.getByText('was handed over in').textContent({ timeout: 30_000 })}`,
      );
      await donor.profile.kill();
      expect(await saved(page, job), way).toBeGreaterThanOrEqual(worked);
    }
    const last = await cluster.join(undefined, { browser: 'own' });
    await expectKeyToMove(last.page, page, job);
    await expectResumed(page, job, 'sqlite3', sums);
  },
);

/** Like `sums`, beside a table that never changes, and a buffer that is a fifth of the state. */
const sumsWithHotPages = [
  ':memory:',
  'CREATE TABLE cold AS SELECT randomblob(1000) FROM generate_series(1, 700)',
  sums[1]!.replace('OR readfile', 'OR length(randomblob(200000)) AND readfile'),
  'PRAGMA integrity_check',
];

test(
  'SQLite resumes from a merged checkpoint after its donor is killed',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    const [{ page }, donor] = await Promise.all([cluster.join(), cluster.join()]);
    const job = await submit(page, await preparedProgram('sqlite3'), sumsWithHotPages);
    await goTo(page, `/jobs/${job}`);
    await donate(donor.page);
    const card = page.getByRole('region', { name: 'Long items' });
    await expect(card).toContainText('Its checkpoints were merged', { timeout: 120_000 });
    await donor.profile.kill();
    await donate(page);
    await expectResumed(page, job, 'sqlite3', sumsWithHotPages);
  },
);

test(
  'SQLite is moved from Chromium to Firefox on the job page',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    const meter: Layer = { kind: 'meter' };
    const [{ page }, firefox] = await Promise.all([cluster.join(), startFirefox()]);
    try {
      const inFirefox = await firefox.browser.newPage();
      await inFirefox.goto(cluster.server.url);
      await waitForMembers(page, 2);
      const job = await submit(page, await preparedProgram('sqlite3'), sums, [meter]);
      await goTo(page, `/jobs/${job}`);
      await works(page, 0);
      await inFirefox.evaluate(() =>
        globalThis.lull.donate(true, { cores: 1, idleAfterSeconds: 0, whenBusy: 'ignore' }),
      );
      const card = page.getByRole('region', { name: 'Long items' });
      await expect(card).toContainText('of work would be lost', { timeout: 60_000 });
      await card.getByRole('button', { name: 'Move item 0' }).click();
      await expect(card).toContainText(
        `Now with ${await inFirefox.evaluate(() => globalThis.lull.self.name)}`,
        { timeout: 60_000 },
      );
      await expectResumed(page, job, 'sqlite3', sums, [meter]);
      await page.getByText('printed output of the items').click();
      await expect(page.getByRole('list', { name: 'Log lines' })).toContainText(
        /\/dev\/stdout: \d+ bytes written/,
      );
    } finally {
      await firefox.close();
    }
  },
);

test(
  'a prepared interpreter resumes elsewhere in a script that knows nothing of checkpoints',
  // Preparing CPython takes many minutes.
  { tag: '@soak-only' },
  async ({ cluster }) => {
    const args = [
      '-c',
      'import math, random\nrandom.seed(5)\nprint(sum(math.sin(i) * random.random() for i in range(12_000_000)))',
    ];
    const program = await preparedProgram('python');
    const [{ page }, donor] = await Promise.all([cluster.join(), cluster.join()]);
    const job = await submit(page, program, args);
    await works(donor.page, 2_000);
    await politeWays['a key']!(donor.page);
    console.log(await donor.page.getByText('was handed over in').textContent({ timeout: 60_000 }));
    await donor.profile.kill();
    await donate(page);
    await expectResumed(page, job, 'python', args);
  },
);
