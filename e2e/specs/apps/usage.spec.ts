// Usage statements match for donors and submitter, on the pages and the command line.
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import type { Usage, UsageOptions } from '../../../web/client/api/usage-types.ts';
import { expect, openCluster, type Cluster } from '../../harness/cluster.ts';
import { examplesOf, documentedOutputOf } from '../../harness/markdown-examples.ts';
import { donate } from '../../harness/profile.ts';
import { portIn } from '../../harness/server.ts';
import { lull, test } from '../../harness/shell.ts';

let cluster: Cluster;
let close: () => Promise<void>;
let submitterPage: Page;
let donorPages: Page[];

test.beforeAll(async () => {
  ({ cluster, close } = await openCluster({ RATES: '{"unit":"credits","thousandCalls":500}' }));
  const { donors, submitter } = await cluster.donorsAndSubmitter(2);
  [submitterPage, donorPages] = [submitter.page, donors.map(({ page }) => page)];
});
test.afterAll(() => close());

const usageAt = (page: Page, options: UsageOptions): Promise<Usage> =>
  page.evaluate((arg) => globalThis.lull.usage(arg), options);

async function savedCsv(page: Page): Promise<string> {
  await page.getByRole('link', { name: 'Thanks' }).click();
  await page.getByText('Usage statements').click();
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Save as CSV' }).click(),
  ]);
  return readFile(await download.path(), 'utf8');
}

test("the manual's examples print the documented output, and Python is measured as it says", async () => {
  const code = examplesOf(new URL('../../../docs/reference/usage.md', import.meta.url))
    .flatMap((example) => (example.language === 'js' ? example.code : []))
    .join('\n');
  const lines = await submitterPage.evaluate(
    `(async (lines, console = { log: (...parts) => lines.push(parts.join(' ')) }) => {${code}; return lines; })([])`,
  );
  expect(lines).toEqual(documentedOutputOf(code));

  const { total } = await submitterPage.evaluate(async () => {
    const job = globalThis.lull.map('def run(n, task):\n    return len(bytearray(n))', [100e6], {
      runtime: 'python',
    });
    await job.values();
    return globalThis.lull.usage({ of: job.id });
  });
  expect(total.memoryPeakBytes).toBeGreaterThan(100e6);
  expect(total.readBytes).toBeNull();
});

test('donors and submitter have the same statement for a compiled program, and can save it', async () => {
  const { of, fileBytes, printedBytes } = await submitterPage.evaluate(async () => {
    const [nj, fasta] = await Promise.all(
      ['nj.wasm', 'primates.fasta'].map(async (name) => (await fetch(`/samples/${name}`)).blob()),
    );
    const job = globalThis.lull.run('nj --bootstrap {} primates.fasta', {
      name: '=trees',
      programs: { nj: nj! },
      shared: { 'primates.fasta': fasta! },
      // Parts are metered as a whole, so one that overlaps another counts pro rata. That is exact
      // only for equal items.
      inputs: Array.from({ length: 40 }, () => 7),
      checkpoints: false,
    });
    const values = (await job.values()) as { stdout: string }[];
    return {
      of: job.id,
      fileBytes: fasta!.size,
      printedBytes: values.map(({ stdout }) => stdout).join('').length,
    };
  });
  const taken = await usageAt(submitterPage, { of, files: true });
  expect(taken.total).toMatchObject({
    calls: 40,
    processes: 40,
    readBytes: 40 * fileBytes,
    writtenBytes: printedBytes,
    unmetered: 0,
    cost: 20,
  });
  expect(taken.total.memoryPeakBytes).toBeGreaterThanOrEqual(65_536);
  expect(taken.total.systemCalls).toBeGreaterThanOrEqual(3 * 40);
  expect(taken.files).toContainEqual({
    path: '/primates.fasta',
    opened: 40,
    readBytes: 40 * fileBytes,
    writtenBytes: 0,
  });
  for (const donor of donorPages)
    await expect.poll(() => usageAt(donor, { of, files: true })).toEqual(taken);

  await submitterPage.goto(`${cluster.server.url}/jobs/${of}`);
  await submitterPage.getByText('Resource usage').click();
  await expect(submitterPage.getByRole('group', { name: 'Usage by file' })).toContainText(
    '/primates.fasta',
  );
  expect(await savedCsv(submitterPage)).toContain(`${of},'=trees,40,${taken.total.cpuMs},`);
});

test(
  'a statement outlives its job and every tab, and keeps the rates of its time',
  { tag: '@soak-only' },
  async ({ shell }) => {
    const startSite = async (port: number, thousandCalls: number) => {
      const RATES = JSON.stringify({ unit: 'EUR', thousandCalls });
      const site = shell.start(lull('start', '--port', String(port)), { RATES });
      await site.prints('Lull is at');
      return { ...site, port: portIn(site.output.stdout)! };
    };
    const run = async (...args: string[]) => {
      const output = await shell.run(lull(...args));
      expect(output).toMatchObject({ code: 0 });
      return output.stdout;
    };
    await shell.write({ 'square.mjs': 'export default (n) => n * n;' });
    const site = await startSite(0, 1);
    shell.env['LULL_URL'] = `http://localhost:${site.port}`;
    const donor = await (await cluster.profile()).tab(shell.env['LULL_URL']);
    await donate(donor);
    await run('map', 'square.mjs', '--range', '0..40');
    await run('delete', '--finished');

    site.child.kill();
    await site.ended;
    await startSite(site.port, 5);
    await run('map', 'square.mjs', '--range', '0..10');
    const credits = await savedCsv(donor);
    await donor.close();
    expect(await run('usage', '--csv')).toBe(credits);
    expect(await run('usage')).toMatch(/^Total +0\.09 +50 /m);
  },
);
