// C and C++ programs, built with the recipes in the manual, print in the WASI engine what their
// native builds print.
import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { RunningNetwork } from '../../../web/client/node/testing/running-network.ts';
import { TestTerminal } from '../../../web/terminal/testing/test-terminal.ts';
import type { CommandResult } from '../../../worker/engines/command-result.ts';
import { openCommand } from '../../../worker/engines/testing/open-command.ts';
import { buildTool } from '../../harness/native-builds.ts';

test.each([
  ['probe.c', 'clang', ['reopen', 'seek', 'files']],
  ['streams.cpp', 'clang++', ['1', '2']],
])('%s prints what its native build prints into a pipe', async (source, compiler, args) => {
  const cwd = await mkdtemp(join(tmpdir(), 'lull-native-'));
  onTestFinished(() => rm(cwd, { recursive: true }));
  await buildTool(cwd, compiler, source);
  const program = await openCommand(await readFile(join(cwd, 'tool.wasm')), {
    code: 'tool {}',
    version: 3,
  });
  for (const [index, arg] of args.entries()) {
    const native = execFileSync('sh', ['-c', './native "$0" | cat', arg], {
      cwd,
      encoding: 'utf8',
    });
    const { stdout } = (await program.run(arg, { index })) as CommandResult;
    expect(native).not.toBe('');
    expect(stdout).toBe(native);
  }
});

test('time budgets are real, and time-based seeds differ between items and repeat with --seed', async () => {
  // A seed repeats the clock only within an hour.
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now());
  onTestFinished(() => now.mockRestore());
  const terminal = await TestTerminal.open(() => network.inNode());
  await buildTool(terminal.folder, 'clang', 'probe.c');
  const network: RunningNetwork = await RunningNetwork.open('clocks', 1);
  const items = ['budget', 'seconds', 'seconds', 'nanoseconds', 'nanoseconds'];
  const draw = async (...options: string[]) => {
    const { stdout } = await terminal.run([
      'run',
      'tool {}',
      '--program',
      'tool.wasm',
      ...options,
      ':::',
      ...items,
    ]);
    const [rounds, ...numbers] = stdout.trim().split('\n');
    expect(Number(rounds)).toBeGreaterThan(5_000);
    return numbers;
  };
  const seeded = await draw('--seed', '42');
  expect(await draw('--seed', '42')).toEqual(seeded);
  expect([new Set(seeded).size, new Set(await draw()).size]).toEqual([4, 4]);
});
