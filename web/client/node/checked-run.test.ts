import { expect, test } from 'vitest';
import { headProgram } from '../../../worker/engines/testing/line-programs.ts';
import { checkedRun } from './checked-run.ts';
import { RunningNetwork } from './testing/running-network.ts';

test('net.run fails an item that has missed a file which is in the working folder', async () => {
  const programs = { head: await headProgram() };
  const net = await (await RunningNetwork.open('missed', 1)).inNode();
  const job = checkedRun(net.run.bind(net))('head', { programs, inputs: ['absent', 'LICENSE'] });
  const [passed, failed] = await job.results();
  expect(passed).toHaveProperty('value', { stdout: expect.any(String), files: {}, exitCode: 0 });
  expect(failed).toMatchObject({
    error: { message: expect.stringContaining('sharedFiles({"LICENSE":"LICENSE"})') },
  });
});
