import { describe, expect, it } from 'vitest';
import { failureGroups, type FailedResult } from './failure-groups.ts';

const failed = (index: number, message: string, name = 'Error', stack = ''): FailedResult => ({
  index,
  error: { name, message, stack, input: index },
  by: [],
  tookMs: 0,
});

describe('failure groups', () => {
  it('merge errors that differ only in numbers and quoted text', () => {
    const groups = failureGroups([
      failed(4, 'No field "a" in line 17.'),
      failed(5, 'Out of range'),
      failed(9, 'No field "name" in line 2044.'),
    ]);
    expect(groups.map(({ message, items }) => [message, items.map(({ index }) => index)])).toEqual([
      ['No field "a" in line 17.', [4, 9]],
      ['Out of range', [5]],
    ]);
  });
  it('separate errors of a different name or line', () => {
    expect(failureGroups([failed(0, 'x', 'TypeError'), failed(1, 'x', 'RangeError')])).toHaveLength(
      2,
    );
    expect(
      failureGroups([
        failed(0, 'x', 'Error', 'at run (task:3:5)'),
        failed(1, 'x', 'Error', 'at run (task:8:5)'),
      ]),
    ).toHaveLength(2);
    expect(
      failureGroups([
        failed(0, 'x', 'Error', 'at run (task:3:5)'),
        failed(1, 'x', 'Error', 'at run (task:3:9)'),
      ]),
    ).toHaveLength(1);
  });
  it("show the error's fields and causes below its stack", () => {
    const { error, ...result } = failed(0, 'x', 'Error', 'at run (code:3:5)');
    const cause = { name: 'TypeError', message: 'y', stack: 'TypeError: y\nat f (code:1:2)', n: 1 };
    const [group] = failureGroups([{ ...result, error: { ...error, code: 42, cause } }]);
    expect(group!.details).toBe(
      'at run (code:3:5)\ncode: 42\ncause: TypeError: y\n  at f (code:1:2)\n  n: 1',
    );
  });
  it('are sorted by size, then by first item', () => {
    expect(
      failureGroups([failed(8, 'b'), failed(3, 'a'), failed(1, 'c'), failed(9, 'b')]).map(
        ({ message }) => message,
      ),
    ).toEqual(['b', 'c', 'a']);
  });
});
