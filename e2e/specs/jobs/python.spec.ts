// Python jobs in real tabs, with the site's engine in the donors' sandboxes.
import { expect, sharedGroup, test } from '../../harness/cluster.ts';
import { watchSandboxes } from '../../harness/sandbox-spy.ts';
import {
  compiledWheel,
  compiledWheelName,
  fakeWheel,
} from '../../../web/client/sdk/testing/fake-wheel.ts';
import { inlineJavaScriptLibrary } from '../../../web/client/sdk/testing/side-modules.ts';

const code = `
import fast
from helpers import half

def run(item, task):
    print("row", task.index)
    return {"half": half(item["beta"]), "pi": round(fast.pi(1000), 2), "cities": len(open("cities.txt").read().split())}
`;

test.describe('with wheels', () => {
  const group = sharedGroup(1);

  test("a Python script with a compiled wheel maps rows on donors, and runs its reduce step in the submitter's tab", async () => {
    const { submitter } = group;
    const wheel = compiledWheel();
    const given = { code, name: wheel.name, bytes: [...new Uint8Array(await wheel.arrayBuffer())] };
    const answer = await submitter.page.evaluate(async ({ code: script, name, bytes }) => {
      const spec = {
        name: 'Halves',
        runtime: 'python' as const,
        code: script,
        inputs: { items: Array.from({ length: 1_000 }, (_, i) => ({ beta: i, gamma: 'x' })) },
        shared: { 'cities.txt': 'Bern Basel', 'helpers.py': 'def half(x): return x / 2' },
        reduce: 'def reduce(values, task):\n    return sum(value["half"] for value in values)',
      };
      const missing = await globalThis.lull.submit(spec).catch(String);
      const job = await globalThis.lull.submit({
        ...spec,
        packages: [new File([Uint8Array.from(bytes)], name)],
      });
      const results = await job.results();
      return { missing, results, sum: await job.reduced() };
    }, given);
    expect(answer.missing).toContain('The code imports fast, which is not part of Python.');
    expect(answer.results.map((result) => 'value' in result && result.value)).toEqual(
      Array.from({ length: 1_000 }, (_, i) => ({ half: i / 2, pi: 3.14, cities: 2 })),
    );
    expect(answer.results[8]!.logs).toEqual(['row 8']);
    expect(answer.sum).toBe(249_750);
  });

  test('a wheel with inline JavaScript is refused by name', async () => {
    const { submitter } = group;
    const wheel = fakeWheel(compiledWheelName('inline'), {
      'inline.so': inlineJavaScriptLibrary(),
    });
    const given = { name: wheel.name, bytes: [...new Uint8Array(await wheel.arrayBuffer())] };
    const reason = await submitter.page.evaluate(async ({ name, bytes }) => {
      const packages = [new File([Uint8Array.from(bytes)], name)];
      const job = globalThis.lull.map('def run(item): pass', [0], { runtime: 'python', packages });
      await job.done;
      return job.reason;
    }, given);
    expect(reason).toContain(`${wheel.name} has a compiled module with inline JavaScript`);
  });
});

test("a submitter's next job gets the same interpreter, without the last job's state and timers, if it has the same memory limit", async ({
  cluster,
}) => {
  const { donors, submitter } = await cluster.donorsAndSubmitter(1);
  const donor = donors[0]!.page;
  await watchSandboxes(donor);
  const probe = `
import asyncio, os, sys
was_used = hasattr(sys, "used")
sys.used = True
async def run(item):
    await asyncio.sleep(0.5)
    try:
        return [was_used, len(bytes(150 * 2**20)) > 0]
    except MemoryError:
        for ms in range(400, 4000, 400):
            asyncio.get_running_loop().call_later(ms / 1000, os.abort)
        return [was_used, False]`;
  for (const memoryMiB of [128, 128, 256]) {
    const [result] = await submitter.page.evaluate(
      async (spec) =>
        (
          await globalThis.lull.submit({
            ...spec,
            name: 'Probe',
            runtime: 'python',
            inputs: { range: [0, 1] },
          })
        ).results(),
      { code: probe, limits: { memoryMiB } },
    );
    expect(result).toMatchObject({ value: [false, memoryMiB === 256] });
  }
  expect(await donor.evaluate(() => globalThis.sandboxes.rewinds)).toBe(1);
});
