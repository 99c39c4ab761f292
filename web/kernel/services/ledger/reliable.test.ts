import { expect, it } from 'vitest';
import { agreedMin } from '../../limits.ts';
import { someIdentity } from '../../testing/made-up-jobs.ts';
import { reliableIn } from './reliable.ts';

it('reputation is earned over several jobs and lost in one', () => {
  const person = (n: number, agreed: number, caught = false) => ({ identity: someIdentity(n), agreed, caught, known: false, again: 0 });
  const half = Math.ceil(agreedMin / 2);
  const jobs = [person(1, half), person(2, half), person(3, 10 * agreedMin), person(1, half), person(3, 1, true), person(4, agreedMin + 9)];
  expect(reliableIn(jobs)).toEqual([someIdentity(4), someIdentity(1)]);
});
