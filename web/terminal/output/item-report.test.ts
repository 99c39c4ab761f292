import { expect, test } from 'vitest';
import { ItemReport } from './item-report.ts';
import type { ResultBatch } from './formatted-result-stream.ts';

function reported(output: Partial<ResultBatch>, items = 0): string[] {
  const lines: string[] = [];
  const report = new ItemReport({
    say: (line) => lines.push(line),
    nameOf: () => undefined,
    countsOnly: false,
  });
  report.add({ chunks: [], failures: [], files: [], logs: [], ranges: [], over: true, ...output });
  report.finish('ID', items);
  return lines;
}

test('a log line can neither control the terminal nor pass for a message of Lull', () => {
  expect(reported({ logs: [{ index: 3, logs: ['a\u001B[2J\u202E\rlull: done\nb\n'] }] })).toEqual([
    'Item 3: a\uFFFD[2J\uFFFD',
    'Item 3: lull: done',
    'Item 3: b',
  ]);
});

test('logs are bounded per item and in total, and the last line says where the rest is', () => {
  const lines = reported({
    logs: Array.from({ length: 100 }, (_, index) => ({ index, logs: ['warning\n'.repeat(30)] })),
  });
  expect(lines).toHaveLength(51);
  expect(lines[10]).toBe('Item 1: warning');
  expect(lines.at(-1)).toContain('"lull logs ID"');
});

test("the runtime's notices are shown once", () => {
  expect(reported({ logs: [0, 1].map((index) => ({ index, logs: ['Lull: a notice'] })) })).toEqual([
    'Item 0: Lull: a notice',
  ]);
});

test('items without a result are listed', () => {
  expect(reported({ ranges: [[1, 9]] }, 40)).toEqual(['No result for 32 of 40 items: 0, 9-39.']);
});

test('a notice is shown however much its item has printed', () => {
  const logs = [...Array.from({ length: 60 }, (_, line) => `line ${line}`), 'Lull: mind this'];
  expect(reported({ logs: [{ index: 0, logs }] })).toContain('Item 0: Lull: mind this');
});
