// Runs in which the kernel is right, and which the simulator must not report as violations.
import { expect, test } from 'vitest';
import { FaultError } from '../../web/lib/outcome.ts';
import { HistoryChecker } from './checkers/history-checker.ts';
import { fetchJobSummary } from './checkers/job-queries.ts';
import { checkFolds, checkReads } from './checkers/stored-data.ts';
import { FaultInjector } from './drivers/fault-injector.ts';
import { putObject, simJobsOf, submitSimJob, updateJobSettings } from './drivers/workload.ts';
import { itemScriptOf } from './scenario/item-scripts.ts';
import { simPlanOf } from './scenario/plan.ts';
import type { SimObject } from './scenario/sim-job.ts';
import { patchHandler } from './testing/plants.ts';
import { blocksContract } from '../../web/protocol/contracts/blocks.ts';
import { SimWorld, type SimWorldOptions } from './world/world.ts';

/** Five tabs without faults, and a job for the first to submit. */
async function calmGroup(options: SimWorldOptions = {}) {
  const drawn = simPlanOf('calm', 5);
  const tabs = drawn.tabs.map((tab) => ({ ...tab, donates: true, cores: 1 }));
  const plan = { ...drawn, tabs, faults: [], forger: null };
  const jobs = simJobsOf('calm', [{ ...plan.jobs[0]!, submitter: 0, source: null }]);
  const world = new SimWorld('calm', plan, options, itemScriptOf(jobs));
  await world.clock.finish(Promise.all(world.tabs.map((tab) => world.start(tab))));
  await world.clock.advance(2_000);
  return { world, tab: world.tabs[0]!, job: jobs[0]! };
}

test('ledgers are compared only where they hold the same events', async () => {
  const { world, tab, job } = await calmGroup();
  await world.clock.finish(submitSimJob(world, tab, job));
  world.network.partition(world.peersOf([0]), world.peersOf([1, 2, 3, 4]));
  void updateJobSettings(tab, job, { paused: true });
  await world.clock.advance(500);
  const stateAt = async (number: number) =>
    (await fetchJobSummary(world.tabs[number]!.process!, job.id!))!.state;
  expect([await stateAt(0), await stateAt(1)]).toEqual([
    'paused',
    expect.stringMatching(/queued|running/),
  ]);
  await world.clock.finish(checkFolds(world, new HistoryChecker(world), [job]));
  expect(world.violations.list).toEqual([]);
});

test('a read that fails before the holders are back is retried', async () => {
  let reads = 0;
  const plant = patchHandler(blocksContract.readSegment, (before) => (request, call) => {
    if (reads++ === 0) throw new FaultError('unreachable', 'No holder answers.');
    return before(request, call);
  });
  const { world, tab } = await calmGroup({ plant });
  const objects: SimObject[] = [];
  await world.clock.finish(
    putObject(world, tab, { atMs: 0, tab: 0, bytes: 100 }, (object) => objects.push(object)),
  );
  await checkReads(world, [], objects);
  expect([reads, world.violations.list]).toEqual([2, []]);
});

test('a cancel that was lost in a crash is repeated', async () => {
  const { world, tab, job } = await calmGroup();
  await world.clock.finish(submitSimJob(world, tab, job));
  void updateJobSettings(tab, job, { cancelled: true });
  world.crash(tab);
  await world.clock.finish(new FaultInjector(world, [job]).endAll());
  expect(await fetchJobSummary(tab.process!, job.id!)).toMatchObject({ state: 'cancelled' });
});
