// Changing the layers of a running job, on full kernels.
import { expect, test } from 'vitest';
import { emptyProgram } from '../../../terminal/testing/empty-program.ts';
import { TestNetwork, tripleIn } from '../testing/test-network.ts';

test('the layers can be changed right after the submission', async () => {
  const net = await TestNetwork.open('early layers', { groups: 1, size: 2 });
  const programs = { tool: emptyProgram };
  const job = net.tabs[0]!.lull.run('tool', { programs, inputs: [0], layers: [] });
  await expect(
    net.settle(job.setLayers([{ kind: 'deny', path: '/data' }])),
  ).resolves.toBeUndefined();
});

test('a running item that cannot be stopped starts again when the layers change', async () => {
  const net = await TestNetwork.open('layers', { groups: 1, size: 2, script: tripleIn(20_000) });
  const job = net.tabs[0]!.lull.run('tool', {
    programs: { tool: emptyProgram },
    inputs: [0],
    layers: [],
  });
  await net.settle(job.ready);
  await net.eventually(() => net.runs === 1);
  await net.settle(job.setLayers([{ kind: 'deny', path: '/data' }]));
  expect(await net.settle(job.done)).toBe('done');
  expect(net.runs).toBe(2);
});
