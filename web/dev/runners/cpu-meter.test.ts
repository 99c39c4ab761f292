import { expect, test } from 'vitest';
import { CpuMeter } from './cpu-meter.mjs';
import { ProcessTree } from './process-tree.mjs';

type Row = readonly [pid: number, parent: number, ownMs: number, reapedMs?: number];

/** The root is process 10, whose earlier steps took five seconds. */
function machine(threadsMs: Record<number, number> = {}) {
  let rows: readonly Row[] = [[10, 1, 0, 5_000]];
  const read = () =>
    rows.map(([pid, parent, ownMs, reapedMs = 0]) => ({ pid, parent, ownMs, reapedMs }));
  const meter = new CpuMeter(new ProcessTree(10, read), (id) => threadsMs[id]);
  const sample = (reapedMs: number, ...others: Row[]) => {
    rows = [[10, 1, 0, 5_000 + reapedMs], ...others];
    meter.sample();
    return meter.cpuMs;
  };
  return { meter, sample };
}

test('a step counts its descendants once, running or ended, and no other process', () => {
  const { sample } = machine();
  expect(sample(0, [12, 11, 200], [11, 10, 100], [99, 1, 7_000])).toBe(300);
  expect(sample(0, [11, 10, 100, 250])).toBe(350);
  expect(sample(400)).toBe(400);
});

test('a step keeps the time of processes that nobody waited for', () => {
  const { sample } = machine();
  sample(0, [11, 10, 100], [12, 11, 200], [13, 11, 400]);
  expect(sample(100, [12, 1, 300])).toBe(800);
  expect(sample(100)).toBe(800);
});

test("a file gets the time of its worker's process and that one's children", () => {
  const { meter, sample } = machine();
  meter.note({ worker: 'one', task: 11 });
  meter.note({ worker: 'one', file: 'a' });
  meter.note({ worker: 'two', task: 12, file: 'b' });
  sample(0, [11, 10, 100], [12, 10, 50], [13, 11, 400]);
  meter.note({ worker: 'one', file: 'c' });
  sample(50, [11, 10, 130, 400]);
  expect(meter.cpuMsByFile).toEqual({ a: 500, b: 50, c: 30 });
});

test('files on threads share the rest of their process', () => {
  const { meter, sample } = machine({ 21: 100, 22: 300 });
  meter.note({ worker: 'one', task: 21, file: 'a' });
  meter.note({ worker: 'two', task: 22, file: 'b' });
  sample(0, [11, 10, 600]);
  expect(meter.cpuMsByFile).toEqual({ a: 200, b: 400 });
});
