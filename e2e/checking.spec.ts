// Checked results in real tabs, some of which have been tampered with.
import { compiled } from '../worker/machine/testing/programs.ts';
import { joinLiar, joinWithBadMemory } from './harness/faulty-donors.ts';
import {
  collectJobResults,
  expect,
  test,
  waitingCode,
  type Cluster,
  type Peer,
} from './harness/cluster.ts';
import { donate, waitForMembers } from './harness/profile.ts';
import { startFirefox } from './harness/firefox.ts';
import { sized } from './harness/soak-size.ts';
import type { JobSpec } from '../web/sdk/types.ts';

test.use({ browsers: 'shared' });

const identityOf = ({ page }: Peer) => page.evaluate(() => globalThis.lull.self.identity);

test(
  'a donor that lies after 100 correct results is caught, and the submitter reads only correct results',
  { tag: '@soak' },
  async ({ cluster }) => {
    test.setTimeout(600_000);
    const liar = await joinLiar(cluster, 100);
    await donate(liar.page);
    const { page } = (await cluster.donorsAndSubmitter(3)).submitter;
    await waitForMembers(page, 5);
    const { id, values, overview } = await page.evaluate(
      async ([code, items]) => {
        const job = await globalThis.lull.submit({
          name: 'Doubles',
          code,
          inputs: { range: [0, items] },
          redundancy: 'adaptive',
        });
        return { id: job.id, values: await job.values(), overview: await job.overview() };
      },
      [waitingCode(200), sized({ ci: 1_000, soak: 1_500 })] as const,
    );
    console.log(
      `${overview.checks!.price.toFixed(2)} computations an item; computed again: ${overview.caught?.[0]?.items} items`,
    );
    expect(values.filter((value, item) => value !== 2 * item)).toEqual([]);
    expect(overview.caught).toMatchObject([{ identity: await identityOf(liar) }]);
    await page.goto(`${cluster.server.url}/jobs/${id}`);
    await expect(page.getByText('returned results that other donors contradicted')).toContainText(
      overview.caught![0]!.name,
    );
  },
);

test("the submitter's comparison module runs inside the sandbox", async ({ cluster }) => {
  const { page } = (await cluster.donorsAndSubmitter(2)).submitter;
  const submit = (module: string) =>
    page.evaluate(
      async (compare) => {
        const job = globalThis.lull.map((n: number) => n + Math.random() / 10, [1, 2], {
          redundancy: 2,
          compare,
          args: 0.1,
        });
        await job.ready;
        return job.id;
      },
      { module },
    );
  const id = await submit('export default (a, b, task) => Math.abs(a - b) < task.args');
  const results = await page.evaluate((job) => globalThis.lull.job(job)!.results(), id);
  expect(results).toMatchObject(
    [1, 2].map((n) => ({
      value: expect.closeTo(n, 0),
      checked: 'agreed',
      by: [expect.any(String), expect.any(String)],
    })),
  );

  await page.goto(
    `${cluster.server.url}/jobs/${await submit("export default () => fetch('/').then(() => true)")}`,
  );
  // The reloaded tab has to rejoin, and both donors have to compute and compare first.
  await expect(page.getByRole('region', { name: 'Checks' })).toContainText('fetch is not defined', {
    timeout: 60_000,
  });
});

test('Chromium and Firefox differ in the last digits: the job says so, and both remedies work', async ({
  cluster,
}) => {
  test.setTimeout(240_000);
  const { page } = (await cluster.donorsAndSubmitter(1)).submitter;
  const firefox = await startFirefox();
  try {
    const other = await firefox.browser.newPage();
    await other.goto(cluster.server.url);
    await other.waitForFunction(() => globalThis.lull.peers().length === 3);
    await other.evaluate(() =>
      globalThis.lull.donate(true, { cores: 1, idleAfterSeconds: 0, whenBusy: 'ignore' }),
    );
    const submit = (more: Pick<JobSpec, 'compare'>) =>
      page.evaluateHandle((options) => {
        const table = (length: number) =>
          Array.from({ length }, (_, n) => [
            Math.sin(n),
            Math.tanh(n / 99),
            Math.hypot(n / 3, 0.7),
          ]);
        return globalThis.lull.map(table, [300], { redundancy: 2, ...options });
      }, more);
    const exact = await submit({});
    await expect
      .poll(() => exact.evaluate((job) => job.reason), { timeout: 60_000 })
      .toContain('differ in the last digits');
    const close = await submit({ compare: { close: 1e-9 } });
    expect(await close.evaluate((job) => job.done)).toBe('done');
    const same = await submit({ compare: { sameEngine: true } });
    await expect
      .poll(() => same.evaluate(async (job) => (await job.standing()).sentence), {
        timeout: 60_000,
      })
      .toContain('another browser engine');
    await donate(page);
    expect(await same.evaluate((job) => job.done)).toBe('done');
  } finally {
    await firefox.close();
  }
});

test.describe('a long program, checked by intervals', () => {
  test.setTimeout(600_000);
  const address = 8_192;
  /** Multiplies a number in its memory by 3 repeatedly. Its input is the count, in millions. */
  const powers = () =>
    compiled(`
      store<usize>(piece, 4096); store<u32>(piece + 4, 20); fd_read(0, piece, 1, piece + 8);
      const millions = I32.parseInt(String.UTF8.decodeUnsafe(4096, load<u32>(piece + 8)));
      store<u64>(${address}, 1);
      for (let i = 0; i < millions; i++) for (let j = 0; j < 1_000_000; j++) store<u64>(${address}, (load<u64>(${address}) * 3) % 1_000_000_007);
      write(1, load<u64>(${address}).toString());`);
  const powerOf = (n: bigint): bigint =>
    n === 0n ? 1n : (powerOf(n / 2n) ** 2n * (n % 2n === 1n ? 3n : 1n)) % 1_000_000_007n;

  /**
   * `first` computes an item of about `seconds`. The other tabs start donating once it has
   * finished.
   */
  async function check(cluster: Cluster, first: Peer, seconds: number) {
    const [submitter, third] = await Promise.all([cluster.join(), cluster.join()]);
    await donate(first.page);
    await waitForMembers(submitter.page, 3);
    const { id, millions } = await submitter.page.evaluate(
      async ([bytes, ms]) => {
        const options = {
          programs: { powers: Uint8Array.from(bytes) },
          limits: { itemMs: 600_000 },
        };
        const [trial] = await globalThis.lull
          .run('powers', { ...options, inputs: [500] })
          .results();
        const input = Math.round((500 * ms) / trial!.tookMs);
        const job = globalThis.lull.run('powers', {
          ...options,
          inputs: [input],
          redundancy: 'intervals',
        });
        await job.ready;
        return { id: job.id, millions: input };
      },
      [[...(await powers())], seconds * 1_000] as const,
    );
    await first.page.waitForFunction(
      (job) => globalThis.lull.metrics().running[0]?.job === job,
      id,
    );
    await Promise.all([donate(submitter.page), donate(third.page)]);
    const [result] = (await collectJobResults(submitter.page, id)).results;
    expect(result).toMatchObject({
      value: { stdout: String(powerOf(BigInt(millions) * 1_000_000n)) },
    });
    const { checks, caught, contributors } = await submitter.page.evaluate(
      (job) => globalThis.lull.job(job)!.overview(),
      id,
    );
    console.log(
      `${(Math.max(...contributors.map(({ tookMs }) => tookMs)) / 1_000).toFixed(0)} s, computed ${checks!.price.toFixed(3)} times`,
    );
    await submitter.page.goto(`${cluster.server.url}/jobs/${id}`);
    return {
      ...checks!,
      caught,
      checked: result!.checked,
      card: submitter.page.getByRole('region', { name: 'Checks' }),
    };
  }

  test(
    'costs little more than computing it once',
    { tag: ['@alone', '@soak'] },
    async ({ cluster }) => {
      const seconds = sized({ ci: 30, soak: 120 });
      const { price, card, ...found } = await check(cluster, await cluster.join(), seconds);
      expect(found).toMatchObject({ checked: 'intervals', intervals: 1, faults: [] });
      // One interval is repeated, however long the item is.
      expect(price).toBeLessThan(1 + 18 / seconds);
      await expect(card).toContainText('1 interval');
    },
  );

  test('detects flipped bits', async ({ cluster }) => {
    const faulty = await joinWithBadMemory(cluster, address);
    const identity = await identityOf(faulty);
    const { card, ...found } = await check(cluster, faulty, 20);
    expect(found).toMatchObject({
      checked: 'agreed',
      faults: [{ by: identity }],
      caught: [{ identity }],
    });
    await expect(card).toContainText('reached a different state');
  });
});
