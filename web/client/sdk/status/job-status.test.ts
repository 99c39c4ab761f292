// The status that a user sees for a waiting job, on full kernels.
import { expect, it } from 'vitest';
import { unwrap } from '../../../lib/outcome.ts';
import { resourcesContract, type Limits } from '../../../protocol/contracts/resources.ts';
import { TestGroup } from '../../../kernel/testing/test-group.ts';
import { lullOf } from '../testing/lull-of.ts';

it('a waiting job reports how many members each constraint excludes, from any member of the group', async () => {
  const group = new TestGroup({
    seed: 'constraints',
    script: (index) => ({ ms: 20, value: index }),
  });
  const submitter = await group.start('submitter');
  const peers = [submitter];
  const donor = async (name: string, limits: Partial<Limits>) => {
    const peer = await group.start(name);
    peers.push(peer);
    await group.donate(peer);
    unwrap(await group.clock.finish(peer.kernel.bus.ask(resourcesContract.setLimits, limits)));
    return peer;
  };
  await donor('choosy', { jobs: 'followed' });
  await donor('never', { never: [submitter.kernel.self.identity] });
  await donor('small', { memoryMiB: 256 });
  const paused = await donor('paused', {});
  unwrap(
    await group.clock.finish(paused.kernel.bus.ask(resourcesContract.pause, { ms: 3_600_000 })),
  );
  await group.joined(peers, 4);
  const lull = lullOf(group, submitter);
  await group.clock.until(() => lull.peers().length === 5, 5_000, 'the view');
  const job = await group.clock.finish(
    lull.submit({
      name: 'waits',
      code: 'export default (n) => n',
      inputs: { range: [0, 4_000] },
      limits: { memoryMiB: 512 },
    }),
  );
  await group.clock.advance(3_000);
  const { members, constraints, message, waiting } = await group.clock.finish(job.status());
  expect(constraints).toEqual([
    { members: 2, words: 'their owner chose not to run it' },
    { members: 1, words: 'not donating' },
    { members: 1, words: 'not enough memory' },
    { members: 1, words: 'paused by their owner' },
  ]);
  expect(message).toBe(
    '2 members: their owner chose not to run it; 1: not donating; 1: not enough memory; 1: paused by their owner.',
  );
  expect(waiting).toBeGreaterThan(0);
  expect(
    members.filter(({ self, answered, claimed }) => answered && claimed === 0 && !self),
  ).toHaveLength(4);

  // Metrics cover only constraints on all work, not those specific to this job, such as choices and
  // memory.
  expect(lull.metrics()).toMatchObject({
    constraints: [
      { members: 1, words: 'not donating' },
      { members: 1, words: 'paused by their owner' },
    ],
    message: '1 member: not donating; 1: paused by their owner.',
  });

  const other = lullOf(group, paused);
  await group.clock.until(() => other.job(String(job.id)) !== undefined, 5_000, 'the job');
  expect((await group.clock.finish(other.job(String(job.id))!.status())).message).toBe(message);

  // An eligible donor runs the job, and is not reported as excluded.
  const helper = await donor('helper', {});
  // Its first parts are so short that it is often between two.
  await group.clock.until(() => job.progress.committed > 100, 20_000, 'work');
  const working = (await group.clock.finish(job.status())).members.find(
    ({ peer }) => peer === helper.kernel.self.peer,
  )!;
  expect(working).toMatchObject({ answered: true, reason: '' });
  expect(working.runs.length).toBeGreaterThan(0);
  await group.crash(helper);
  const silent = await group.clock.finish(job.status());
  expect(silent.members.find(({ peer }) => peer === helper.kernel.self.peer)).toMatchObject({
    answered: false,
    reason: 'This member has not responded.',
  });
  expect(silent.message).toContain('1: not responding');
  await group.clock.until(
    () => lull.metrics().message.includes('not responding'),
    10_000,
    'the suspicion',
  );
});
