// The limit on a job's total processor time, with full kernels.
import { expect, test } from 'vitest';
import { unwrap } from '../../lib/outcome.ts';
import { executorContract } from '../../protocol/contracts/executor.ts';
import { TestGroup, type TestPeer } from '../testing/test-group.ts';
import { describeActivity } from '../../data/text/describe-activity.ts';

const itemMs = 500;

async function groupOf(
  seed: string,
): Promise<{ group: TestGroup; submitter: TestPeer; donors: TestPeer[] }> {
  const group = new TestGroup({ seed, script: () => ({ ms: itemMs, value: 1 }) });
  const [submitter, ...donors] = [
    await group.start('submitter'),
    await group.start('ann'),
    await group.start('bob'),
  ];
  for (const donor of donors) await group.donate(donor);
  await group.joined([submitter, ...donors], 2);
  return { group, submitter, donors };
}

test('a job that exceeds its processor time ends everywhere with that reason, keeps its results, and runs no more', async () => {
  const { group, submitter, donors } = await groupOf('total time');
  const job = await group.submit(submitter, 10_000, undefined, true, { totalMs: 20_000 });
  const summary = await group.ended(submitter, job, 120_000);
  const reason = 'The job reached its processor time limit of 20 seconds.';
  expect([summary.state, describeActivity(summary.activity)]).toEqual(['failed', reason]);
  // Work in flight at the end overshoots by a few parts at most.
  expect(summary.committed * itemMs).toBeGreaterThanOrEqual(18_000);
  expect(summary.committed * itemMs).toBeLessThan(40_000);
  await group.clock.advance(3_000);
  for (const donor of donors) {
    expect(describeActivity((await group.summary(donor, job))!.activity)).toBe(reason);
    expect(unwrap(await donor.kernel.bus.ask(executorContract.listRuns, {})).body.running).toEqual(
      [],
    );
  }
});

test('a job within its processor time finishes', async () => {
  const { group, submitter } = await groupOf('time enough');
  const job = await group.submit(submitter, 20, undefined, true, { totalMs: 60_000 });
  expect((await group.ended(submitter, job, 60_000)).state).toBe('done');
});
