import { expect, test } from 'vitest';
import { exceptionOf } from './calls.ts';

const frames = 'Traceback (most recent call last):\n  File "a.py", line 3, in f\n    raise e\n';
const raised = (name: string, traceback: unknown) => ({
  'lull:raised': [[[null, 'builtins', name]], [], {}, null, traceback, false],
});

test.each([
  ['ValueError', `${frames}ValueError: bad: sample\nA note.`, 'bad: sample'],
  ['Oops', `${frames}study.Oops: own`, 'own'],
  ['KeyError', `${frames}KeyError`, ''],
  ['OSError', `${frames}OSError: cause\n\nDuring handling:\n\n${frames}OSError: last`, 'last'],
])('the message of a %s is read from its traceback', (name, stack, message) => {
  const withOutput = { 'lull:effects': [raised(name, stack), {}] };
  for (const result of [raised(name, stack), withOutput])
    expect(exceptionOf(result)).toEqual({ name, message, stack });
});

test.each([null, 7, { 'lull:raised': 1 }, { 'lull:raised': [] }, raised('Error', 7)])(
  '%j is no exception',
  (result) => {
    expect(exceptionOf(result)).toBeUndefined();
  },
);
