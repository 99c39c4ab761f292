// When a result is announced: the committer and the real durability service, among stubs.
import { expect, test } from 'vitest';
import { FaultError } from '../../../../lib/outcome.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import { ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import { membershipContract, type Member } from '../../../../protocol/contracts/membership.ts';
import { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import { serviceCatalogue } from '../../../service-catalogue.ts';
import { DispatcherTab } from '../../../testing/connected-dispatchers.ts';
import {
  hexNumber,
  manifestOf,
  someEvent,
  someJob,
  someObject,
} from '../../../testing/fake-jobs.ts';
import { fakeOffer } from '../../../testing/fake-resources.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { JobBackoff } from '../selection/job-backoff.ts';
import { Committer } from './committer.ts';

/** The donor shares its group with a member that stores data for others. */
function setUp({ held, hasStore = true }: { held: number; hasStore?: boolean }) {
  const clock = new VirtualClock();
  const tab = new DispatcherTab('donor', { clock });
  const memberNamed = (name: string, keeps: boolean): Member =>
    new DispatcherTab(name, { clock }).member({ offer: fakeOffer({}, { keeps }) });
  const submitter = memberNamed('submitter', false);
  const self = tab.member({ offer: fakeOffer(), ...(!hasStore && { store: null }) });
  const group = { members: [self, memberNamed('other', true)], held, failures: 0, announced: 0 };
  tab.stub(membershipContract, { getView: () => tab.viewOf(group.members) });
  tab.stub(blocksContract, {
    putObject: () => {
      if (group.failures-- > 0) throw new FaultError('unreachable', 'No store answers.');
      return { id: someObject(7), size: 1, copies: group.held };
    },
    getHealth: () => ({
      copies: group.held,
      k: 1,
      n: 3,
      held: group.held,
      online: group.held,
      lossEstimate: 0,
      heldHereBytes: 1,
      repairing: false,
    }),
  });
  tab.stub(ledgerContract, {
    createEvent: () => ({ event: someEvent(++group.announced), acknowledged: 1 }),
  });
  tab.serve(serviceCatalogue.get('durability')!);
  const committer = new Committer(
    tab.dispatcher.context(schedulerContract),
    new JobBackoff(clock),
    () => true,
    () => false,
  );
  const manifest = manifestOf(1, { submitter: submitter.identity });
  const item = { range: [0, 1] as [number, number], failed: [] };
  const run = { ...item, batch: null, bytes: new Uint8Array(1), tookMs: 1 };
  const results = [{ ...item, round: 0, resultHash: hexNumber(4) }];
  const publish = () => committer.publish(someJob, manifest, null, run, results);
  return { clock, group, submitter, publish };
}

test.each([
  [2, true],
  [3, false],
])('after %i failed attempts to store it, a result is announced: %s', async (failures, is) => {
  const { clock, group, publish } = setUp({ held: 2 });
  group.failures = failures;
  expect(await clock.finish(publish())).toBe(is);
  expect(group.announced).toBe(is ? 1 : 0);
});

test('a result that is only in memory waits until others store it', async () => {
  const { clock, group, publish } = setUp({ held: 0 });
  const publishing = publish();
  await clock.advance(60_000);
  expect(group.announced).toBe(0);
  group.held = 2;
  expect(await clock.finish(publishing, 20_000)).toBe(true);
});

test('a result that is only in memory is announced if no other peer can store it', async () => {
  const { clock, group, publish } = setUp({ held: 0 });
  group.members.pop();
  expect(await clock.finish(publish(), 100)).toBe(true);
});

test('a result waits for a second store, with a timeout that later results skip', async () => {
  const { clock, group, publish } = setUp({ held: 1 });
  const publishing = publish();
  await clock.advance(10_000);
  expect(group.announced).toBe(0);
  expect(await clock.finish(publishing, 15_000)).toBe(true);
  expect(await clock.finish(publish(), 100)).toBe(true);
});

test('a donor without a store does not wait if only one other peer stores data', async () => {
  const { clock, publish } = setUp({ held: 1, hasStore: false });
  expect(await clock.finish(publish(), 100)).toBe(true);
});

test("the submitter's store counts as a second one, as it accepts its own results", async () => {
  const { clock, group, submitter, publish } = setUp({ held: 1, hasStore: false });
  group.members.push(submitter);
  const publishing = publish();
  await clock.advance(10_000);
  expect(group.announced).toBe(0);
  group.held = 2;
  expect(await clock.finish(publishing, 1_000)).toBe(true);
});
