import { expect, test } from 'vitest';
import { jobId } from '../../../lib/ids.ts';
import { MemoryNeeds, runsPerHalving } from './memory-needs.ts';

test('one large item does not set the expectation for good', () => {
  const [needs, job] = [new MemoryNeeds(), jobId('1'.repeat(64))];
  needs.expect(job, 1_600);
  needs.expect(job, 200);
  expect(needs.of(job).expectedMiB).toBe(1_600);
  for (let run = 0; run < 2 * runsPerHalving; run++) needs.onRunFinished(job);
  expect(needs.of(job).expectedMiB).toBe(400);
});
