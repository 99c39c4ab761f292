import { expect, test } from 'vitest';
import { jobId } from '../../../lib/ids.ts';
import type { SandboxJob } from '../../../protocol/sandbox/sandbox-types.ts';
import { PollPolicy } from './poll-policy.ts';

test('the slow first item after a reload does not bring the polls back, but slower items do', () => {
  const [policy, id] = [new PollPolicy(), jobId('1'.repeat(64))];
  const needsPollsAfter = (count: number, ms: number) => {
    policy.record(id, Array<number>(count).fill(ms));
    return policy.needsPolls(id, { runtime: 'js' } as SandboxJob);
  };
  expect(needsPollsAfter(1, 1_000)).toBe(true);
  expect(needsPollsAfter(30, 15)).toBe(false);
  expect(needsPollsAfter(1, 1_000)).toBe(false);
  expect(needsPollsAfter(10, 1_000)).toBe(true);
});
