import { expect, test, vi } from 'vitest';
import { TestNetwork } from '../../client/sdk/testing/test-network.ts';
import { scriptedSandbox } from '../../kernel/testing/scripted-sandbox.ts';
import { trialSource } from './trial-source.ts';

test('a trial takes as much code and memory as a job, and shows how much it has read', async () => {
  const net = await TestNetwork.open('large', { groups: 0 });
  const sandbox = scriptedSandbox(net.clock, () => ({ ms: 10, value: 0 }));
  const { kernel } = await net.join('tab', true, { sandbox });
  const from = new File([new Uint8Array(9 * 2 ** 20)], 'model');
  const program = {
    runtime: 'python',
    code: '#'.repeat(5_000_000),
    files: [{ role: 'data', path: 'model', bytes: from.size, from }],
    limits: { memoryMiB: 2_048 },
  } as const;
  const shown: unknown[] = [];
  const trying = trialSource(() => kernel.bus).run(
    program,
    null,
    [0],
    [0],
    new AbortController().signal,
    (loading) => shown.push(loading?.doneBytes),
  );
  await vi.waitUntil(() => shown.length >= 2, { timeout: 60_000 });
  expect((await net.settle(trying)).loaded).toBe(true);
  expect(shown.slice(0, 2)).toEqual([8 * 2 ** 20, undefined]);
  const module = { ...program, code: '', files: [] };
  await net.settle(trialSource(() => kernel.bus).load(module, new AbortController().signal));
  expect(sandbox.opened).toMatchObject([{ memoryMiB: 2_048 }, { memoryMiB: 2_048 }]);
});
