// Commands on whole kernels, in virtual time.
import { expect, test } from 'vitest';
import { notesProgram } from '../../worker/engines/testing/line-programs.ts';
import { RunningNetwork } from '../client/node/testing/running-network.ts';
import type { Usage } from '../client/api/usage-types.ts';
import { exitCodes } from './command-context.ts';
import { listJobs } from './handlers/list-jobs.ts';
import { printUsage } from './handlers/usage.ts';
import { TestTerminal } from './testing/test-terminal.ts';

const square = { 'square.mjs': 'export default (n) => n * n;' };

test('a paused job resumes on request, and is listed', async () => {
  const network = await RunningNetwork.open('resume', 1);
  const donor = network.tabs[1]!.lull;
  await donor.donate(true, { jobs: 'followed' });
  const terminal = await TestTerminal.open(() => network.inNode(), square);
  const lull = async (...args: string[]) => (await terminal.run(args)).stdout.trim();
  const id = await lull('map', 'square.mjs', '--range', '1..4', '--name', 'Squares', '--detach');
  await lull('pause', id);
  expect(JSON.parse(await lull('status', id))).toMatchObject({ state: 'paused' });
  await lull('resume', id);
  expect(JSON.parse(await lull('status', id))).not.toMatchObject({ state: 'paused' });
  await donor.donate(true, { jobs: 'all' });
  expect(await lull('results', id)).toBe('1\n4\n9');
  expect((await terminal.run(['jobs'], listJobs)).stdout).toMatch(/Squares +done.* k?B\n/);
});

test.each([false, true])(
  'SIGTERM advises to resume only a job that outlives the process (embedded site: %s)',
  async (embedded) => {
    const network = await RunningNetwork.open('sigterm', 1);
    const connect = async () => Object.assign(await network.inNode(), { embedded });
    const terminal = await TestTerminal.open(connect, {
      'endless.mjs': 'export default (n) => (n === 0 ? n : new Promise(() => {}));',
    });
    const running = terminal.start(['map', 'endless.mjs', '--range', '0..2']);
    await expect.poll(() => running.output.stdout).toBe('0\n');
    running.terminate();
    const { exitCode, stderr } = await running.ended;
    expect([exitCode, stderr.includes('lull resume')]).toEqual([exitCodes.terminated, !embedded]);
  },
);

test('streamed lines are checked with a comparison module', async () => {
  const network = await RunningNetwork.open('compare', 3);
  const terminal = await TestTerminal.open(() => network.inNode(), {
    'noisy.mjs': 'export default (n) => n + Math.random() / 10;',
    'same.ts': 'export default (a: number, b: number) => Math.round(a) === Math.round(b);',
  });
  const flags = ['--redundancy', 'adaptive', '--compare', 'same.ts', '--full'];
  const { stdin, output, ended } = terminal.start(['map', 'noisy.mjs', ...flags]);
  const lines = () => output.stdout.split('\n').slice(0, -1);
  stdin.write('1\n2\n3\n');
  await expect.poll(lines).toHaveLength(3);
  stdin.end();
  expect(await ended).toMatchObject({ exitCode: 0 });
  expect(lines().map((line) => JSON.parse(line) as unknown)).toMatchObject(
    [1, 2, 3].map((n) => ({ value: expect.closeTo(n, 0), checked: 'agreed' })),
  );
});

test('a command line gets the cell of a table as written', async () => {
  const files = {
    'notes.wasm': await notesProgram(),
    // The program finds its file only if the name is spelled 1.10.
    '1.10.txt': 'oak\n',
    'genes.csv': 'Genes\n\ngene,version,well\nTP53,1.10,2\n',
  };
  const network = await RunningNetwork.open('cell', 1);
  const terminal = await TestTerminal.open(() => network.inNode(), files);
  const flags = ['--program', 'notes.wasm', '--shared', '1.10.txt', '--table', 'genes.csv'];
  flags.push('--out', terminal.pathOf('saved'), '--quiet');
  expect(await terminal.run(['run', 'notes < {version}.txt', ...flags])).toEqual({
    exitCode: 0,
    stdout: expect.stringContaining('Welcome.\n1\n'),
    stderr: expect.stringContaining('Left out row 1: above the header ("Genes").'),
  });
});

test("a program's failed commands are rerun, and complete its output", async () => {
  const network = await RunningNetwork.open('rerun', 1);
  const files = { 'notes.wasm': await notesProgram(), 'a.txt': 'oak\n', 'b.txt': 'elm\nash\n' };
  const terminal = await TestTerminal.open(() => network.inNode(), files);
  const flags = ['--program', 'notes.wasm', '--shared', 'a.txt', '--shared', 'b.txt', '--detach'];
  const { stdout } = await terminal.run(['run', ...flags, 'notes < {}.txt', ':::', 'a', 'x', 'a']);
  const net = await network.inNode();
  const first = await net.find(stdout.trim());
  await first.done;
  expect(first.progress).toMatchObject({ committed: 2, failed: 1 });
  const rerun = await net.submit({
    runtime: 'wasi',
    code: 'notes < b.txt',
    programs: { notes: files['notes.wasm'] },
    shared: { 'b.txt': files['b.txt'] },
    inputs: { job: first.id, failed: true },
  });
  const saving = ['--stdout', '--out', terminal.pathOf('saved')];
  const { exitCode, stdout: output } = await terminal.run(['results', rerun.id, ...saving]);
  expect([exitCode, output.match(/[1-9]/g)]).toEqual([0, ['1', '1', '2', '1']]);
});

test('lull usage prints only the usage of its own identity', async () => {
  const network = await RunningNetwork.open('usage', 1);
  const donor = network.tabs[1]!.lull;
  const foreign = donor.map('export default (n) => n;', [1]);
  await foreign.done;
  await (
    await network.inPage().find(foreign.id)
  ).done;
  const terminal = await TestTerminal.open(() => network.inNode(), square);
  await terminal.run(['map', 'square.mjs', '--range', '0..12']);
  const usage = async (arg: string) => (await terminal.run(['usage', arg], printUsage)).stdout;
  const { rows, total } = JSON.parse(await usage('--json')) as Usage;
  expect(rows).toMatchObject([{ calls: 12 }]);
  expect((await donor.usage({ of: rows[0]!.id })).total).toEqual(total);
  expect(await usage(rows[0]!.id)).toMatch(/^Total +12 /m);
});
