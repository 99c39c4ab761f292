// Runs sharded jobs on several groups of full kernels under the faults of a plan, and checks the
// invariants.
import { quorumOf } from '../../../web/protocol/jobs/job-manifest.ts';
import { runFinalChecks } from '../checkers/final-checks.ts';
import { SeededRng } from '../seeded-rng.ts';
import { FaultInjector } from '../drivers/fault-injector.ts';
import { HistoryChecker } from '../checkers/history-checker.ts';
import { itemScriptOf } from '../scenario/item-scripts.ts';
import type { Violation } from '../monitors/violations.ts';
import { appendRest, putSource, submitSimJob, simJobsOf } from '../drivers/workload.ts';
import { SimWorld, type SimProcess, type SimWorldOptions } from '../world/world.ts';
import { checkAccepted, CheckingReader } from '../checkers/sharded-results.ts';
import { DisputeChecker } from '../checkers/dispute-checker.ts';
import { kindOf, shardedPlanOf, type GroupFault } from './plan.ts';
import { fetchJobSummary } from '../checkers/job-queries.ts';
import type { SimJob } from '../scenario/sim-job.ts';

const inspectEveryMs = 2_500;
const appendEveryMs = 12_000;

export interface ShardedResult {
  readonly violations: readonly Violation[];
  /** The kinds of the jobs that did get sharded, and of the faults that hit whole groups. */
  readonly covered: readonly string[];
  /** From the last fault until every job had ended. */
  readonly finishMs: number;
  /** Started items, relative to the fewest that the jobs need. */
  readonly work: number;
}

function injectGroupFault(world: SimWorld, faults: FaultInjector, fault: GroupFault): void {
  const groupOf = (tab: number) => world.tabs[tab]!.process?.kernel.self.group();
  const groups = (fault.kind === 'group lost' ? [fault.tab] : fault.tabs).map(groupOf);
  const members = world.live
    .map(({ number }) => number)
    .filter((tab) => groups.includes(groupOf(tab)));
  if (fault.kind === 'groups cut')
    return faults.inject({ kind: 'partition', left: members, flaps: 1, ms: fault.ms });
  // Submitters return at the end to read their results.
  for (const tab of members)
    faults.inject(
      world.plan.jobs.some(({ submitter }) => submitter === tab)
        ? { kind: 'crash', tab, polite: false, backMs: null }
        : { kind: 'lost', tab },
    );
}

export async function runSharded(
  seed: string,
  options: SimWorldOptions = {},
  plan = shardedPlanOf(seed),
): Promise<ShardedResult> {
  const jobs = simJobsOf(seed, plan.jobs);
  const submitted = () => jobs.filter(({ id }) => id !== undefined);
  const disputes = new DisputeChecker(jobs);
  const script = itemScriptOf(jobs, plan.liar, (...run) => disputes.returnedWrong(...run));
  let runs = 0;
  const world = new SimWorld(
    seed,
    plan,
    { ...options, plant: disputes.observing(options.plant) },
    (index, span, tab) => {
      runs++;
      return script(index, span, tab);
    },
  );
  const { clock } = world;
  const faults = new FaultInjector(world, jobs);
  const history = new HistoryChecker(world);
  const covered = new Set<string>([
    ...plan.groupFaults.map(([, { kind }]) => kind),
    ...(plan.labels ?? []),
  ]);
  const attendedBy = new Map<SimJob, SimProcess>();
  const readsEarly = new SeededRng(`${seed} reader`).chance(0.6);

  const inspect = async () => {
    world.later(inspectEveryMs, () => void inspect());
    await history.sample();
    for (const job of submitted()) {
      const { process } = world.tabs[job.plan.submitter]!;
      if (process === undefined) continue;
      if (attendedBy.get(job) !== process) {
        attendedBy.set(job, process);
        if (readsEarly) void new CheckingReader(world, disputes, process, job);
        if (job.plan.appends.length > 0) void appendRest(process, job, appendEveryMs);
      }
      if ((await fetchJobSummary(process, job.id!))?.sharding !== undefined)
        covered.add(kindOf(job.plan));
      await checkAccepted(world, process, job);
    }
  };
  const submit = async (job: SimJob) =>
    submitSimJob(world, world.tabs[job.plan.submitter]!, job, await putSource(world, job));

  for (const tab of world.tabs) world.later(tab.plan.startMs, () => void world.start(tab));
  for (const job of jobs) world.later(job.plan.atMs, () => void submit(job));
  for (const [atMs, fault] of plan.faults) world.later(atMs, () => faults.inject(fault));
  for (const [atMs, fault] of plan.groupFaults)
    world.later(atMs, () => injectGroupFault(world, faults, fault));
  void inspect();
  await clock.advance(plan.calmMs);
  await clock.finish(faults.endAll());

  const { ends: finishMs } = await runFinalChecks({
    world,
    history,
    jobs,
    disputes,
    liar: plan.liar,
  });
  await clock.advance(inspectEveryMs);
  const needed = submitted().reduce(
    (sum, job) => sum + job.plan.items * quorumOf(job.plan.shardable!),
    0,
  );
  return {
    violations: world.violations.list,
    covered: [...covered],
    finishMs,
    work: runs / needed,
  };
}
