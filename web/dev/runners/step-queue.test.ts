import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { canMeasureCpu } from './process-tree.mjs';
import { runStep, runSteps } from './step-queue.mjs';
import type { Step } from './suites.mjs';
import { summaryOf } from './summary.mjs';

const recordOf = (name: string, startedAt = 0, ms = 0) => ({
  name,
  startedAt,
  ms,
  passed: false,
  tests: [],
});

/** A queue whose steps run until the test ends them, and then fail. */
function queueOf(...steps: Omit<Step, 'command'>[]) {
  const running = new Map<string, () => void>();
  const printed: string[] = [];
  const records = runSteps(
    steps.map((step) => ({ ...step, command: [] })),
    async ({ name }) => {
      await new Promise<void>((end) => running.set(name, end));
      running.delete(name);
      return { record: recordOf(name), output: 'output' };
    },
    (text) => void printed.push(text.trim()),
  );
  const runningAfter = async (ended: string) => {
    await setImmediate();
    running.get(ended)!();
    await setImmediate();
    return [...running.keys()].toSorted();
  };
  return { records, printed, runningAfter };
}

test('background steps run one at a time beside the others, but never beside one that runs alone', async () => {
  const { records, runningAfter } = queueOf(
    { name: 'a' },
    { name: 'b', runs: 'background' },
    { name: 'c', runs: 'background' },
    { name: 'd' },
    { name: 'e', runs: 'alone' },
  );
  expect(await runningAfter('a')).toEqual(['b', 'd']);
  expect(await runningAfter('b')).toEqual(['c', 'd']);
  expect(await runningAfter('d')).toEqual(['c']);
  expect(await runningAfter('c')).toEqual(['e']);
  await runningAfter('e');
  expect((await records).map(({ name }) => name).join('')).toBe('abcde');
});

test.each(['ab', 'ba'])(
  'background output waits for the foreground step (ending %s)',
  async (order) => {
    const { printed, runningAfter } = queueOf({ name: 'a', runs: 'background' }, { name: 'b' });
    await runningAfter(order[0]!);
    expect(printed.at(-1)).toBe('== b');
    await runningAfter(order[1]!);
    expect(printed.at(-1)).toBe('== a\noutput');
  },
);

test('steps that overlap have their own output, outcome and CPU time', async () => {
  const run = (script: string) =>
    runStep({ name: 'toy', command: ['node', '-p', script], runs: 'background' });
  const [busy, failing] = await Promise.all([
    run('while (process.cpuUsage().user < 2e5); os.getPriority()'),
    run('missing'),
  ]);
  expect([busy.record.passed, failing.record.passed]).toEqual([true, false]);
  expect(busy.output).toMatch(/1\d/);
  expect(failing.output).toContain('missing is not defined');
  expect((busy.record.cpuMs ?? 0) > 170).toBe(canMeasureCpu);
});

test('the total counts the time in which any step ran', () => {
  const steps = [
    recordOf('a', 0, 5_000),
    recordOf('b', 1_000, 2_000),
    recordOf('c', 4_000, 3_000),
    recordOf('d', 60_000, 1_000),
  ];
  expect(summaryOf(steps)).toContain(' 8 s  in all');
});
