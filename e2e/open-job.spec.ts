// Open jobs, which accept input while they run: from code, from the user's second tab, and through
// the page.
import {
  waitForCommitted,
  expect,
  openCluster,
  test,
  waitingCode,
  type Cluster,
  type Peer,
} from './harness/cluster.ts';
import { writeCode } from './harness/code-editor.ts';

test.use({ browsers: 'shared' });

let cluster: Cluster;
let close: () => Promise<void>;
let submitter: Peer;

test.beforeAll(async () => {
  ({ cluster, close } = await openCluster({}, 'shared'));
  ({ submitter } = await cluster.donorsAndSubmitter(3));
});
test.afterAll(() => close());

test('an open job accepts 30 more items and 10 from another tab, then yields all 60 once and in order', async () => {
  const { page, profile } = submitter;
  const id = await page.evaluate(async (code) => {
    const job = await globalThis.lull.submit({
      name: 'Grows',
      code,
      inputs: { range: [0, 20] },
      open: true,
    });
    // Reads from the first result on. The stream waits for appended items.
    const read: number[] = [];
    const reading = (async () => {
      for await (const result of job) read.push(result.index);
      return read;
    })();
    Object.assign(globalThis, { reading });
    return job.id;
  }, waitingCode(60));
  await waitForCommitted(page, id, 4);
  await page.evaluate((job) => globalThis.lull.job(job)!.append({ range: [20, 50] }), id);
  const second = await profile.tab(`${cluster.server.url}/jobs/${id}`);
  await second.evaluate(
    async (job) => (await globalThis.lull.find(job)).append({ range: [50, 60] }),
    id,
  );
  await waitForCommitted(page, id, 60);
  // All items are done, but the job waits because it has not been closed.
  expect(
    await page.evaluate(
      (job) => [globalThis.lull.job(job)!.state, globalThis.lull.job(job)!.open],
      id,
    ),
  ).toEqual(['running', true]);
  await page.evaluate((job) => globalThis.lull.job(job)!.close(), id);
  const read = await page.evaluate(
    () => (globalThis as unknown as { reading: Promise<number[]> }).reading,
  );
  expect(read).toEqual(Array.from({ length: 60 }, (_, index) => index));
  for (const tab of [page, second]) {
    const values = await tab.evaluate(
      async (job) => (await globalThis.lull.find(job)).values(),
      id,
    );
    expect(values).toEqual(Array.from({ length: 60 }, (_, index) => index * 2));
    await tab.waitForFunction((job) => globalThis.lull.job(job)!.state === 'done', id);
  }
});

test('a wrapped function handles sequential calls, a thousand concurrent calls, and errors', async () => {
  const outcome = await submitter.page.evaluate(async () => {
    const root = globalThis.lull.wrap((n: number) => {
      if (n < 0) throw new RangeError(`${n} has no root`);
      return Math.sqrt(n);
    });
    const alone = [await root(4), await root(9)];
    const many = await Promise.all(Array.from({ length: 1_000 }, (_, n) => root(n * n)));
    const failed = await root(-1).catch((error: Error) => error.message);
    await root.close();
    return { alone, right: many.every((value, n) => value === n), failed };
  });
  expect(outcome).toEqual({ alone: [2, 3], right: true, failed: '-1 has no root' });
});

test('concurrent appends from two tabs of one profile all apply, and each item runs once', async () => {
  const { page, profile } = submitter;
  const id = await page.evaluate(
    async (code) =>
      (
        await globalThis.lull.submit({
          name: 'Two at once',
          code,
          inputs: { items: [] },
          open: true,
        })
      ).id,
    'export default (item) => item;',
  );
  const second = await profile.tab(`${cluster.server.url}/jobs/${id}`);
  await second.evaluate((job) => globalThis.lull.find(job), id);
  const append = (tab: typeof page, from: number) =>
    tab.evaluate(
      async ([job, first]) => {
        const open = globalThis.lull.job(job)!;
        for (let i = 0; i < 5; i++)
          await open.append({ range: [first + 10 * i, first + 10 * i + 10] });
      },
      [id, from] as const,
    );
  await Promise.all([append(page, 0), append(second, 1_000)]);
  await waitForCommitted(page, id, 100);
  await second.evaluate((job) => globalThis.lull.job(job)!.close(), id);
  const values = (await page.evaluate((job) => globalThis.lull.job(job)!.values(), id)) as number[];
  expect(values.toSorted((a, b) => a - b)).toEqual([
    ...Array(50).keys(),
    ...Array.from({ length: 50 }, (_, i) => 1_000 + i),
  ]);
  // Each tab's items are in the order in which it appended them.
  const own = (from: number, end: number) => values.filter((value) => from <= value && value < end);
  for (const list of [own(0, 1_000), own(1_000, 2_000)])
    expect(list).toEqual(list.toSorted((a, b) => a - b));
});

test('a job left open in the form accepts input on its page, and finishes when closed there', async () => {
  const { page } = await cluster.join('/jobs/new');
  await page.getByLabel('Name').fill('Letters');
  await writeCode(page, 'export default (line) => line.toUpperCase();');
  await page.getByLabel('Input', { exact: true }).fill('a\nb');
  await page.getByRole('checkbox', { name: 'Keep open' }).check();
  await page.getByRole('button', { name: 'Submit job' }).click();
  await expect(page.getByText('waiting for more input', { exact: true })).toBeVisible({
    timeout: 30_000,
  });
  await page.getByLabel('Input', { exact: true }).fill('c\nd\ne');
  await page.getByRole('button', { name: 'Append' }).click();
  await expect(page.getByText('3 items appended.')).toBeVisible();
  await expect(page.getByText('5 of 5 items so far done')).toBeVisible({ timeout: 30_000 });
  await expect(page.getByRole('status').filter({ hasText: 'running' }).first()).toBeVisible();
  await page.getByRole('button', { name: 'Close job' }).click();
  await expect(page.getByRole('status').filter({ hasText: 'done' }).first()).toBeVisible();
  await expect(page.getByRole('button', { name: 'Append' })).toHaveCount(0);
  expect(await page.evaluate(() => globalThis.lull.jobs()[0]!.values())).toEqual([
    'A',
    'B',
    'C',
    'D',
    'E',
  ]);
});
