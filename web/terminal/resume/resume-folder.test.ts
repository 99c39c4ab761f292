import { readdir, writeFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { afterEach, expect, test, vi } from 'vitest';
import { schedulingOptions } from '../../client/api/job-spec.ts';
import { exitCodes } from '../command-context.ts';
import { withoutOutputFolders } from '../submission/python-outputs.ts';
import { terminalWith } from '../testing/terminal-with.ts';

afterEach(() => void vi.unstubAllGlobals());

/** Donors run in this realm, so the test supplies `compute`. */
const delegating = {
  'job.mjs': 'export default async (n, task) => [await globalThis.compute(n), task.random()];',
};
const map = ['map', 'job.mjs', '--range', '0..4', '--seed', '7'];

test('after Ctrl-C, only missing items are computed, and the output is that of one run', async () => {
  const { lull, lullWith } = await terminalWith(delegating);
  vi.stubGlobal('compute', (n: number) => (n < 2 ? n : new Promise(() => undefined)));
  await lull(...map, '--resume', '--detach');
  const signals = new AbortController();
  const write = async (text: unknown) => {
    if (String(text).includes('[1,')) signals.abort(exitCodes.interrupted);
  };
  const stdout = { write, isTerminal: false, isDelivered: async () => true };
  expect(await lullWith({ stdout, signal: signals.signal }, ...map, '--resume')).toMatchObject({
    exitCode: exitCodes.interrupted,
    stderr: expect.stringContaining('run the same command again'),
  });

  const compute = vi.fn<(n: number) => number>((n) => n);
  vi.stubGlobal('compute', compute);
  const resumed = await lull(...map, '--resume', '--csv');
  expect(new Set(compute.mock.calls.flat())).toEqual(new Set([2, 3]));
  expect(resumed).toMatchObject({ exitCode: 0, stdout: (await lull(...map, '--csv')).stdout });
});

test('failed items are tried again, and a deleted job starts over', async () => {
  const { lull, network } = await terminalWith(delegating);
  vi.stubGlobal('compute', (n: number) => (n === 1 ? Promise.reject(new Error('no')) : n));
  expect((await lull(...map, '--resume')).exitCode).toBe(exitCodes.failed);
  vi.stubGlobal('compute', () => 9);
  const { stdout, stderr } = await lull(...map, '--resume');
  expect(stdout.match(/^\[\d/gm)).toEqual(['[0', '[9', '[2', '[3']);

  await (await network.inPage().find(/[0-9a-f]{64}/.exec(stderr)![0])).delete();
  expect(await lull(...map, '--resume')).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/Starting over .* deleted/),
  });
});

test('with other limits, finished items are reused, also those of a job that still runs', async () => {
  const { lull, lullWith, network } = await terminalWith(delegating);
  const unseeded = ['map', 'job.mjs', '--range', '0..4', '--resume'];
  vi.stubGlobal('compute', (n: number) => (n % 2 ? Promise.reject(new Error('no')) : n));
  const first = await lull(...unseeded);

  vi.stubGlobal('compute', (n: number) => (n === 1 ? n : new Promise(() => undefined)));
  const signals = new AbortController();
  const write = async (text: unknown) => {
    if (String(text).includes('[1,')) signals.abort(exitCodes.interrupted);
  };
  const stdout = { write, isTerminal: false, isDelivered: async () => true };
  await lull(...unseeded, '--item-seconds=90', '--detach');
  await lullWith(
    { stdout, signal: signals.signal },
    ...unseeded,
    '--item-seconds=90',
    '--priority=3',
  );

  vi.stubGlobal('compute', () => 9);
  const last = await lull(...unseeded, '--item-seconds=120', '--memory=64');
  expect(last).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('3 of 4 items') });
  expect(last.stdout.match(/^\[\d/gm)).toEqual(['[0', '[1', '[2', '[9']);
  expect(last.stdout.split('\n')[2]).toBe(first.stdout.split('\n')[2]);
  expect((await lull(...unseeded)).stdout).toBe(last.stdout);

  await (await network.inPage().find(/[0-9a-f]{64}/.exec(first.stderr)![0])).delete();
  expect(await lull(...unseeded)).toMatchObject({
    exitCode: 0,
    stderr: expect.stringMatching(/Starting over .* deleted/),
  });
});

test('a job of 0.4.0, whose folder depended on its limits, is found again', async () => {
  const { lull, pathOf } = await terminalWith(delegating);
  vi.stubGlobal('compute', (n: number) => (n < 3 ? n : new Promise(() => undefined)));
  const detached = (seconds: number) =>
    lull(...map, '--resume', '--detach', `--item-seconds=${seconds}`);
  const options = schedulingOptions.splice(0);
  const { stdout: id } = await detached(90).finally(() => schedulingOptions.push(...options));
  const paths = await readdir(pathOf('lull'), { recursive: true });
  await writeFile(pathOf(`lull/${paths.find((path) => path.endsWith(id.trim()))}`), '');

  expect((await detached(90)).stdout).toBe(id);
  expect((await detached(120)).stderr).toContain('Resuming');
});

test('any change of code, arguments, input or shared files starts a new job', async () => {
  const { lullWith, pathOf } = await terminalWith({ 'job.mjs': 'export default () => 1', f: 'a' });
  const command = ['map', 'job.mjs', '--shared', `${pathOf('f')}=f`, '--resume', '--detach'];
  const idOf = async (chunks: string[], ...flags: string[]) => {
    const stdin = Readable.from(chunks.map((chunk) => Buffer.from(chunk)));
    return (await lullWith({ stdin }, ...command, ...flags)).stdout;
  };
  // This fills a batch.
  const long = `${' '.repeat(2 ** 23)}1\n`;
  const ids = [await idOf([long, '2\n']), await idOf([long, '3\n']), await idOf(['1\n'])];
  expect(await idOf([`${long}2\n`])).toBe(ids[0]);
  for (const flag of ['--lines', '--args=1', '--seed=1', '--name=b'])
    ids.push(await idOf(['1\n'], flag));
  for (const [name, text] of Object.entries({ f: 'b', 'job.mjs': 'export default () => 2' })) {
    await writeFile(pathOf(name), text);
    ids.push(await idOf(['1\n']));
  }
  expect(new Set(ids).size).toBe(9);
});

test('the folders that a run creates for --outputs are no change', async () => {
  const seen = (...folders: string[]) =>
    withoutOutputFolders({
      '.lull/workspace.json': new Blob([JSON.stringify({ folders, outputs: ['runs/out'] })]),
    });
  expect(await seen('runs', 'runs/out', 'runs/out/1')).toEqual(await seen('.'));
  expect(await seen('runs/outer')).not.toEqual(await seen('.'));
});
