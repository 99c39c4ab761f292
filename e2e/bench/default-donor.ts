// The share of its allowed cores that a default donor delivers, on an idle machine and beside bursts
// of another program. BROWSERS, JOBS and ITEM_SECONDS select cases.
import { spawn } from 'node:child_process';
import { availableParallelism } from 'node:os';
import type { Page } from 'playwright';
import { openDefaultDonor, type BrowserName } from '../harness/default-donor.ts';
import { stepJobs, type StepJob } from './default-donor-work.ts';

const burstMs = 2_000;
const burstEveryMs = 15_000;
/** For each core and case. */
const workSecondsMin = 15;
const calibrationSteps = 20;

const selected = (name: string, all: readonly string[]) => process.env[name]?.split(',') ?? all;

export async function defaultDonor(site: string, submitter: Page): Promise<void> {
  const jobs = await stepJobs();
  for (const browser of selected('BROWSERS', ['chromium', 'firefox']) as BrowserName[]) {
    const donor = await openDefaultDonor(site, browser);
    try {
      const cores = await donor.page.evaluate(
        () => globalThis.lull.metrics().resources.limits.cores,
      );
      for (const name of selected('JOBS', Object.keys(jobs)))
        await measure(`${browser}, ${name}`, await openJob(submitter, jobs[name]!), cores);
    } finally {
      await donor.close();
    }
  }
}

async function measure(title: string, job: OpenJob, cores: number): Promise<void> {
  const cold = await job.run(cores, 1);
  console.log(`${title}: first results after ${(cold.wallMs / 1_000).toFixed(1)} s`);
  await job.run(cores, calibrationSteps);
  const stepMs = (await job.run(cores, calibrationSteps)).computedMs / cores / calibrationSteps;
  for (const seconds of selected('ITEM_SECONDS', ['1', '15', '60']).map(Number)) {
    const items = cores * Math.ceil(workSecondsMin / seconds);
    const run = () => job.run(items, Math.ceil((seconds * 1_000) / stepMs));
    const idle = await run();
    const disturbed = await withBursts(run);
    // Bursts stretch the items that they hit, and that time is not useful.
    const share = ({ computedMs, wallMs }: Timing) =>
      (Math.min(computedMs, idle.computedMs) / cores / wallMs).toFixed(2);
    console.log(
      `${title}, items of ${(idle.computedMs / items / 1_000).toFixed(1)} s: ${share(idle)} idle (aim 0.9), ${share(disturbed)} with bursts (aim 0.8)`,
    );
  }
  await job.close();
}

interface Timing {
  /** From submitting the items until the last result has arrived. */
  readonly wallMs: number;
  readonly computedMs: number;
}

interface OpenJob {
  run(items: number, steps: number): Promise<Timing>;
  close(): Promise<unknown>;
}

/** All cases share one job, so that only its first items wait for the start-up. */
async function openJob(page: Page, spec: StepJob): Promise<OpenJob> {
  const opened = await page.evaluateHandle(async ({ program, ...source }) => {
    const job = await globalThis.lull.submit({
      name: 'steps',
      ...source,
      ...(program && { programs: { [source.code]: new Uint8Array(program) } }),
      inputs: { items: [] },
      open: true,
      limits: { itemMs: 600_000 },
    });
    return { job, results: job[Symbol.asyncIterator]() };
  }, spec);
  return {
    run: (...size) =>
      opened.evaluate(async ({ job, results }, [items, steps]) => {
        const began = performance.now();
        await job.append(Array<number>(items).fill(steps));
        let computedMs = 0;
        for (let left = items; left > 0; left--) {
          const next = await results.next();
          if (next.done || 'error' in next.value) throw new Error(JSON.stringify(next));
          computedMs += next.value.tookMs;
        }
        return { wallMs: performance.now() - began, computedMs };
      }, size),
    close: () => opened.evaluate(({ job }) => job.close()),
  };
}

async function withBursts<T>(work: () => Promise<T>): Promise<T> {
  const burst = () => {
    for (let core = 0; core < availableParallelism(); core++)
      spawn(process.execPath, ['-e', `while (performance.now() < ${burstMs});`]);
    timer = setTimeout(burst, burstEveryMs);
  };
  let timer = setTimeout(burst, burstEveryMs / 2);
  try {
    return await work();
  } finally {
    clearTimeout(timer);
  }
}
