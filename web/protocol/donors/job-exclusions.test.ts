import { expect, test } from 'vitest';
import { constraintsOf, formatConstraints, exclusionMessage } from './job-exclusions.ts';
import { reasonCodes, reasonLabel, remoteReasonMessage } from './idle-reasons.ts';

test('counts members by reason, largest first, and merges reasons with the same label', () => {
  const codes = [
    'in-use',
    '',
    'memory-low',
    'in-use-elsewhere',
    'job-memory',
    'in-use',
    'not-chosen',
  ];
  expect(constraintsOf(codes)).toEqual([
    { members: 3, words: 'in use by their owner' },
    { members: 2, words: 'not enough memory' },
    { members: 1, words: 'their owner chose not to run it' },
  ]);
  expect(formatConstraints(constraintsOf(codes))).toBe(
    '3 members: in use by their owner; 2: not enough memory; 1: their owner chose not to run it.',
  );
});

test('uses the singular for one member, and an empty string for none', () => {
  expect(formatConstraints(constraintsOf(['not-donating']))).toBe('1 member: not donating.');
  expect(formatConstraints(constraintsOf(['', '']))).toBe('');
});

test('machine-wide reasons use their remote message, and unknown codes are still counted', () => {
  for (const code of reasonCodes) {
    expect(exclusionMessage(code)).toBe(remoteReasonMessage(code));
    expect(reasonLabel(code)).toMatch(/^[a-z]/);
  }
  expect(exclusionMessage('')).toBe('');
  expect(constraintsOf(['of-tomorrow', 'constructor'])).toEqual([
    { members: 2, words: 'held back for another reason' },
  ]);
  expect(exclusionMessage('of-tomorrow')).not.toBe('');
});
