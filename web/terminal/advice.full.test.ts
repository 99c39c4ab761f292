import { expect, test } from 'vitest';
import { RunningNetwork } from '../client/node/testing/running-network.ts';
import { scriptedSandbox } from '../kernel/testing/scripted-sandbox.ts';
import { TestTerminal } from './testing/test-terminal.ts';

test('advice goes to standard error and the HTTP status, and decisions to the status line', async () => {
  const network = await RunningNetwork.open('advice', 1, (clock) =>
    scriptedSandbox(clock, (index) => ({ ms: 1_000, value: index }), { loadMs: 6_000 }),
  );
  const terminal = await TestTerminal.open(() => network.inNode(), {
    'job.mjs': 'export default (n) => n',
  });
  const advice = "Start-up took 75 % of the donors' time. Put more items into one job.";
  const mapped = await terminal.run(['map', 'job.mjs', '--range', '0..2']);
  expect(mapped).toMatchObject({ stdout: '0\n1\n', stderr: expect.stringContaining(advice) });
  const [id] = /[0-9a-f]{64}/.exec(mapped.stderr)!;
  const { stdout, stderr } = await terminal.run(['status', id]);
  expect([JSON.parse(stdout).state, stderr]).toEqual(['done', `lull: ${advice}\n`]);
  expect(JSON.parse(stdout).decisions).toContainEqual(
    expect.objectContaining({
      message: expect.stringMatching(/claimed item 0 for a free worker$/),
    }),
  );
  expect((await terminal.run(['status', id, '--quiet'])).stderr).toBe('');
  const { origin, password } = new URL((await terminal.startGateway()).address);
  const headers = { authorization: `Bearer ${password}` };
  expect(await (await fetch(`${origin}/jobs/${id}`, { headers })).json()).toMatchObject({ advice });
});
