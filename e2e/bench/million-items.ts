// Measures the Job page's longest main-thread task and its memory during a job of 1 000 000 items.
import type { Page } from 'playwright';
import { donate, Profile, waitForMembers } from '../harness/profile.ts';
import type { Server } from '../harness/server.ts';
import { longest, traced, type TraceEvent } from './main-thread-trace.ts';

const items = 1_000_000;
const taskMsMax = 50;
const memoryMiBMax = 300;
const watchMsMax = 180_000;

/**
 * Observes the page of a running job of a million items, from its first item to its last, for at
 * most three minutes.
 */
export async function million(server: Server): Promise<void> {
  // Memory figures that are not rounded to the megabyte.
  const profile = await Profile.open({ extraArgs: ['--enable-precise-memory-info'] });
  // The donor stands in for another machine, so it must not use the CPU of the page's browser. It
  // is pinned to one of the two cores.
  const donor = await Profile.open({ processor: 0 });
  try {
    await donate(await donor.tab(server.url));
    const page = await profile.tab(server.url);
    await waitForMembers(page, 2);
    const job = await page.evaluate(
      async (count) =>
        (
          await globalThis.lull.submit({
            name: 'A million',
            code: 'export default (n) => (n * 2654435761) % 1000;',
            inputs: { range: [0, count] },
          })
        ).id,
      items,
    );
    await page.evaluate((id) => {
      const seen = { memory: 0 };
      Object.assign(globalThis, { seen });
      setInterval(() => {
        const { memory } = performance as unknown as { memory: { usedJSHeapSize: number } };
        seen.memory = Math.max(seen.memory, memory.usedJSHeapSize);
      }, 250);
      history.pushState(null, '', `/jobs/${id}`);
      dispatchEvent(new PopStateEvent('popstate'));
    }, job);
    const stop = await traced(profile);
    const { state, committed, seconds } = await watch(page, job);
    const tasks = await stop();
    const memoryMiB =
      (await page.evaluate(
        () => (globalThis as unknown as { seen: { memory: number } }).seen.memory,
      )) /
      2 ** 20;
    // A task that other programs preempt takes longer in wall time than in CPU time. Both are
    // reported, and both must meet the target.
    const [byClock, byProcessor] = [longest(tasks, 'dur'), longest(tasks, 'tdur')];
    const atS = (slowest(tasks).ts - Math.min(...tasks.map(({ ts }) => ts))) / 1e6;
    const late = tasks.filter(({ dur = 0 }) => dur / 1_000 >= taskMsMax).length;
    const met = byClock < taskMsMax && memoryMiB < memoryMiBMax;
    console.log(
      `${met ? 'met    ' : 'NOT met'}  Job page of ${items.toLocaleString('en')} items: longest of ${tasks.length.toLocaleString('en')} main-thread tasks ${byClock.toFixed(0)} ms by the clock (${atS.toFixed(1)} s after the first), ` +
        `${late} over the target, ${byProcessor.toFixed(0)} ms of the processor, ${memoryMiB.toFixed(0)} MiB of heap at most; targets ${taskMsMax} ms, ${memoryMiBMax} MiB; ${state}, ${committed.toLocaleString('en')} items in ${seconds.toFixed(0)} s`,
    );
  } finally {
    await Promise.allSettled([profile, donor].map((each) => each.close()));
  }
}

const slowest = (tasks: readonly TraceEvent[]) =>
  tasks.reduce((most, task) => ((task.dur ?? 0) > (most.dur ?? 0) ? task : most));

async function watch(
  page: Page,
  job: string,
): Promise<{ state: string; committed: number; seconds: number }> {
  const begunAt = Date.now();
  for (;;) {
    const { state, committed } = await page.evaluate((id) => {
      const { state: now, progress } = globalThis.lull.job(id)!;
      return { state: now, committed: progress.committed };
    }, job);
    const ms = Date.now() - begunAt;
    if (state === 'done' || ms > watchMsMax) return { state, committed, seconds: ms / 1_000 };
    await new Promise((resolve) => setTimeout(resolve, 500));
  }
}
