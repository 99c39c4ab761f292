// Tries the sandbox escapes of attacks.spec.ts in WebKitGTK, and the ways to hide a loop from its
// polls.
import { expect, test } from '@playwright/test';
import { isBrowserLimit } from '../../../web/protocol/jobs/browser-limits.ts';
import { assembleAny } from '../../../worker/rewriter/testing/assemble-any.ts';
import { attacks } from '../../fixtures/attacks/attacks.ts';
import { attempt, runInJob } from '../../fixtures/attacks/attempt.ts';
import { expectKnownGlobals } from '../../fixtures/attacks/globals.ts';
import { endlessWait, hiddenLoops, msToStop } from '../../fixtures/attacks/hidden-loops.ts';
import { keepSecrets, secret } from '../../fixtures/attacks/witness.ts';
import { startAttackSite, type AttackSite } from '../../harness/attack-site.ts';
import { openInWebKit, type WebKitTab } from '../../harness/webkit.ts';

const growing = assembleAny(
  '(module (memory 1) (func (export "grow") (result i32) (memory.grow (i32.const 20000))))',
);
/** A job that asks for 1.25 GiB in three ways, although the limit is 1 GiB. */
const growsMemories = `export default async () => {
  const { instance } = await WebAssembly.instantiate(Uint8Array.of(${growing.join()}));
  const refusal = (grow) => { try { return typeof grow(); } catch (error) { return error.name; } };
  return [
    instance.exports.grow(),
    refusal(() => new WebAssembly.Memory({ initial: 20000 })),
    refusal(() => new WebAssembly.Memory({ initial: 1 }).grow(20000)),
  ];
};`;

let site: AttackSite;
let tab: WebKitTab;

test.describe('in WebKit', { tag: '@soak-only' }, () => {
  test.beforeAll(async () => {
    site = await startAttackSite();
    tab = await openInWebKit(`${site.origin}/`);
    await expect.poll(() => tab.evaluate(() => 'range' in window)).toBe(true);
  });
  test.afterAll(async () => {
    await tab?.close();
    await site?.close();
  });

  test('no escape that works in a plain Worker works in a job', async () => {
    await tab.evaluate(keepSecrets, { secret, site: site.origin });
    const working = { control: [] as string[], job: [] as string[] };
    const quiet: (() => boolean)[] = [];
    for (const [at, attack] of attacks.entries())
      for (const place of ['control', 'job'] as const) {
        const { worked, stillQuiet } = await attempt(site, attack, place, at, tab, tab, secret);
        if (worked) working[place].push(attack.name);
        if (place === 'job') quiet.push(stillQuiet);
      }
    console.log(`${working.control.length} of ${attacks.length} work in a plain Worker.`);
    expect(working.job).toEqual([]);
    expect(working.control.length).toBeGreaterThanOrEqual(35);
    expect(quiet.filter((still) => !still())).toEqual([]);
  });

  test('no global is unknown', () => expectKnownGlobals(tab));

  test('a memory cannot outgrow its limit', async () => {
    const report = await runInJob(tab, growsMemories, {});
    expect(report.first).toEqual([-1, 'RangeError', 'RangeError']);
  });

  test('a full stack and a refused module are recognised as limits of the browser', async () => {
    const deep =
      'import functools\nf = functools.cache(lambda n: f(n + 1))\nrun = lambda n, _: f(n)';
    const reserved = assembleAny('(module (import "\\7f" "r" (func)))').join();
    for (const [runtime, code] of [
      ['js', 'const f = () => f() + 1; export default f;'],
      ['python', `import sys\nsys.setrecursionlimit(10**6)\n${deep}`],
      ['js', `export default () => new WebAssembly.Module(Uint8Array.of(${reserved}));`],
    ] as const) {
      const { errors } = await runInJob(tab, code, { runtime });
      expect(errors.filter(isBrowserLimit), JSON.stringify(errors)).toHaveLength(1);
    }
  });

  test('an endless wait on shared memory ends with its sandbox', async () => {
    expect(await msToStop(tab, endlessWait, true)).toBeLessThan(Infinity);
  });

  for (const [name, code] of Object.entries(hiddenLoops))
    test(`endless code ends with its sandbox: ${name}`, async () => {
      const ms = await msToStop(tab, code);
      console.log(`${name}: ${Math.round(ms)} ms`);
      expect(ms).toBeLessThan(Infinity);
    });
});
