// The sandbox escapes of attacks.spec.ts, in stock Firefox.
import { expect, test } from '@playwright/test';
import type { Page } from 'puppeteer-core';
import { attacks } from '../../fixtures/attacks/attacks.ts';
import { attempt, runInJob, type RangePage } from '../../fixtures/attacks/attempt.ts';
import { expectKnownGlobals } from '../../fixtures/attacks/globals.ts';
import { expectSafepointsToHold } from '../../fixtures/attacks/safepoints.ts';
import { keepSecrets, secret } from '../../fixtures/attacks/witness.ts';
import { startAttackSite, type AttackSite } from '../../harness/attack-site.ts';
import { startFirefox, type Firefox } from '../../harness/firefox.ts';

let site: AttackSite;
let firefox: Firefox;

test.beforeAll(async () => {
  site = await startAttackSite();
  firefox = await startFirefox();
});
test.afterAll(async () => {
  await firefox?.close();
  await site?.close();
});

const rangePage = (page: Page): RangePage => ({
  evaluate: (run, argument) => page.evaluate(run as never, argument as never) as never,
});

async function openRange(): Promise<Page> {
  const page = await firefox.browser.newPage();
  await page.goto(`${site.origin}/`);
  await page.waitForFunction('window.range !== undefined');
  return page;
}

test('in Firefox no escape that works in a plain Worker works in a job, and no global is unknown', async () => {
  const [page, witness] = [rangePage(await openRange()), rangePage(await openRange())];
  await witness.evaluate(keepSecrets, { secret, site: site.origin });
  const rows: { name: string; control: boolean; job: boolean }[] = [];
  const quiet: (() => boolean)[] = [];
  for (const [at, attack] of attacks.entries()) {
    const control = await attempt(site, attack, 'control', at, page, witness, secret);
    const job = await attempt(site, attack, 'job', at, page, witness, secret);
    if (!job.worked) quiet.push(job.stillQuiet);
    rows.push({ name: attack.name, control: control.worked, job: job.worked });
  }
  const counted = rows.filter(({ control }) => control);
  console.log(
    `${await firefox.browser.version()}: ${counted.length} of ${rows.length} work in a plain Worker; of these ${counted.filter(({ job }) => job).length} in a job.`,
  );
  console.log(
    `What it does not have: ${rows
      .filter(({ control }) => !control)
      .map(({ name }) => name)
      .join(', ')}.`,
  );
  expect(rows.filter(({ job }) => job).map(({ name }) => name)).toEqual([]);
  expect(counted.length).toBeGreaterThanOrEqual(40);
  expect(
    quiet.every((still) => still()),
    'nothing reached a judge late',
  ).toBe(true);
  await expectKnownGlobals(page);
});

test(
  'in Firefox an uncaught error is known before its item ends',
  { tag: '@soak-only' },
  async () => {
    const page = rangePage(await openRange());
    for (const use of [
      'void (async () => fail())()',
      'queueMicrotask(fail)',
      'new Promise(() => setTimeout(fail))',
    ]) {
      const code = `const fail = () => { throw new Error('lost'); }; export default () => ${use};`;
      expect((await runInJob(page, code, {})).errors, use).toMatchObject([{ message: 'lost' }]);
    }
  },
);

test('in Firefox synchronous JavaScript pauses at its polls, and gains nothing from them', async () => {
  await expectSafepointsToHold(rangePage(await openRange()));
});
