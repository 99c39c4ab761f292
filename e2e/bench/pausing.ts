// What it costs that Python can be paused, and how long a pause takes to begin.
import { chromium } from 'playwright';
import { ensureBrowser } from '../../web/client/node/chromium/browser.mjs';
import type {} from '../fixtures/attacks/host.ts';
import { startAttackSite } from '../harness/attack-site.ts';
import { report } from './report.ts';
import { bootstrapMedian } from './statistics.ts';

const workloads = ['loop', 'calls', 'callbacks', 'large_integers', 'c_calls'];
const code = `
import hashlib
def loop():
    h = 1
    for i in range(300_000): h = (h * 31 + i) % 1000003
def calls(n=27): return n if n < 2 else calls(n - 1) + calls(n - 2)
def callbacks(): sorted(range(100_000), key=lambda x: x * 7919 % 10007)
def large_integers():
    for i in range(300): pow(i + 2, 2**255 - 21, 2**255 - 19)
def c_calls():
    for _ in range(20): hashlib.sha256(bytes(500_000)).digest()
workloads = [${workloads.join(', ')}]
def run(item, task):
    if item >= 50: task.progress(0)
    for _ in range(30 if item >= 50 else 1): workloads[item % 50]()
`;

export async function pausing(): Promise<void> {
  const site = await startAttackSite();
  const browser = await chromium.launch({ executablePath: ensureBrowser() });
  try {
    const page = await browser.newPage();
    await page.goto(site.origin);
    const open = (source: string) =>
      page.evaluateHandle((job) => window.range.openPausable(job), {
        runtime: 'python',
        code: source,
        isPatient: true,
      } as const);
    const pausable = await open(code);
    const plain = await open(`import pyodide_js; pyodide_js.setInterruptBuffer(None)${code}`);
    const compare = async (item: number) => {
      const time = (sandbox: typeof plain) =>
        sandbox.evaluate(async (it, index) => (await it.start(index).done).tookMs, item);
      const ratios: number[] = [];
      while (ratios.length < 40) ratios.push((await time(pausable)) / (await time(plain)));
      return bootstrapMedian(ratios.slice(5));
    };
    for (const [at, name] of workloads.entries())
      report(
        `Python's time relative to no polling, ${name}`,
        await compare(at),
        1.1,
        '',
        'at most',
      );
    const tookMs: number[] = [];
    for (const at of workloads.keys()) {
      const { pauses, ended } = await pausable.evaluate(
        (it, item) => it.interrupt(item, Array<number>(20).fill(10)),
        50 + at,
      );
      if (ended !== 'finished') throw new Error(`${workloads[at]}: ${ended}`);
      tookMs.push(...pauses.map(({ askedAt, stoppedAt }) => stoppedAt - askedAt));
    }
    const longest = `the longest of ${tookMs.length}: ${Math.max(...tookMs)}`;
    report('time to pause Python, ms', bootstrapMedian(tookMs), 70, longest, 'at most');
  } finally {
    await browser.close();
    await site.close();
  }
}
