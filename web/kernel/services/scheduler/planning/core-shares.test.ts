import { expect, test } from 'vitest';
import { identityId, recordId } from '../../../../lib/ids.ts';
import { coreShareOf, partsBeyondShare } from './core-shares.ts';

const submitter = (n: number) => identityId(String(n).repeat(64));

test.each([
  { cores: 4, waiting: [9], share: 2 },
  { cores: 3, waiting: [9], share: 2 },
  { cores: 4, waiting: [1], share: 3 },
  { cores: 9, waiting: [9, 1], share: 4 },
  { cores: 1, waiting: [9, 9], share: 0 },
])('of $cores cores, $share remain beside demands of $waiting', ({ cores, waiting, share }) => {
  const demands = waiting.map((parts, n) => ({
    submitter: submitter(n + 1),
    held: [],
    waiting: parts,
  }));
  expect(coreShareOf(submitter(0), demands, cores)).toBe(share);
});

test('parts with checkpoints yield first, then the youngest', () => {
  const part = (n: number, ageMs: number, hasCheckpoints = false) => ({
    record: recordId(String(n).repeat(64)),
    range: [n, n + 1] as const,
    ageMs,
    hasCheckpoints,
  });
  const [saved, young, old, older] = [part(0, 9, true), part(1, 0), part(3, 9), part(2, 9)];
  const held = [saved, young, old, older];
  expect(partsBeyondShare(held, 3)).toEqual([saved.record]);
  expect(partsBeyondShare(held, 1)).toEqual([old, young, saved].map(({ record }) => record));
});
