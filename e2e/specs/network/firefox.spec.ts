// Stock Firefox and Chromium in one group, each computing for the other.
import type { Page as FirefoxPage } from 'puppeteer-core';
import { busyCode, expect, sharedGroup, test } from '../../harness/cluster.ts';
import { controlsOf, startFirefox, type Firefox } from '../../harness/firefox.ts';
import { useFormAndResults } from '../../harness/form-and-results.ts';
import { donate } from '../../harness/profile.ts';
import { compiledProgram } from '../../../web/dev/build/sample-programs-plugin.ts';
import { runInNodeWasi } from '../../../worker/machine/testing/node-run.ts';
import type { JobSpec, Limits, Result } from '../../../web/client/api/types.ts';

/** Aligned sequences, for a compiled program that builds a tree from them. */
const fasta = '>cat\nAACCGG\n>dog\nAACCGT\n>ant\nAACTGC\n';
const limits: Partial<Limits> = { cores: 1, idleAfterSeconds: 0, whenBusy: 'ignore' };

const group = sharedGroup(1);
let firefox: Firefox;
let inFirefox: FirefoxPage;

test.beforeAll(async () => {
  firefox = await startFirefox();
  inFirefox = await firefox.browser.newPage();
  await inFirefox.setViewport({ width: 1280, height: 900 });
  await inFirefox.goto(group.cluster.server.url);
  await inFirefox.waitForFunction(() => globalThis.lull.peers().length === 3, { timeout: 60_000 });
});
test.afterAll(() => firefox?.close());

const give = ([on, wanted]: readonly [boolean, Partial<Limits>]) =>
  globalThis.lull.donate(on, wanted);

test('Firefox computes a job from Chromium, and submits one from its form', async () => {
  const inChromium = group.donors[0]!.page;
  await inChromium.evaluate(give, [false, limits] as const);
  const self = () => globalThis.lull.self.identity;
  const compute = async (code: string): Promise<Result[]> => {
    const runtime = code.startsWith('def') ? 'python' : 'js';
    const job = await globalThis.lull.submit({
      name: 'Doubles',
      runtime,
      code,
      inputs: { range: [0, 20] },
    });
    return job.results();
  };
  const byWhom = (results: readonly Result[]) => ({
    values: results.map((result) => ('value' in result ? result.value : result.error.message)),
    by: [...new Set(results.flatMap(({ by }) => by))],
  });
  const doubles = Array.from({ length: 20 }, (_, item) => item * 2);

  await inFirefox.evaluate(give, [true, limits] as const);
  expect(byWhom(await inChromium.evaluate(compute, busyCode(1)))).toEqual({
    values: doubles,
    by: [await inFirefox.evaluate(self)],
  });
  const python = 'def run(item, task):\n    return item * 2';
  expect(byWhom(await inChromium.evaluate(compute, python))).toEqual({
    values: doubles,
    by: [await inFirefox.evaluate(self)],
  });
  const [tree] = await inChromium.evaluate(async (text) => {
    const nj = await (await fetch('/samples/nj.wasm')).blob();
    return globalThis.lull
      .run('nj {}', { programs: { nj }, inputs: [new File([text], 'a.fasta')] })
      .results();
  }, fasta);
  const { stdout, exitCode } = await runInNodeWasi(
    await WebAssembly.compile(await compiledProgram('nj')),
    ['nj', 'a.fasta'],
    {
      files: { 'a.fasta': fasta },
    },
  );
  expect(tree).toMatchObject({
    value: { stdout, exitCode },
    by: [await inFirefox.evaluate(self)],
  });
  await inFirefox.evaluate(give, [false, limits] as const);
  await inChromium.evaluate(give, [true, limits] as const);
  await useFormAndResults(controlsOf(inFirefox));
  const shownResults = () => globalThis.lull.job(location.pathname.slice(-64))!.results();
  expect(byWhom(await inFirefox.evaluate(shownResults))).toEqual({
    values: [44, 330, 6_600],
    by: [await inChromium.evaluate(self)],
  });
});

test('Chromium and Firefox agree on floats and random numbers, unless the job is for one engine', async () => {
  const { page } = group.submitter;
  await donate(group.donors[0]!.page);
  await inFirefox.evaluate(give, [true, limits] as const);
  const code = `const libraryId = Math.random();
  const row = (n) => [Math.sin(n), Math.tanh(n / 99), Math.hypot(n / 3, 0.7), (n / 7) ** 5, n % 0];
  export default (length) => ({
    table: Float64Array.from(Array.from({ length }, (_, n) => row(n)).flat()),
    drawn: [Math.random(), crypto.randomUUID(), crypto.getRandomValues(new Uint32Array(2)).join()],
  });`;
  const submit = (more: Pick<JobSpec, 'compare'>) =>
    page.evaluateHandle(
      (job) => globalThis.lull.map(job.code, [300, 300], { redundancy: 2, ...job.more }),
      { code, more },
    );
  const drawnBy = async (job: Awaited<ReturnType<typeof submit>>) =>
    ((await job.evaluate((one) => one.values())) as { drawn: unknown[] }[]).flatMap(
      ({ drawn }) => drawn,
    );
  const exact = await drawnBy(await submit({}));
  const close = await submit({ compare: { close: 1e-9 } });
  expect(new Set([...exact, ...(await drawnBy(close))]).size).toBe(12);
  const same = await submit({ compare: { sameEngine: true } });
  await expect
    .poll(() => same.evaluate(async (job) => (await job.status()).message), {
      timeout: 60_000,
    })
    .toContain('another browser engine');
  await donate(page);
  expect(await same.evaluate((job) => job.done)).toBe('done');
});
