// Lull's loops for NumPy in each browser. In CI, python-numpy.full.test.ts runs them in Node.
import { expect, test } from '@playwright/test';
import { inviteFragment } from '../../../web/lib/identity/invite-link.ts';
import { startFirefox } from '../../harness/firefox.ts';
import { differingCases, evaluator } from '../../harness/numpy-cases.ts';
import { Profile } from '../../harness/profile.ts';
import { siteWithWheels } from '../../harness/python-wheels.ts';
import { startServer } from '../../harness/server.ts';
import { openInWebKit } from '../../harness/webkit.ts';

const rounds = 10;

async function compute([code, expression]: readonly [string, string]): Promise<unknown> {
  const { lull } = globalThis;
  await lull.ready;
  await lull.donate(true, { cores: 1, idleAfterSeconds: 0, whenBusy: 'ignore' });
  const inputs = { items: [expression] };
  const job = await lull.submit({ name: 'Loops', runtime: 'python', code, inputs });
  return (await job.values())[0];
}

const browsers = {
  async Chromium(url: string) {
    const profile = await Profile.open();
    const page = await profile.tab(url);
    return {
      evaluate: (expression: string) => page.evaluate(compute, [evaluator, expression] as const),
      close: () => profile.close(),
    };
  },
  async Firefox(url: string) {
    const firefox = await startFirefox();
    const page = await firefox.browser.newPage();
    await page.goto(url);
    await page.waitForFunction(() => globalThis.lull !== undefined, { timeout: 60_000 });
    return {
      evaluate: (expression: string) => page.evaluate(compute, [evaluator, expression] as const),
      close: () => firefox.close(),
    };
  },
  async WebKit(url: string) {
    // WebKit runs Python by default only in a private network.
    const tab = await openInWebKit(
      `${url}/${inviteFragment({ key: 'ab'.repeat(32), name: 'Lab' })}`,
    );
    await tab.click('Accept and donate');
    return {
      evaluate: (expression: string) => tab.evaluate(compute, [evaluator, expression] as const),
      close: () => tab.close(),
    };
  },
};

for (const [name, open] of Object.entries(browsers))
  test(`the loops give the bits of NumPy's own in ${name}`, { tag: '@soak-only' }, async () => {
    const server = await startServer(await siteWithWheels());
    const tab = await open(server.url);
    try {
      expect(await differingCases(tab.evaluate, rounds)).toEqual([]);
    } finally {
      await tab.close();
      await server.stop();
    }
  });
