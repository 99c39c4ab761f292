// npm run bench: the figures of docs/reference/benchmarks.md, as ratios of alternating pairs in one
// run. `-- efficiency noop calls return killed coding transfer million foreign frames idle faults
// sockets` picks some.
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { cpus } from 'node:os';
import type { Page } from 'playwright';
import { donate, Profile, waitForMembers } from '../harness/profile.ts';
import { siteWithWheels } from '../harness/python-wheels.ts';
import { startServer } from '../harness/server.ts';
import { apps } from './apps.ts';
import { bufferText } from './buffer-text.ts';
import { calls } from './call-latency.ts';
import { checkingPrice } from './checking-price.ts';
import { coding } from './coding.ts';
import { coldStart } from './cold-start.ts';
import { dask } from './dask.ts';
import { defaultDonor } from './default-donor.ts';
import { foreign } from './competing-load.ts';
import { firstPicture } from './first-picture.ts';
import { formImports } from './form-imports.ts';
import { frames } from './frame-latency.ts';
import { idle } from './idle-cost.ts';
import { languages } from './languages.ts';
import { longLine } from './long-line.ts';
import { million } from './million-items.ts';
import { optimiser } from './optimiser-rounds.ts';
import { numpyPrograms } from './numpy.ts';
import { packages } from './packages.ts';
import { pages } from './page-load.ts';
import { pausing } from './pausing.ts';
import { payoff } from './payoff.ts';
import { feed, rounds } from './pool-rounds.ts';
import { firstForest, firstItem } from './python-start.ts';
import { safepoints } from './safepoints.ts';
import { intervalText, report } from './report.ts';
import { results } from './results.ts';
import { resultsTable } from './results-table.ts';
import { roster } from './roster.ts';
import { sentOnce } from './sent-once.ts';
import { bootstrapMedian, median } from './statistics.ts';
import { slowRuntime } from './slow-runtime.ts';
import { smallOperations } from './small-operations.ts';
import { sockets } from './sockets.ts';
import { merging, stoppable } from './program-checkpoints.ts';
import { blackout, keyPress } from './program-moves.ts';
import { terminal } from './cli-overhead.ts';
import { transfer } from './transfer.ts';
import { webKit } from './webkit.ts';
import { workerThread } from './worker-thread.ts';
import { faults } from './anomaly-detection.ts';

const figures = [
  'efficiency',
  'noop',
  'calls',
  'return',
  'killed',
  'picture',
  'coding',
  'transfer',
  'million',
  'table',
  'pages',
  'imports',
  'foreign',
  'donor',
  'frames',
  'idle',
  'faults',
  'price',
  'sockets',
  'roster',
  'stoppable',
  'blackout',
  'keypress',
  'merging',
  'pausing',
  'safepoints',
  'webkit',
  'apps',
  'terminal',
  'buffer',
  'results',
  'dask',
  'languages',
  'numpy',
  'packages',
  'once',
  'payoff',
  'thread',
  'rounds',
  'optimiser',
  'feed',
  'ising',
  'start',
  'warmup',
  'forest',
  'line',
  'runtime',
] as const;
const wanted = new Set(process.argv.slice(2));
const unknown = [...wanted].filter((name) => !(figures as readonly string[]).includes(name));
if (unknown.length > 0) {
  console.error(
    `There is no figure "${unknown[0]}": npm run bench -- ${figures.join(' ')}, or some of them; or npm run bench -- scaling, volunteers, files or class.`,
  );
  process.exit(2);
}
const pairs = 10;
const efficiencyPairs = 7;
const needsWheels =
  wanted.size === 0 ||
  ['dask', 'languages', 'packages', 'once', 'start', 'forest', 'donor'].some((name) =>
    wanted.has(name),
  );
const server = await startServer(needsWheels ? await siteWithWheels() : {});
const profiles: Profile[] = [];
const open = async () => {
  const profile = await Profile.open();
  profiles.push(profile);
  return { profile, page: await profile.tab(server.url) };
};
const measure = async (name: (typeof figures)[number], run: () => Promise<void>) => {
  // These need root, or take up to an hour, so they run only on request.
  if (!wanted.has(name) && (wanted.size > 0 || ['line', 'donor', 'runtime'].includes(name))) return;
  try {
    await run();
  } finally {
    // A donor left over from one benchmark would take part in the next.
    await Promise.allSettled(profiles.splice(0).map((profile) => profile.close()));
  }
};
console.log(
  `${cpus().length} cores (${cpus()[0]?.model ?? 'unknown'}), Node ${process.version}, headless Chromium, 1 worker a donor`,
);
try {
  await measure('efficiency', efficiency);
  await measure('noop', noop);
  await measure('calls', calling);
  await measure('return', returning);
  await measure('killed', killed);
  await measure('picture', () => firstPicture(server));
  await measure('coding', coding);
  await measure('transfer', transfer);
  await measure('million', () => million(server));
  await measure('table', () => resultsTable(server));
  await measure('pages', () => pages(server));
  await measure('imports', formImports);
  await measure('foreign', () => foreign(server));
  await measure('donor', async () => defaultDonor(server.url, (await open()).page));
  await measure('frames', () => frames(server));
  await measure('idle', () => idle(server));
  await measure('faults', () => faults(server));
  await measure('price', checkingPrice);
  await measure('sockets', sockets);
  await measure('roster', roster);
  await measure('stoppable', stoppable);
  await measure('blackout', () => blackout(server));
  await measure('keypress', () => keyPress(server));
  await measure('merging', merging);
  await measure('pausing', pausing);
  await measure('safepoints', safepoints);
  await measure('webkit', webKit);
  await measure('apps', apps);
  await measure('terminal', async () => {
    await donate((await open()).page);
    await terminal(server.url);
  });
  await measure('buffer', async () => {
    await donate((await open()).page);
    await bufferText(server.url);
  });
  await measure('results', results);
  await measure('line', longLine);
  await measure('dask', async () => {
    await donate((await open()).page);
    await dask(server.url);
  });
  await measure('languages', async () => {
    await donate((await open()).page);
    await languages(server.url);
  });
  await measure('numpy', numpyPrograms);
  await measure('packages', async () => {
    await donate((await open()).page);
    await packages(server.url);
  });
  await measure('once', () => sentOnce(server.url));
  await measure('payoff', async () => {
    await donate((await open()).page);
    await payoff(server.url);
  });
  await measure('thread', workerThread);
  await measure('rounds', rounds);
  await measure('optimiser', async () => {
    await donate((await open()).page);
    await optimiser(server.url);
  });
  await measure('feed', feed);
  await measure('ising', smallOperations);
  await measure('start', async () => coldStart(server.url, (await open()).page));
  await measure('warmup', () => firstItem(server));
  await measure('forest', () => firstForest(server));
  await measure('runtime', async () => slowRuntime(server, (await open()).page));
} finally {
  await server.stop();
}
// A shared browser ends only with this process, and would keep it alive.
process.exit();

/**
 * A fixed number of steps, so that a slower environment shows; the same code runs in a plain Worker
 * and in a job. It uses signed 32-bit integers: with other numbers the engine keeps recompiling it,
 * and runs four times slower for seconds at a time, in any environment.
 */
function stepsCode(steps: number): string {
  return `export default (item) => { let x = item + 1; for (let i = 0; i < ${steps}; i++) x = (Math.imul(x, 1664525) + 1013904223) | 0; return x; };`;
}

async function efficiency(): Promise<void> {
  const donor = await open();
  const submitter = await open();
  await donate(donor.page);
  await waitForMembers(submitter.page, 2);
  const bare = await bareBrowser();
  const stepsPerMs = await bare.calibrate();
  for (const [ms, target] of [
    [100, 0.985],
    [10, 0.97],
    [1, 0.92],
  ] as const) {
    const code = stepsCode(Math.round(stepsPerMs * ms));
    // Jobs of one and of six seconds give a line: its slope is the steady rate, its intercept the
    // fixed cost.
    const [few, many] = [1_000 / ms, 6_000 / ms];
    const secondsOf = async (items: number) =>
      items / (await lullRate(submitter.page, code, items));
    const ratios: number[] = [];
    const fixedMs: number[] = [];
    await secondsOf(few);
    for (let pair = 0; pair < efficiencyPairs; pair++) {
      const [short, long] = [await secondsOf(few), await secondsOf(many)];
      const steadyRate = (many - few) / (long - short);
      ratios.push(steadyRate / (await bare.rate(code, many - few)));
      fixedMs.push(1_000 * (short - few / steadyRate));
    }
    report(
      `steady rate at ${ms} ms an item, to that of a bare Worker`,
      bootstrapMedian(ratios),
      target,
      `fixed cost of a job ${intervalText(bootstrapMedian(fixedMs))} ms`,
    );
  }
  await bare.close();
}

/** Items per second, from the end of submission (when the tab may close) until the job is done. */
async function lullRate(page: Page, code: string, items: number): Promise<number> {
  return page.evaluate(
    async ({ code: text, items: count }) => {
      const job = await globalThis.lull.submit({
        name: 'bench',
        code: text,
        inputs: { range: [0, count] },
      });
      const began = performance.now();
      if ((await job.done) !== 'done') throw new Error(job.reason);
      return (1000 * count) / (performance.now() - began);
    },
    { code, items },
  );
}

/** A page in a separate browser that runs the same module in a plain Worker. */
async function bareBrowser() {
  const site = createServer((_, response) =>
    response.setHeader('content-type', 'text/html').end('<!doctype html><title>bare</title>'),
  );
  await new Promise<void>((resolve) => site.listen(0, 'localhost', resolve));
  const profile = await Profile.open();
  profiles.push(profile);
  const page = await profile.context.newPage();
  await page.goto(`http://localhost:${(site.address() as AddressInfo).port}/`);
  const rate = (code: string, items: number) =>
    page.evaluate(
      ([text, count]) =>
        new Promise<number>((resolve, reject) => {
          const source = `${text.replace('export default', 'const run =')}
            onmessage = ({ data }) => { const out = []; for (let i = 0; i < data; i++) out.push(run(i)); postMessage(out); };
            postMessage('ready');`;
          const worker = new Worker(
            URL.createObjectURL(new Blob([source], { type: 'text/javascript' })),
          );
          let began = 0;
          worker.addEventListener('error', (event) => reject(new Error(event.message)));
          worker.addEventListener('message', ({ data }) => {
            if (data === 'ready') {
              began = performance.now();
              worker.postMessage(count);
              return;
            }
            worker.terminate();
            resolve((1000 * count) / (performance.now() - began));
          });
        }),
      [code, items] as const,
    );
  return {
    rate,
    calibrate: async () => {
      const steps = 1_000_000;
      const tries: number[] = [];
      for (let i = 0; i < 5; i++) tries.push(await rate(stepsCode(steps), 100));
      return (median(tries) * steps) / 1000;
    },
    close: async () => {
      await profile.close();
      site.close();
    },
  };
}

async function noop(): Promise<void> {
  const { page } = await open();
  await donate(page);
  const rates: number[] = [];
  for (let run = 0; run < pairs; run++)
    rates.push(await lullRate(page, 'export default (item) => item;', 500_000));
  report(
    'no-op items a second, one tab that submits and donates (500 000 items, end to end)',
    bootstrapMedian(rates),
    50_000,
    '',
  );
}

async function calling(): Promise<void> {
  const donor = await open();
  const caller = await open();
  await donate(donor.page);
  await waitForMembers(caller.page, 2);
  await calls(caller.page);
}

async function returning(): Promise<void> {
  const donor = await open();
  const submitter = await open();
  await donate(donor.page);
  await waitForMembers(submitter.page, 2);
  const job = await submitter.page.evaluate(async () => {
    const code =
      'export default (item) => { const end = performance.now() + 5; while (performance.now() < end); return item; };';
    return (await globalThis.lull.submit({ name: 'long', code, inputs: { range: [0, 1_000_000] } }))
      .id;
  });
  const tookMs: number[] = [];
  for (let run = 0; run < pairs; run++) {
    await donor.page.goto('about:blank');
    // By the page's clock, from the start of the navigation to its first committed part.
    await donor.page.goto(server.url, { waitUntil: 'commit' });
    await donor.page.waitForFunction(() => globalThis.lull !== undefined);
    tookMs.push(
      await donor.page.evaluate(async () => {
        await globalThis.lull.ready;
        while (globalThis.lull.metrics().contributed.parts === 0)
          await new Promise((resolve) => setTimeout(resolve, 5));
        return performance.now();
      }),
    );
  }
  await submitter.page.evaluate((id) => globalThis.lull.job(id)!.cancel(), job);
  report(
    'a returning donor: navigation to first committed part, ms',
    bootstrapMedian(tookMs),
    700,
    '',
    'at most',
  );
}

async function killed(): Promise<void> {
  const tookMs: number[] = [];
  const submitter = await open();
  const keeper = await open();
  await donate(keeper.page);
  for (let run = 0; run < 5; run++) {
    const victim = await open();
    await donate(victim.page);
    await waitForMembers(submitter.page, 3);
    const identity = await victim.page.evaluate(() => globalThis.lull.self.identity);
    const job = await submitter.page.evaluate(async () => {
      const code =
        'export default (item) => { const end = performance.now() + 20; while (performance.now() < end); return item; };';
      return (await globalThis.lull.submit({ name: 'long', code, inputs: { range: [0, 100_000] } }))
        .id;
    });
    await victim.page.waitForFunction(
      () => globalThis.lull.metrics().contributed.parts > 2,
      undefined,
      {
        timeout: 60_000,
      },
    );
    const held = await submitter.page.evaluate(
      async ([id, by]) =>
        (await globalThis.lull.job(id)!.overview()).spans
          .filter((span) => span.state === 'claimed' && span.by === by)
          .map((span) => span.range),
      [job, identity] as const,
    );
    await victim.profile.kill();
    const began = Date.now();
    // Wait until every item that the victim had claimed has another owner or a result.
    await submitter.page.evaluate(
      async ([id, by, ranges]) => {
        for (;;) {
          const { spans } = await globalThis.lull.job(id)!.overview();
          const elsewhere = spans.filter(
            (span) => span.state !== 'waiting' && !(span.state === 'claimed' && span.by === by),
          );
          // Spans are disjoint, and one part's items may be in several.
          const left = ranges.map(([first, end]) =>
            elsewhere.reduce(
              (items, { range }) =>
                items - Math.max(0, Math.min(end, range[1]) - Math.max(first, range[0])),
              end - first,
            ),
          );
          if (left.every((items) => items === 0)) return;
          await new Promise((resolve) => setTimeout(resolve, 10));
        }
      },
      [job, identity, held] as const,
    );
    tookMs.push(Date.now() - began);
    await submitter.page.evaluate((id) => globalThis.lull.job(id)!.cancel(), job);
  }
  report(
    `a killed donor's parts elsewhere (claimed by another, or done), ms, ${tookMs.length} kills`,
    bootstrapMedian(tookMs),
    1_000,
    '',
    'at most',
  );
}
