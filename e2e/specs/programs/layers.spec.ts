// The layers between a program and its files are reconfigured while the program runs and moves.
import { rewrite } from '../../../worker/rewriter/rewrite.ts';
import type { Layer } from '../../../web/protocol/jobs/syscall-layer-types.ts';
import type { CommandResult } from '../../../worker/engines/command-result.ts';
import { compiled } from '../../../worker/machine/testing/programs.ts';
import { expect, test } from '../../harness/cluster.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';
import { waitForSandboxLog, watchSandboxes } from '../../harness/sandbox-spy.ts';

const declarations = `
  @external("wasi_snapshot_preview1", "path_open")
  declare function path_open(at: i32, how: i32, path: usize, length: i32, flags: i32, rights: i64, more: i64, mode: i32, fd: usize): i32;
  @external("wasi_snapshot_preview1", "fd_close") declare function fd_close(fd: i32): i32;
  @external("wasi_snapshot_preview1", "random_get") declare function random_get(to: usize, length: i32): i32;
  const buffer = memory.data(64), path = String.UTF8.encode('table');
  function open(): i32 { return path_open(3, 0, changetype<usize>(path), 5, 0, 2, 0, 0, buffer) ? -1 : load<i32>(buffer); }`;
/**
 * If it has input, it waits until its file is denied and then allowed again. It prints the file and
 * a random number.
 */
const main = `
  store<usize>(piece, buffer); store<u32>(piece + 4, 4); fd_read(0, piece, 1, piece + 8);
  if (load<u32>(piece + 8) == 4) {
    write(2, 'allowed\\n');
    while (fd_close(open()) == 0) for (let n = 0; n < 1_000; n++) store<i32>(buffer, n);
    write(2, 'denied\\n');
    while (fd_close(open()) != 0) for (let n = 0; n < 1_000; n++) store<i32>(buffer, n);
  }
  store<usize>(piece, buffer); store<u32>(piece + 4, 64); fd_read(open(), piece, 1, piece + 8);
  write(1, String.UTF8.decodeUnsafe(buffer, load<u32>(piece + 8)));
  random_get(buffer, 8);
  write(1, ' ' + load<u64>(buffer).toString());`;

const map: Layer = { kind: 'map', path: '/table', to: '/data/rows' };
const recorded: Layer[] = [{ kind: 'record' }, map];

test('a mapped file is denied and allowed again around a move, and the run is replayed', async ({
  cluster,
}) => {
  const [{ page }, other, program] = await Promise.all([
    cluster.join('/', { headless: true }),
    cluster.join('/', { headless: true }),
    compiled(main, declarations).then(rewrite),
  ]);
  await Promise.all([
    watchSandboxes(page),
    watchSandboxes(other.page),
    waitForMembers(page, 2),
    donate(page),
  ]);
  const tool = await page.evaluateHandle((bytes) => new Uint8Array(bytes), [...program]);
  const job = await tool.evaluateHandle(
    (bytes, layers) =>
      globalThis.lull.run('tool', {
        programs: { tool: bytes },
        inputs: ['wait'],
        shared: { 'data/rows': 'late' },
        layers,
      }),
    recorded,
  );
  await waitForSandboxLog(page, 'allowed');
  await job.evaluate(
    (it, layers) => it.setLayers([{ kind: 'deny', path: '/table' }, ...layers]),
    recorded,
  );
  await waitForSandboxLog(page, 'denied');
  await donate(other.page);
  expect(await job.evaluate((it) => it.move(0))).toBe(true);
  await waitForSandboxLog(other.page, 'denied');
  // The program reads the file only now, and blocks until its bytes have arrived.
  await job.evaluate((it, layers) => it.setLayers(layers), recorded);

  const [first, replayed, fresh] = await job.evaluate(
    async (it, [bytes, mapped]) => {
      const [value] = (await it.values()) as CommandResult[];
      const again = {
        programs: { tool: bytes },
        inputs: [''],
        shared: { 'data/rows': 'late', before: value!.files['recording']! },
      };
      const jobs = [[{ kind: 'replay', recording: 'before' } as const, mapped], [mapped]].map(
        (layers) => globalThis.lull.run('tool', { ...again, layers }),
      );
      const values = (await Promise.all(jobs.map((one) => one.values()))).flat() as CommandResult[];
      return [value!, ...values].map(({ stdout }) => stdout);
    },
    [tool, map] as const,
  );
  expect(first).toMatch(/^late \d+$/);
  expect(replayed).toBe(first);
  expect(fresh).not.toBe(first);
});

/** Opens its file until that is refused, and prints how often it worked. */
const counting = `
  let lines = 0;
  for (; ; lines++) {
    write(2, lines == 0 ? 'begun\\n' : '');
    if (fd_close(open()) != 0) break;
    for (let n = 0; n < 100_000; n++) store<i32>(buffer, n);
  }
  write(1, lines.toString());`;
/** Counts the files that are opened, and adds its count to the output. */
const counter = `export default (call, next, { state, options, path, errors }) => {
  if (call.op === 'open' && options.closed) return errors.access;
  if (call.op === 'open') state.opened = (state.opened ?? 0) + 1;
  if (call.op !== 'write' || path !== '/dev/stdout') return next(call);
  next({ ...call, data: new TextEncoder().encode(new TextDecoder().decode(call.data) + ' ' + state.opened) });
  return { written: call.data.length };
};`;

// In CI, the test above moves layers, layer-modules.test.ts resumes a module, and apps.spec.ts
// loads one in the sandbox.
test(
  'a module from a stored set keeps its state through a move, and is reconfigured live',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    const [{ page }, other, program] = await Promise.all([
      cluster.join('/', { headless: true }),
      cluster.join('/', { headless: true }),
      compiled(counting, declarations).then(rewrite),
    ]);
    await Promise.all([
      watchSandboxes(page),
      watchSandboxes(other.page),
      waitForMembers(page, 2),
      donate(page),
    ]);
    const module = { kind: 'module', path: 'counter.js', code: counter };
    const database = JSON.stringify({
      counted: [module],
      closed: [{ ...module, options: { closed: true } }],
    });
    const job = await page.evaluateHandle(
      async ([bytes, sets]) =>
        globalThis.lull.run('tool', {
          programs: { tool: new Uint8Array(bytes) },
          inputs: [''],
          shared: { table: '', 'layers.json': await globalThis.lull.put(sets) },
          layers: [{ kind: 'set', name: 'counted', from: 'layers.json' }],
        }),
      [[...program], database] as const,
    );
    await waitForSandboxLog(page, 'begun');
    await donate(other.page);
    expect(await job.evaluate((it) => it.move(0))).toBe(true);
    await waitForSandboxLog(other.page, 'begun');
    const { stdout, logs } = await job.evaluate(async (it) => {
      await it.setLayers([{ kind: 'set', name: 'closed', from: 'layers.json' }]);
      const [result] = await it.results();
      return {
        stdout: ((await it.values())[0] as CommandResult).stdout,
        logs: JSON.stringify(result),
      };
    });
    expect(logs).toContain('Resumed from a checkpoint');
    expect(stdout).toMatch(/^([1-9]\d*) \1$/);
  },
);
