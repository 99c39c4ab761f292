// A WASI machine is stopped at random instants and resumed in the other browser each time. Its
// result must be unchanged.
import { readFile } from 'node:fs/promises';
import { expect, test } from '@playwright/test';
import { rewrite } from '../../../worker/rewriter/rewrite.ts';
import { twoThreads } from '../../../worker/machine/testing/two-threads.ts';
import type { Leg } from '../../fixtures/machine.ts';
import { startFirefox } from '../../harness/firefox.ts';
import { serveMachine } from '../../harness/machine-site.ts';
import { Profile } from '../../harness/profile.ts';
import { dnaSequence, preparedProgram } from '../../harness/compiled-programs.ts';
import { testRandom } from '../../harness/seed.ts';
import { sized } from '../../harness/soak-size.ts';

const stops = sized({ ci: 6, soak: 100 });
const alignment = `SELECT '>s' || value || char(10) || substr(readfile('letters'), value * 7, 150) FROM generate_series(1, 16)`;
const keepTree = `'CREATE TABLE t(tree)' '.import /dev/stdin t' 'SELECT length(tree), tree FROM t'`;
const runLeg = (leg: Leg) => globalThis.runLeg(leg);

for (const [name, command, output, tag] of [
  [
    'a pipeline of three programs',
    `sqlite3 :memory: "${alignment}" | fasttree -nt -quiet -nosupport | sqlite3 trees.db ${keepTree}`,
    /^\d+\|\(.*s16:.*;\n$/,
    // In CI, stops.test.ts stops a pipeline, and program-checkpoints.spec.ts moves SQLite.
    '@soak-only',
  ],
  ['threads that read one shared file', 'threads < letters', /^(?:[AB][a-z][ACGT]){400}$/, '@soak'],
] as const)
  test(`${name}: ${stops} stops between Chromium and Firefox`, { tag }, async () => {
    test.setTimeout(15 * 60_000);
    const files = new Map<string, Uint8Array | string>([
      ['letters', dnaSequence(7, 400)],
      ['threads', rewrite(twoThreads())],
    ]);
    for (const program of ['sqlite3', 'fasttree'] as const)
      if (command.includes(program))
        files.set(program, await readFile(await preparedProgram(program)));
    const [site, chromium, firefox] = await Promise.all([
      serveMachine(files),
      Profile.open({ browser: 'shared' }),
      startFirefox(),
    ]);
    try {
      const [inChromium, inFirefox] = await Promise.all([
        chromium.context.newPage(),
        firefox.browser.newPage(),
      ]);
      await Promise.all([inChromium.goto(site.url), inFirefox.goto(site.url)]);
      const run = { command, shared: ['letters'] };
      const whole = await inChromium.evaluate(runLeg, run);
      expect(whole.output).toMatch(output);

      const random = testRandom();
      const instants = Array.from(
        { length: stops },
        () => 1 + random.below(whole.polls - 1),
      ).toSorted((a, b) => a - b);
      const where = `stopped at ${instants.join(' ')}`;
      let last = { pieces: [] as readonly string[], hash: '' };
      for (const [n, polls] of instants.entries()) {
        const leg = { ...run, from: last.pieces, polls };
        last = await (n % 2 === 0
          ? inChromium.evaluate(runLeg, leg)
          : inFirefox.evaluate(runLeg, leg));
      }
      // Programs that have ended have no memory, so the last stop is compared too. The reference
      // pauses alike, because a stop within a time slice leaves a trace in a dead local.
      const reference = { ...run, pauses: instants, polls: instants.at(-1)! };
      expect(last.hash, where).toBe((await inChromium.evaluate(runLeg, reference)).hash);
      const end = await inFirefox.evaluate(runLeg, { ...run, from: last.pieces });
      expect(end, where).toMatchObject({
        output: whole.output,
        polls: whole.polls,
        hash: whole.hash,
      });
    } finally {
      site.close();
      await Promise.allSettled([chromium.close(), firefox.close()]);
    }
  });
