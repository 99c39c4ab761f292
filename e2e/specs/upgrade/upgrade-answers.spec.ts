// A NumPy job that is paused before an upgrade must not give other answers after it.
import type { Page } from '@playwright/test';
import { collectJobResults, expect, waitForCommitted } from '../../harness/cluster.ts';
import { donate } from '../../harness/profile.ts';
import { wheelsOf } from '../../harness/python-wheels.ts';
import { test } from '../../harness/upgrade-fixture.ts';

const code = `
import io
import numpy as np

def loaded():
    np.save(file := io.BytesIO(), np.array([123456789], np.int32))
    return np.load(io.BytesIO(file.getvalue()))

def run(case, task):
    try:
        return str(eval(case))
    except OverflowError as error:
        return "refused" if "Submit the job again" in str(error) else str(error)
`;
const cases = ['np.iinfo(int).max', 'np.arange(10**5).sum()', 'loaded() * 16777619 % 1000'];

async function submit(page: Page): Promise<string> {
  const { path, content } = (await wheelsOf('numpy'))[0]!;
  return page.evaluate(
    async ({ name, wheel, items, ...spec }) => {
      const bytes = Uint8Array.from(atob(wheel), (char) => char.charCodeAt(0));
      const job = await globalThis.lull.submit({
        ...spec,
        name: 'Integers',
        runtime: 'python',
        packages: [new File([bytes], name)],
        inputs: { items },
        open: true,
      });
      return job.id;
    },
    { code, name: path, wheel: Buffer.from(content).toString('base64'), items: cases },
  );
}

async function answersOf(page: Page, job: string): Promise<unknown[]> {
  await page.evaluate(async (id) => (await globalThis.lull.find(id)).close(), job);
  const { results } = await collectJobResults(page, job);
  return results.map((result) => ('value' in result ? result.value : result));
}

for (const [version, before, after] of [
  // Its sites served another wheel, so with this one a donor cannot tell how the job began.
  ['wire 4', ['2147483647', '704982704', '[951]'], ['2147483647', 'refused', 'refused']],
  ['wire 10', ['2147483647', '4999950000', '[391]'], ['2147483647', '4999950000', '[391]']],
] as const)
  test.describe(() => {
    test.use({ version });

    test(`a job of ${version} mixes no answers`, { tag: '@soak-only' }, async ({ release }) => {
      const page = await (await release.profile()).tab(release.url);
      await donate(page);
      const job = await submit(page);
      await waitForCommitted(page, job, cases.length, 120_000);
      await page.evaluate((id) => globalThis.lull.job(id)!.pause(), job);

      await release.upgrade();
      await page.reload();
      await release.expectUpgraded(page);
      await donate(page);
      await page.evaluate(
        async ([id, items]) => {
          const found = await globalThis.lull.find(id);
          await found.append(items);
          await found.resume();
        },
        [job, cases] as const,
      );
      expect(await answersOf(page, job)).toEqual([...before, ...after]);
      expect(await answersOf(page, await submit(page))).toEqual([
        '9223372036854775807',
        '4999950000',
        '[951]',
      ]);
    });
  });
