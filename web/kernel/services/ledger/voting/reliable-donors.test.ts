import { expect, it } from 'vitest';
import { agreementsForTrustMin } from '../../../../protocol/limits.ts';
import { someIdentity } from '../../../testing/fake-jobs.ts';
import { reliableDonors } from './reliable-donors.ts';

it('reputation is earned over several jobs and lost in one', () => {
  const person = (n: number, agreed: number, convicted = false) => ({
    identity: someIdentity(n),
    agreed,
    convicted,
    known: false,
    again: 0,
  });
  const half = Math.ceil(agreementsForTrustMin / 2);
  const jobs = [
    person(1, half),
    person(2, half),
    person(3, 10 * agreementsForTrustMin),
    person(1, half),
    person(3, 1, true),
    person(4, agreementsForTrustMin + 9),
  ];
  expect(reliableDonors(jobs)).toEqual([someIdentity(4), someIdentity(1)]);
});
