import { expect, test } from 'vitest';
import { identityId } from '../../lib/ids.ts';
import { defaultLimits } from '../../protocol/contracts/default-limits.ts';
import { followMax } from '../../protocol/contracts/resources.ts';
import { helpsOthersAtFirst, limitsToHelp } from './help-choice.ts';

const person = (n: number) => identityId(n.toString(16).padStart(64, '0'));

test.each([
  [null, 'all', false],
  [false, 'all', true],
  [false, 'followed', false],
] as const)('after consent %s for %s jobs, others are helped: %s', (consent, jobs, expected) => {
  const limits = { ...defaultLimits(4, null), jobs };
  expect(helpsOthersAtFirst({ donating: false, consent, limits })).toBe(expected);
});

test('a full list of followed people loses nobody', () => {
  const follow = Array.from({ length: followMax }, (_, n) => person(n));
  expect(limitsToHelp(person(0), { follow }, false).follow).toEqual(follow);
  expect(() => limitsToHelp(person(followMax), { follow }, false)).toThrow('Unfollow one');
});
