// Checked jobs with flaky functions, donor churn and audits.
import { joinLiar } from './harness/faulty-donors.ts';
import { collectJobResults, expect, test, waitingCode, type Peer } from './harness/cluster.ts';
import { donate, waitForMembers } from './harness/profile.ts';

test.use({ browsers: 'shared' });

test('a flaky function fails only its unstable item and accuses no donor; a random function fails early', async ({
  cluster,
}) => {
  test.setTimeout(400_000);
  const { page } = (await cluster.donorsAndSubmitter(3)).submitter;
  const run = (body: string, items: number) =>
    page.evaluate(
      async ([code, end]) => {
        const job = await globalThis.lull.submit({
          name: 'Flaky',
          code,
          inputs: { range: [0, end] },
          redundancy: 2,
        });
        const results = (await job.done) === 'done' ? await job.results() : [];
        const failed = results.filter((result) => 'error' in result).map(({ index }) => index);
        const disputed = results
          .filter(({ checked }) => checked === 'disputed')
          .map(({ index }) => index);
        return {
          state: job.state,
          reason: job.reason,
          failed,
          disputed,
          caught: (await job.overview()).caught,
        };
      },
      [`export default (n) => { ${body} }`, items] as const,
    );
  const flaky = await run(
    'if (Math.random() < 0.01) throw new Error("again"); return n === 70 ? Math.random() : 2 * n;',
    100,
  );
  expect(flaky).toMatchObject({
    state: 'done',
    failed: expect.arrayContaining([70]),
    caught: undefined,
  });
  expect(flaky.disputed.filter((item) => item !== 70)).toEqual([]);
  const random = await run('return Math.random();', 1_000_000);
  expect(random).toMatchObject({
    state: 'failed',
    reason: expect.stringContaining('nondeterministic'),
    caught: undefined,
  });
});

test('a long checked item resumes after its donors leave permanently', async ({ cluster }) => {
  test.setTimeout(240_000);
  const [submitter, a, b, c, d] = await Promise.all([
    cluster.join(),
    cluster.join(),
    cluster.join(),
    cluster.join(),
    cluster.join(),
  ]);
  await waitForMembers(submitter.page, 5);
  // No donor gets from the first step to the last in one run.
  const code = `export default async (_, task) => {
    await task.checkpoint('half way');
    task.progress(0.5);
    while (task.restored === undefined) await new Promise((resolve) => setTimeout(resolve, 100));
    return task.restored;
  }`;
  const id = await submitter.page.evaluate(
    async (spec) =>
      (
        await globalThis.lull.submit({
          ...spec,
          inputs: { range: [0, 1] },
          redundancy: 2,
          limits: { itemMs: 600_000 },
        })
      ).id,
    { name: 'Long', code },
  );
  const begin = async ({ page }: Peer) => {
    await donate(page);
    await page.waitForFunction(
      () => globalThis.lull.metrics().running[0]?.progress === 0.5,
      undefined,
      { polling: 100 },
    );
    await page.evaluate(() => globalThis.lull.donate(false));
    await page.waitForFunction(
      () => globalThis.lull.metrics().handOver?.state === 'done',
      undefined,
      { polling: 100 },
    );
  };
  for (const donor of [a, b]) await begin(donor);
  await Promise.all([a, b].map(({ profile }) => profile.close()));
  await Promise.all([c, d].map(({ page }) => donate(page)));
  expect((await collectJobResults(submitter.page, id)).results).toMatchObject([
    { value: 'half way', checked: 'agreed' },
  ]);
});

test("an audit waits for the submitter's machine, which replaces a liar's results", async ({
  cluster,
}) => {
  test.setTimeout(240_000);
  const liar = await joinLiar(cluster, 0);
  await donate(liar.page);
  const { page } = await cluster.join('/jobs/new');
  await waitForMembers(page, 2);
  const id = await page.evaluate(
    async (code) =>
      (
        await globalThis.lull.submit({
          name: 'Doubles',
          code,
          inputs: { range: [0, 500] },
          redundancy: 'audited',
          wrongMax: 0.1,
        })
      ).id,
    waitingCode(1),
  );
  await page.goto(`${cluster.server.url}/jobs/${id}`);
  await expect(page.getByRole('region', { name: 'Audit' })).toContainText('Pending: 500', {
    timeout: 60_000,
  });
  await expect(page.getByRole('button', { name: 'Compute it in this tab' })).toBeVisible();
  await expect(page.getByRole('region', { name: 'Progress' })).toContainText(
    'the job ends only once you are back',
  );
  await donate(page);
  const { results } = await collectJobResults(page, id);
  expect(results).toMatchObject(
    Array.from({ length: 500 }, (_, n) => ({ value: 2 * n, checked: 'audited' })),
  );
  await expect(page.getByRole('region', { name: 'Audit' })).toContainText('Passed: 500 results');
});
