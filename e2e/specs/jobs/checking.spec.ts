// Checked results in real tabs, some of which have been tampered with.
import { compiled } from '../../../worker/machine/testing/programs.ts';
import { joinLiar, joinWithBadMemory } from '../../harness/faulty-donors.ts';
import {
  collectJobResults,
  expect,
  test,
  waitingCode,
  type Cluster,
  type Peer,
} from '../../harness/cluster.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';
import { goTo } from '../../harness/navigation.ts';

const identityOf = ({ page }: Peer) => page.evaluate(() => globalThis.lull.self.identity);

test(
  'a donor that lies is caught, and the submitter reads only correct results',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    test.setTimeout(600_000);
    const [honestAnswers, items, itemMs] = [100, 1_500, 200];
    const liar = await joinLiar(cluster, honestAnswers);
    await donate(liar.page);
    const { page } = (await cluster.donorsAndSubmitter(3)).submitter;
    await waitForMembers(page, 5);
    const job = await page.evaluateHandle(
      (code) => globalThis.lull.map(code, [], { redundancy: 'adaptive', open: true }),
      waitingCode(itemMs),
    );
    const { values, overview } = await job.evaluate(async (it, count) => {
      // However the parts fall, the liar eventually loses enough votes.
      for (let end = count; (await it.overview()).caught === undefined; end += count) {
        await it.append({ range: [end - count, end] });
        for await (const { index } of it) if (index === end - 1) break;
      }
      await it.close();
      return { values: await it.values(), overview: await it.overview() };
    }, items);
    console.log(
      `${overview.checks!.price.toFixed(2)} computations an item; computed again: ${overview.caught?.[0]?.items} items`,
    );
    expect(values.filter((value, item) => value !== 2 * item)).toEqual([]);
    expect(overview.caught).toMatchObject([{ identity: await identityOf(liar) }]);
    await goTo(page, `/jobs/${await job.evaluate((it) => it.id)}`);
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
        // Only what a module draws while it loads differs between donors.
        const code = 'const noise = Math.random() / 10; export default (n) => n + noise';
        const job = globalThis.lull.map(code, [1, 2], {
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

  await goTo(page, `/jobs/${await submit("export default () => fetch('/').then(() => true)")}`);
  // Both donors have to compute and compare first.
  await expect(page.getByRole('region', { name: 'Checks' })).toContainText('fetch is not defined', {
    timeout: 60_000,
  });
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
    await goTo(submitter.page, `/jobs/${id}`);
    return {
      ...checks!,
      caught,
      checked: result!.checked,
      card: submitter.page.getByRole('region', { name: 'Checks' }),
    };
  }

  test('is confirmed by one repeated interval', { tag: '@soak-only' }, async ({ cluster }) => {
    const seconds = 120;
    const { card, ...found } = await check(cluster, await cluster.join(), seconds);
    expect(found).toMatchObject({ checked: 'intervals', intervals: 1, faults: [] });
    await expect(card).toContainText('1 interval');
  });

  test('detects flipped bits', { tag: '@soak-only' }, async ({ cluster }) => {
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
