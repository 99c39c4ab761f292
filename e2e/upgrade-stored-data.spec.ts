// Data stored under the last release opens after an upgrade, and keeps its original semantics.
import { execFileSync } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import type { JobSpec } from '../web/sdk/types.ts';
import { notesProgram } from '../worker/engines/testing/line-programs.ts';
import { compiled } from '../worker/machine/testing/programs.ts';
import { hostCommandApp, hostListApp } from './harness/test-apps.ts';
import { callApp } from './harness/app-load.ts';
import { collectJobResults, waitForCommitted, expect } from './harness/cluster.ts';
import { donate } from './harness/profile.ts';
import { waitForSandboxLog, watchSandboxes } from './harness/sandbox-spy.ts';
import { test } from './harness/upgrade-fixture.ts';

/**
 * Spins while its shared file is denied, then prints the nanoseconds between two clock readings:
 * exactly 1 ms in version 2.
 */
const clockProgram = () =>
  compiled(
    `write(2, 'waiting\\n');
     while (path_open(3, 0, changetype<usize>(path), 4, 0, 2, 0, 0, buffer) != 0) for (let n = 0; n < 1_000; n++) store<i32>(buffer, n);
     clock_time_get(1, 0, buffer);
     clock_time_get(1, 0, buffer + 8);
     write(1, (load<u64>(buffer + 8) - load<u64>(buffer)).toString());`,
    `@external("wasi_snapshot_preview1", "clock_time_get") declare function clock_time_get(clock: i32, precision: i64, at: usize): i32;
     @external("wasi_snapshot_preview1", "path_open")
     declare function path_open(at: i32, how: i32, path: usize, length: i32, flags: i32, rights: i64, more: i64, mode: i32, fd: usize): i32;
     const buffer = memory.data(16, 8), path = String.UTF8.encode('gate');`,
  );

/** These two finish only when resumed from their checkpoint. */
const resumableJs = `export default async (_, task) => {
  if (task.restored) return task.restored;
  await task.checkpoint({ step: 7, at: new Date(5) });
  task.progress(0.5);
  await new Promise(() => {});
};`;
const resumablePython = `
def run(item, task):
    while not task.restored:
        task.checkpoint({"step": 7, "pair": (1, 2.0)})
        task.progress(0.5)
    return repr(task.restored)
`;

type Spec = Omit<JobSpec, 'name' | 'inputs'>;
const submit = (page: Page, spec: Spec) =>
  page.evaluate(
    async (more: object) =>
      (await globalThis.lull.submit({ name: 'Stored', inputs: { items: [1] }, ...(more as Spec) }))
        .id,
    spec as object,
  );
const valuesOf = async (page: Page, job: string) =>
  (await collectJobResults(page, job)).results.map((result) =>
    'value' in result ? result.value : result.error,
  );

test('jobs, checkpoints, apps and prepared programs of the last release continue after an upgrade', async ({
  release,
}, { outputDir }) => {
  test.setTimeout(360_000);
  const program = await clockProgram();
  await mkdir(outputDir, { recursive: true });
  await writeFile(`${outputDir}/clock.wasm`, program);
  execFileSync(process.execPath, [release.cli, 'prepare', 'clock.wasm', 'prepared.wasm'], {
    cwd: outputDir,
    stdio: 'pipe',
  });
  const prepared = new Uint8Array(await readFile(`${outputDir}/prepared.wasm`));
  const wasi = (clock: Uint8Array): Spec => ({
    runtime: 'wasi',
    code: 'clock',
    programs: { clock },
    shared: { gate: 'open' },
  });

  // A single browser, so that everything read after the upgrade comes from its disk.
  const profile = await release.profile({ browser: 'own' });
  let page = await profile.tab(release.url);
  await donate(page);
  const apps = [
    await hostListApp(page),
    await hostCommandApp(page, 'notes', { notes: await notesProgram() }),
  ] as const;
  for (const app of apps) await callApp(page, app, 'before');

  const open: string[] = [];
  for (const spec of [
    {
      code: 'export default (n) => [n, 2n ** 70n];',
      purpose: { text: 'Needs manifest version 2.' },
    },
    {
      runtime: 'python',
      code: 'def run(item, task):\n    return [repr(item), (item, 2.0), 10**18]',
    },
    wasi(program),
  ] as const) {
    open.push(await submit(page, { ...spec, open: true }));
    await waitForCommitted(page, open.at(-1)!, 1);
  }

  /** Runs a job's item until it `isUnderWay`, and leaves it checkpointed and paused. */
  const interrupt = async (spec: Spec, isUnderWay: (since: number) => Promise<unknown>) => {
    const since = Date.now();
    const job = await submit(page, { ...spec, limits: { itemMs: 600_000 } });
    await isUnderWay(since);
    await page.evaluate(() => globalThis.lull.donate(false));
    await expect
      .poll(() =>
        page.evaluate(async (id) => (await globalThis.lull.job(id)!.standing()).journeys, job),
      )
      .toHaveLength(1);
    await page.evaluate((id) => globalThis.lull.job(id)!.pause(), job);
    await donate(page);
    return job;
  };
  await watchSandboxes(page);
  const waiting = (since: number) => waitForSandboxLog(page, 'waiting', since);
  const halfway = () =>
    page.waitForFunction(() => globalThis.lull.metrics().running[0]?.progress === 0.5, undefined, {
      polling: 100,
    });
  const interrupted = [
    await interrupt({ code: resumableJs }, halfway),
    await interrupt({ runtime: 'python', code: resumablePython }, halfway),
    await interrupt({ ...wasi(prepared), layers: [{ kind: 'deny', path: '/gate' }] }, waiting),
  ] as const;
  // An app falls asleep only once its state is saved.
  await page.waitForFunction(
    () => globalThis.lull.apps().every(({ asleep }) => asleep),
    undefined,
    { polling: 200 },
  );

  await profile.reopen();
  await release.upgrade();
  page = await profile.tab(release.url);
  await release.expectUpgraded(page);

  await test.step('an appended item gets the result that the old release computed for the same input', async () => {
    for (const job of open) {
      await page.evaluate(async (id) => {
        const found = await globalThis.lull.find(id);
        await found.append([1]);
        await found.close();
      }, job);
      const [before, after] = await valuesOf(page, job);
      expect(after).toEqual(before);
    }
  });

  await test.step('items resume from their checkpoints', async () => {
    const [js, python, machine] = interrupted;
    await page.evaluate((id) => globalThis.lull.job(id)!.setLayers([]), machine);
    for (const job of interrupted)
      await page.evaluate((id) => globalThis.lull.job(id)!.resume(), job);
    expect(await valuesOf(page, js)).toEqual([{ step: 7, at: new Date(5) }]);
    expect(await valuesOf(page, python)).toEqual(["{'step': 7, 'pair': [1, 2]}"]);
    const [result] = (await collectJobResults(page, machine)).results;
    expect(result).toMatchObject({ value: { stdout: '1000000' } });
    expect(result!.logs!.join()).toContain('Resumed from a checkpoint');
    expect(result!.logs!.join()).not.toContain('The item failed');
  });

  await test.step('the prepared program runs in a new job', async () => {
    expect(await valuesOf(page, await submit(page, wasi(prepared)))).toMatchObject([
      { stdout: expect.stringMatching(/^\d+$/) },
    ]);
  });

  await test.step('apps restart from their saved state', async () => {
    for (const app of apps) await page.evaluate((id) => globalThis.lull.app(id).restart(), app);
    expect(await callApp(page, apps[0], 'all')).toEqual(['before']);
    expect([
      await callApp(page, apps[1], 'after'),
      await callApp(page, apps[1], 'session'),
    ]).toEqual(['2', '2']);
  });
});
