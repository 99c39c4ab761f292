// What it costs that Python can be paused, and how long a pause takes to begin.
import { chromium, type Page } from 'playwright';
import { ensureBrowser } from '../../web/client/node/chromium/browser.mjs';
import type {} from '../fixtures/attacks/host.ts';
import { startAttackSite } from '../harness/attack-site.ts';
import { browserCpuSeconds } from './browser-cpu-time.ts';
import { report } from './report.ts';
import { bootstrapMedian } from './statistics.ts';

const warmUpPairs = 2;
const pairs = 21;
const workloads = [
  'loop',
  'calls',
  'callbacks',
  'long_arithmetic',
  'large_integers',
  'huge_integer',
  'c_calls',
];
const code = `
import hashlib
def loop():
    h = 1
    for i in range(300_000): h = (h * 31 + i) % 1000003
def calls(n=27): return n if n < 2 else calls(n - 1) + calls(n - 2)
def callbacks(): sorted(range(100_000), key=lambda x: x * 7919 % 10007)
def large_integers():
    for i in range(300): pow(i + 2, 2**255 - 21, 2**255 - 19)
def long_arithmetic():
    x = 1
    for _ in range(400_000): x = (x * 1103515245 + 12345) % 2147483647
def huge_integer(x=int.from_bytes(hashlib.shake_128().digest(150_000))): x * x
def c_calls():
    for _ in range(20): hashlib.sha256(bytes(500_000)).digest()
workloads = [${workloads.join(', ')}]
def run(item, task):
    if item >= 50: task.progress(0)
    for _ in range(30 if item >= 50 else 4): workloads[item % 50]()
`;

/** Returns a function that runs code in Pyodide as it is published, in a Worker. */
async function plainPyodide(page: Page, origin: string) {
  await page
    .context()
    .route(`${origin}/pyodide/*`, (route) =>
      route.fulfill({ path: `node_modules${new URL(route.request().url()).pathname}` }),
    );
  await page.goto(origin);
  const worker = await page.evaluateHandle(
    (source) =>
      new Worker(URL.createObjectURL(new Blob([source], { type: 'text/javascript' })), {
        type: 'module',
      }),
    `const ready = import('${origin}/pyodide/pyodide.mjs').then((it) => it.loadPyodide());
    onmessage = ({ data }) => ready.then((it) => postMessage(it.runPython(data))).catch(reportError);`,
  );
  return (source: string) =>
    worker.evaluate(
      (it, text) =>
        new Promise<void>((resolve, reject) => {
          it.addEventListener('message', () => resolve(), { once: true });
          it.addEventListener('error', ({ message }) => reject(new Error(message)));
          it.postMessage(text);
        }),
      source,
    );
}

export async function pausing(): Promise<void> {
  const site = await startAttackSite();
  const browser = await chromium.launch({ executablePath: ensureBrowser() });
  try {
    const context = await browser.newContext();
    const page = await context.newPage();
    await page.goto(site.origin);
    const pausable = await page.evaluateHandle((job) => window.range.openPausable(job), {
      runtime: 'python',
      code,
      isPatient: true,
    } as const);
    const plain = await plainPyodide(await context.newPage(), site.origin);
    await plain(code);
    const cpuSeconds = async (run: () => Promise<unknown>) => {
      const before = await browserCpuSeconds(context);
      await run();
      return (await browserCpuSeconds(context)) - before;
    };
    const compare = async (item: number) => {
      const onDonor = () => pausable.evaluate((it, index) => it.start(index).done, item);
      const ratios: number[] = [];
      while (ratios.length < warmUpPairs + pairs)
        ratios.push(
          (await cpuSeconds(onDonor)) / (await cpuSeconds(() => plain(`run(${item}, None)`))),
        );
      return bootstrapMedian(ratios.slice(warmUpPairs));
    };
    for (const [at, name] of workloads.entries())
      report(
        `Python's CPU time relative to plain Pyodide, ${name}`,
        await compare(at),
        1.1,
        '',
        'at most',
      );
    for (const [at, name] of workloads.entries()) {
      const { pauses, ended } = await pausable.evaluate(
        (it, item) => it.interrupt(item, Array<number>(20).fill(10)),
        50 + at,
      );
      if (ended !== 'finished') throw new Error(`${name}: ${ended}`);
      const tookMs = pauses.map(({ askedAt, stoppedAt }) => stoppedAt - askedAt);
      const longest = `the longest of ${tookMs.length}: ${Math.max(...tookMs)}`;
      report(`time to pause Python, ${name}, ms`, bootstrapMedian(tookMs), 70, longest, 'at most');
    }
  } finally {
    await browser.close();
    await site.close();
  }
}
