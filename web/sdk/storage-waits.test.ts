import { expect, test } from 'vitest';
import { unwrap } from '../kernel/lib/outcome.ts';
import { resourcesContract } from '../kernel/protocol/contracts/resources.ts';
import { noStorageReason } from '../kernel/protocol/exclusions.ts';
import { TestGroup } from '../kernel/testing/test-group.ts';
import { lullOf } from './testing/lull-of.ts';

test('with full stores a job waits, says why, stops computing, and finishes once there is room', async () => {
  let runs = 0;
  const script = (index: number) => {
    runs++;
    return { ms: 1_000, value: String(index).padEnd(50_000) };
  };
  const group = new TestGroup({ seed: 'full stores', script });
  const tabs = [await group.start('submitter'), await group.start('a'), await group.start('b')];
  const limit = async (storageMiB: number) => {
    for (const { kernel } of tabs) unwrap(await group.clock.finish(kernel.bus.ask(resourcesContract, 'limits', 'update', { storageMiB })));
  };
  for (const tab of tabs.slice(1)) await group.donate(tab);
  await limit(1);
  await group.joined(tabs, 2);
  const items = 80;
  const job = await group.clock.finish(
    lullOf(group, tabs[0]!).submit({ name: 'job', code: 'export default (n) => n', inputs: { range: [0, items] } }),
  );
  await group.clock.until(() => job.reason === noStorageReason, 120_000, 'the reason');
  const runsBefore = runs;
  await group.clock.advance(200_000);
  expect([job.state, job.reason, runs]).toEqual(['running', noStorageReason, runsBefore]);
  await limit(100);
  await group.clock.finish(job.done, 120_000);
  expect([job.state, job.reason]).toEqual(['done', '']);
  // The steward takes the parts that waited for lost, so those may be repeated once.
  expect(runs).toBeLessThan(items * 1.25);
});
