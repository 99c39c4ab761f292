import { expect, test } from 'vitest';
import { parseExceptions, problemsOf, type Outcome } from './exceptions.ts';

test('an exception needs one of three reasons, and a part that is run', () => {
  const parse = (text: string) => parseExceptions(text, ['python']);
  expect(
    parse('test of internals: a\nb\n  python: x > y\n\ncorrected wrong result: c\n  python: z\n'),
  ).toEqual([
    { part: 'python', tests: 'x > y' },
    { part: 'python', tests: 'z' },
  ]);
  expect(() => parse('documented: a\n  python: x')).toThrow('Neither');
  expect(() => parse('test of internals: a')).toThrow('no tests');
  expect(() => parse('test of internals: a\n  manual: x')).toThrow('no such part');
});

const outcomes: Outcome[] = [
  { id: 'a.py > one[1]', ms: 0, failure: 'wrong' },
  { id: 'a.py > one[2]', ms: 0, failure: 'wrong' },
  { id: 'a.py > one_more', ms: 0 },
];

test.each([
  [['a.py > one'], []],
  [['a.py > one[1]'], ['a.py > one[2]']],
  [['a.py'], ['a.py > one_more']],
  [['a.py > one', 'a.py > on'], ['a.py > on']],
])('with the exceptions %j, the problems are %j', (excepted, problems) => {
  expect(problemsOf(outcomes, excepted).map(({ id }) => id)).toEqual(problems);
});

test('a run without tests fails', () => {
  expect(problemsOf([], [])).toHaveLength(1);
});

test('a run of some tests need not meet every exception', () => {
  expect(problemsOf(outcomes, ['a.py > one', 'b.py'], { isPartial: true })).toEqual([]);
});
