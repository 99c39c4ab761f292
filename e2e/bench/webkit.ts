// Measures what termination polls cost in WebKit, and how long endless WebAssembly outlives its
// sandbox.
import { readFile } from 'node:fs/promises';
import { hiddenLoops, msToStop } from '../fixtures/attacks/hidden-loops.ts';
import type {} from '../fixtures/attacks/host.ts';
import type { PausableJob } from '../fixtures/attacks/pausing.ts';
import { startAttackSite } from '../harness/attack-site.ts';
import { builtProgram, longQuery } from '../harness/compiled-programs.ts';
import { wheelsOf } from '../harness/python-wheels.ts';
import { openInWebKit, type WebKitTab } from '../harness/webkit.ts';
import { report } from './report.ts';
import { bootstrapMedian, median } from './statistics.ts';

async function python(body: string, ...packages: string[]): Promise<PausableJob> {
  const wheels = await wheelsOf(...packages);
  return {
    runtime: 'python',
    code: `def run(item, task):\n    ${body.replaceAll(/\n\s*/g, '\n    ')}`,
    shared: wheels.map(({ role, path, content }) => ({ role, path, bytes: [...content] })),
  };
}

const workloads: Readonly<Record<string, () => Promise<PausableJob>>> = {
  'plain Python': () =>
    python(`counts = {}
      for i in range(150_000): counts[str(i % 997)] = counts.get(str(i % 997), 0) + i * i % 7
      return sum(counts.values())`),
  NumPy: () =>
    python(
      `import numpy as np
      a = np.random.default_rng(1).random((300, 300))
      return float(np.sort(np.sin(a @ a) * a + 1, axis=None).sum() + np.linalg.inv(a).sum())`,
      'numpy',
    ),
  SQLite: async () => ({
    runtime: 'wasi',
    code: `tool :memory: '${longQuery(200_000)}'`,
    shared: [
      {
        role: 'program',
        path: 'tool',
        bytes: [...(await readFile(await builtProgram('sqlite3')))],
      },
    ],
  }),
};

/**
 * Returns the ratios of a workload's times with and without polls. The first pairs of runs are
 * dropped, because they only let the compiler finish.
 */
const ratiosOf = (tab: WebKitTab, workload: PausableJob) =>
  tab.evaluate(async (job) => {
    const plain = await window.range.openPausable({ ...job, isPatient: true });
    const polled = await window.range.openPausable(job);
    const ratios: number[] = [];
    while (ratios.length < 40) {
      const [slow, fast] = [await polled.start(0).done, await plain.start(0).done];
      const [a, b] = [slow, fast].map(({ value }) => JSON.stringify(value));
      if (a !== b || a!.includes('"stack"')) throw new Error(`The results are ${a} and ${b}.`);
      ratios.push(slow.tookMs / fast.tookMs);
    }
    for (const { instance } of [plain, polled]) instance.kill();
    return ratios.slice(20);
  }, workload);

export async function webKit(): Promise<void> {
  const site = await startAttackSite();
  const tab = await openInWebKit(`${site.origin}/`);
  try {
    for (const [name, workload] of Object.entries(workloads)) {
      const ratios = bootstrapMedian(await ratiosOf(tab, await workload()));
      report(`WebKit, ${name}, time relative to no polls`, ratios, 1.4, '', 'at most');
    }
    const stops: [name: string, ms: number][] = [];
    for (const [name, code] of Object.entries(hiddenLoops))
      stops.push([name, await msToStop(tab, code)]);
    const [name, ms] = stops.toSorted((a, b) => b[1] - a[1])[0]!;
    const typical = `median of ${stops.length} kinds ${Math.round(median(stops.map((stop) => stop[1])))}`;
    const what = `WebKit, longest time to stop endless code (${name}), ms`;
    report(what, { low: ms, middle: ms, high: ms }, 200, typical, 'at most');
  } finally {
    await tab.close();
    await site.close();
  }
}
