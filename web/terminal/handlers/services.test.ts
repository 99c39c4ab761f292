import { expect, test } from 'vitest';
import { RunningNetwork } from '../../client/node/testing/running-network.ts';
import { TestTerminal } from '../testing/test-terminal.ts';
import { runPeerCommand } from './services.ts';

test("what one command prints leads the next to a peer's storage", async () => {
  const network = await RunningNetwork.open('terminal', 1);
  const terminal = await TestTerminal.open(() => network.inNode());
  const run = async (...args: string[]) => (await terminal.run(args, runPeerCommand)).stdout;
  const peer = /^(lull:\S+) +\S+ +yes$/m.exec(await run('peers'))![1]!;
  expect(JSON.parse(await run('peers', '--json'))).toMatchObject({ uri: peer });
  const values = /^(\S+) +get query replace delete$/m.exec(await run('services', peer))![1]!;
  for (const [value, printed] of [
    ['[1, 2]', '[1,2]\n'],
    ['-5', '-5\n'],
    ['text', '"text"\n'],
  ] as const) {
    await run('request', `${values}/key`, 'replace', value);
    expect(await run('request', `${values}/key`)).toBe(printed);
  }
  await expect(run('request', `${peer}/tracker/status`)).rejects.toThrow(/^refused: /);
});

test('--machines prints the lines and totals of the Network page, without the command itself', async () => {
  const network = await RunningNetwork.open('machines', 2);
  const terminal = await TestTerminal.open(() => network.inNode());
  const { stdout } = await terminal.run(['peers', '--machines'], runPeerCommand);
  expect(stdout.match(/^\S+ +idle +0 \/ 1 /gm)).toHaveLength(2);
  expect(stdout).toContain('2 machines, 2 donors, 0 of 2 cores busy.');
});
