// Stock Firefox and Chromium in one group, each computing for the other.
import type { Page as FirefoxPage } from 'puppeteer-core';
import { busyCode, expect, openCluster, test } from './harness/cluster.ts';
import { startFirefox } from './harness/firefox.ts';
import { compiledProgram } from '../web/samples/programs-plugin.ts';
import { runInNodeWasi } from '../worker/machine/testing/node-run.ts';
import type { Limits, Result } from '../web/sdk/types.ts';

/** Aligned sequences, for a compiled program that builds a tree from them. */
const fasta = '>cat\nAACCGG\n>dog\nAACCGT\n>ant\nAACTGC\n';
const limits: Partial<Limits> = { cores: 1, idleAfterSeconds: 0, whenBusy: 'ignore' };

test('Firefox computes a job from Chromium, and vice versa', async () => {
  const [{ cluster, close }, firefox] = await Promise.all([openCluster(), startFirefox()]);
  try {
    const openFirefox = async (): Promise<FirefoxPage> => {
      const opened = await firefox.browser.newPage();
      await opened.goto(cluster.server.url);
      await opened.waitForFunction(() => globalThis.lull.peers().length === 2);
      return opened;
    };
    const { page: inChromium } = await cluster.join();
    const inFirefox = await openFirefox();
    const give = ([on, wanted]: readonly [boolean, Partial<Limits>]) =>
      globalThis.lull.donate(on, wanted);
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
    expect(byWhom(await inFirefox.evaluate(compute, busyCode(1)))).toEqual({
      values: doubles,
      by: [await inChromium.evaluate(self)],
    });
  } finally {
    await Promise.allSettled([close(), firefox.close()]);
  }
});
