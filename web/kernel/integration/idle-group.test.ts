import { expect, onTestFinished, test, vi } from 'vitest';
import { unwrap } from '../../lib/outcome.ts';
import { suspectAfterMs } from '../../protocol/limits.ts';
import { msgpackBinding } from '../network/binding-msgpack.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { TestGroup, type TestPeer } from '../testing/test-group.ts';

const minuteMs = 60_000;
/** The bound of a group that is never idle (swim.test.ts). */
const quicklyMs = suspectAfterMs + 1_000;

/** Four donors that have had nothing to do for a minute. An item takes 40 s. */
async function idleGroup(seed: string) {
  const group = new TestGroup({ seed, script: (value) => ({ ms: 40_000, value }) });
  const peers: TestPeer[] = [];
  for (const name of 'abcd') peers.push(await group.start(name));
  for (const peer of peers) await group.donate(peer);
  await group.clock.advance(minuteMs);
  const [victim, first, ...rest] = peers as [TestPeer, TestPeer, ...TestPeer[]];
  const suspects = async ({ kernel }: TestPeer) => {
    const { members } = unwrap(await kernel.bus.ask(membershipContract.getView, {})).body;
    return members.find(({ peer }) => peer === victim.kernel.self.peer)?.status !== 'alive';
  };
  return {
    group,
    first,
    /** The victim's socket stays open, so only probes can tell. */
    silence: () => group.network.crash(victim.kernel.self.peer),
    suspicions: () => Promise.all([first, ...rest].map(suspects)),
  };
}

test('an idle member sends few messages, also after a job', async () => {
  const { group, first } = await idleGroup('quiet');
  await group.ended(first, await group.submit(first, 1), 2 * minuteMs);
  await group.clock.advance(minuteMs);
  const encode = vi.spyOn(msgpackBinding, 'encode');
  onTestFinished(() => encode.mockRestore());
  await group.clock.advance(minuteMs);
  expect(encode).toHaveBeenCalled();
  expect(encode.mock.calls.length / 4).toBeLessThan(45);
});

test('an idle group suspects a silent member within 20 s', async () => {
  const { group, silence, suspicions } = await idleGroup('idle');
  silence();
  await group.clock.advance(20_000);
  expect(await suspicions()).toEqual([true, true, true]);
});

test.each([0, 100, 25_000])(
  'a member that falls silent %i ms into a job is suspected quickly',
  async (ms) => {
    const { group, first, silence, suspicions } = await idleGroup(`job ${ms}`);
    await group.submit(first, 1);
    await group.clock.advance(ms);
    expect(await suspicions()).toEqual([false, false, false]);
    silence();
    await group.clock.advance(quicklyMs);
    expect(await suspicions()).toEqual([true, true, true]);
  },
);

test('an upload quickly finds a member that fell silent while the group was idle', async () => {
  const { group, first, silence, suspicions } = await idleGroup('upload');
  silence();
  const object = { name: 'file', type: '', expires: group.clock.wall() + 3_600_000, segments: [0] };
  void first.kernel.bus.ask(blocksContract.putObject, object, {
    buffers: [new Uint8Array(100)],
  });
  await group.clock.advance(quicklyMs);
  expect(await suspicions()).toEqual([true, true, true]);
});
