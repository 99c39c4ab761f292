// One deterministic run: a group of full kernels goes through the plan generated from the seed.
// Then the faults stop, and all work must finish.
import { runFinalChecks } from './checkers/final-checks.ts';
import { FaultInjector } from './drivers/fault-injector.ts';
import { HistoryChecker } from './checkers/history-checker.ts';
import { faultKindsOf, simPlanOf, type SimFaultKind } from './scenario/plan.ts';
import type { Violation } from './monitors/violations.ts';
import { itemScriptOf } from './scenario/item-scripts.ts';
import {
  appendRest,
  collectResults,
  putObject,
  putSource,
  submitSimJob,
  simJobsOf,
} from './drivers/workload.ts';
import { SimWorld, type PlantedBug, type SimProcess, type SimTab } from './world/world.ts';
import type { SimJob, SimObject } from './scenario/sim-job.ts';

export interface SimRunOptions {
  /** Tabs, 5 to 30. */
  readonly peers: number;
  /** Makes every job transient. */
  readonly transient?: boolean;
  /** A planted bug, for testing the checkers. */
  readonly plant?: PlantedBug;
  readonly trace?: (line: string) => void;
}

export interface SimRunResult {
  readonly seed: string;
  readonly violations: readonly Violation[];
  /** The hash of all events, in order. */
  readonly hash: string;
  readonly events: number;
  readonly faults: readonly (SimFaultKind | 'forger')[];
  readonly virtualMs: number;
  /** From the end of the faults until every job had ended. */
  readonly finishMs: number;
  readonly items: number;
  readonly grants: number;
  readonly claims: number;
}

const ledgersEveryMs = 2_500;
/** Time for the final reads to report forgers. */
const forgeryReportMs = 500;

export async function runSimulation(seed: string, options: SimRunOptions): Promise<SimRunResult> {
  const plan = simPlanOf(seed, options.peers);
  const { transient = false } = options;
  const jobs = simJobsOf(
    seed,
    plan.jobs.map((job) => ({ ...job, transient })),
  );
  const world = new SimWorld(seed, plan, options, itemScriptOf(jobs));
  if (transient) world.violations.waived.add('S4');
  const { clock } = world;
  const objects: SimObject[] = [];
  const faults = new FaultInjector(world, jobs);
  const beganMs = clock.now();

  // Every submitter also collects results, again after each restart of its tab.
  const collecting = new Set<SimProcess>();
  const history = new HistoryChecker(world);
  const sampleLedgers = async () => {
    await history.sample();
    world.later(ledgersEveryMs, () => void sampleLedgers());
  };
  const startCollectors = () => {
    for (const job of jobs) {
      const { process, twin } = world.tabs[job.plan.submitter]!;
      for (const page of [process, twin]) {
        if (page === undefined || collecting.has(page)) continue;
        collecting.add(page);
        for (const own of jobs) {
          if (own.plan.submitter !== job.plan.submitter) continue;
          void collectResults(world, page, own);
          if (own.plan.appends.length > 0 && page === process) void appendRest(page, own);
        }
      }
    }
    world.later(200, startCollectors);
  };

  for (const tab of world.tabs) world.later(tab.plan.startMs, () => void world.start(tab));
  const submit = async (job: SimJob) => {
    const object = job.source === undefined ? undefined : await putSource(world, job);
    if (object === undefined && job.source !== undefined) return;
    if (object !== undefined) objects.push(object);
    await submitSimJob(world, tabOf(world, job.plan.submitter), job, object);
  };
  for (const job of jobs) world.later(job.plan.atMs, () => void submit(job));
  for (const put of plan.puts)
    world.later(
      put.atMs,
      () => void putObject(world, tabOf(world, put.tab), put, (object) => objects.push(object)),
    );
  for (const [atMs, fault] of plan.faults) world.later(atMs, () => faults.inject(fault));
  startCollectors();
  void sampleLedgers();
  await clock.advance(plan.calmMs);

  await clock.finish(faults.endAll());
  const { ends: finishMs } = await runFinalChecks({
    world,
    history,
    jobs,
    objects,
    oneGroup: world,
  });
  await clock.advance(forgeryReportMs);
  // A crash may undo a transient lock, which the lock model does not allow.
  if (!transient) world.queueChecker.finish();
  world.forgeryChecker.finish((peer) => world.processes.has(peer));
  return {
    seed,
    violations: world.violations.list,
    hash: world.log.hash,
    events: world.log.count,
    faults: [...faultKindsOf(plan), ...(plan.forger === null ? [] : (['forger'] as const))],
    virtualMs: clock.now() - beganMs,
    finishMs,
    items: jobs.reduce((sum, job) => sum + (job.id === undefined ? 0 : job.plan.items), 0),
    grants: world.queueChecker.grants,
    claims: world.queueChecker.claims,
  };
}

const tabOf = (world: SimWorld, number: number): SimTab => world.tabs[number]!;
