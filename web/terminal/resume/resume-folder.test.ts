import { writeFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { afterEach, expect, test, vi } from 'vitest';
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
  for (const flag of ['--lines', '--args=1', '--seed=1']) ids.push(await idOf(['1\n'], flag));
  for (const [name, text] of Object.entries({ f: 'b', 'job.mjs': 'export default () => 2' })) {
    await writeFile(pathOf(name), text);
    ids.push(await idOf(['1\n']));
  }
  expect(new Set(ids).size).toBe(8);
});

test('the folders that a run creates for --outputs are no change', async () => {
  const seen = (...folders: string[]) =>
    withoutOutputFolders({
      '.lull/workspace.json': new Blob([JSON.stringify({ folders, outputs: ['runs/out'] })]),
    });
  expect(await seen('runs', 'runs/out', 'runs/out/1')).toEqual(await seen('.'));
  expect(await seen('runs/outer')).not.toEqual(await seen('.'));
});
