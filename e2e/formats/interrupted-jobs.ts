// The recorder's jobs with checkpoints, one for each runtime.
import type { Page } from 'playwright';
import type { Job, JobSpec } from '../../web/client/api/types.ts';
import { compiled } from '../../worker/machine/testing/programs.ts';
import { expect, waitForCommitted } from '../harness/cluster.ts';
import { donate } from '../harness/profile.ts';
import { waitForSandboxLog, watchSandboxes } from '../harness/sandbox-spy.ts';
import type { Dump } from './dumps.ts';

/** The recorder also runs the releases of early formats, which had other names for these. */
const historiesOf = async (job: Job & { standing?(): Promise<{ journeys?: unknown }> }) =>
  job.standing ? (await job.standing()).journeys : (await job.status()).histories;

/**
 * Spins while its shared file is denied, then prints the nanoseconds between two clock readings:
 * exactly 1 ms in manifest version 2.
 */
export const clockProgram = (): Promise<Uint8Array> =>
  compiled(
    `for (let tries = 0; path_open(3, 0, changetype<usize>(path), 4, 0, 2, 0, 0, buffer) != 0; tries++) {
       if (tries == 0) write(2, 'waiting\\n');
       for (let n = 0; n < 1_000; n++) store<i32>(buffer, n);
     }
     clock_time_get(1, 0, buffer);
     clock_time_get(1, 0, buffer + 8);
     write(1, (load<u64>(buffer + 8) - load<u64>(buffer)).toString());`,
    `@external("wasi_snapshot_preview1", "clock_time_get") declare function clock_time_get(clock: i32, precision: i64, at: usize): i32;
     @external("wasi_snapshot_preview1", "path_open")
     declare function path_open(at: i32, how: i32, path: usize, length: i32, flags: i32, rights: i64, more: i64, mode: i32, fd: usize): i32;
     const buffer = memory.data(16, 8), path = String.UTF8.encode('gate');`,
  );

/** In these two, item 2 finishes only when it is resumed from its checkpoint. */
const js = `export default async (item, task) => {
  if (item === 1) return [item, 2n ** 70n];
  if (task.restored) return task.restored;
  await task.checkpoint({ step: 7, at: new Date(5) });
  task.progress(0.5);
  await new Promise(() => {});
};`;
const python = `
def run(item, task):
    if item == 1:
        return [repr(item), (item, 2.0), 10**18]
    while not task.restored:
        task.checkpoint({"step": 7, "pair": (1, 2.0)})
        task.progress(0.5)
    return repr(task.restored)
`;

/** `page` must be the only donor. `prepared` is `clockProgram`, made stoppable. */
export async function interruptJobs(
  page: Page,
  prepared: Uint8Array,
): Promise<NonNullable<Dump['interrupted']>> {
  await watchSandboxes(page);
  const interrupt = async (
    spec: Omit<JobSpec, 'name' | 'inputs'>,
    isUnderWay: () => Promise<unknown>,
  ) => {
    const job = await page.evaluateHandle(
      (more: object) =>
        globalThis.lull.submit({
          ...(more as typeof spec),
          name: 'Interrupted',
          inputs: { items: [1] },
          open: true,
          limits: { itemMs: 600_000 },
        }),
      spec as object,
    );
    const id = await job.evaluate((it) => it.id);
    await waitForCommitted(page, id, 1, 180_000);
    if (spec.runtime === 'wasi')
      await job.evaluate((it) => it.setLayers([{ kind: 'deny', path: '/gate' }]));
    await job.evaluate((it) => it.append([2]));
    await isUnderWay();
    // This waits for a periodic checkpoint, because a busy machine can miss the deadline of a stop.
    await expect.poll(() => job.evaluate(historiesOf), { timeout: 60_000 }).toHaveLength(1);
    await page.evaluate(() => globalThis.lull.donate(false));
    await job.evaluate((it) => it.pause());
    await donate(page);
    return id;
  };
  const halfway = () =>
    page.waitForFunction(() => globalThis.lull.metrics().running[0]?.progress === 0.5, undefined, {
      polling: 100,
      timeout: 180_000,
    });
  return {
    js: await interrupt({ code: js, purpose: { text: 'Needs manifest version 2.' } }, halfway),
    python: await interrupt({ runtime: 'python', code: python }, halfway),
    wasi: await interrupt(
      {
        runtime: 'wasi',
        code: 'clock',
        programs: { clock: prepared },
        shared: { gate: 'open' },
        layers: [],
      },
      () => waitForSandboxLog(page, 'waiting'),
    ),
  };
}
