// Runs sharded jobs on several groups of full kernels under the faults of a plan, and checks the
// invariants.
import { quorumOf } from '../../kernel/protocol/jobs/job-manifest.ts';
import { awaitJobsEnded, fetchJobSummary } from '../checkers/final-checks.ts';
import { SeededRng } from '../seeded-rng.ts';
import { FaultInjector } from '../scenario/fault-injector.ts';
import { HistoryChecker } from '../checkers/history-checker.ts';
import { itemScriptOf, sourceBytes } from '../scenario/item-scripts.ts';
import { checkUsage } from '../checkers/usage-checker.ts';
import type { Violation } from '../checkers/violations.ts';
import { appendRest, putSource, submitSimJob, type SimJob } from '../scenario/workload.ts';
import { SimWorld, type SimProcess, type SimWorldOptions } from '../world/world.ts';
import {
  checkAccepted,
  checkAccusations,
  checkCleanUp,
  checkReadable,
  CheckingReader,
} from './checks.ts';
import { DisputeChecker } from './dispute-checker.ts';
import { kindOf, shardedPlanOf, type GroupFault } from './plan.ts';

const inspectEveryMs = 2_500;
const appendEveryMs = 12_000;
const finishMsMax = 300_000;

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
  const jobs = plan.jobs.map((job, number): SimJob => {
    const source = job.source === null ? undefined : sourceBytes(seed, number, job);
    return { number, plan: job, source, id: undefined, cancelAsked: false, shown: new Map() };
  });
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
  const history = new HistoryChecker(world.violations);
  const covered = new Set<string>([
    ...plan.groupFaults.map(([, { kind }]) => kind),
    ...(plan.labels ?? []),
  ]);
  const attendedBy = new Map<SimJob, SimProcess>();
  const readsEarly = new SeededRng(`${seed} reader`).chance(0.6);

  const inspect = async () => {
    world.later(inspectEveryMs, () => void inspect());
    await history.sample(
      world.live.map(({ process }) => process!),
      submitted().map(({ id }) => id!),
    );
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

  const calmAt = clock.now();
  const hasEnded = await awaitJobsEnded(world, jobs, finishMsMax);
  const finishMs = clock.now() - calmAt;
  if (hasEnded) {
    // Check before any read, because a reader would notify its group that the job has ended.
    await checkCleanUp(world, submitted());
    await clock.finish(checkAccusations(world, submitted(), plan.liar));
    if (await checkReadable(world, disputes, submitted()))
      await clock.finish(checkUsage(world, submitted()), finishMsMax);
    await clock.advance(inspectEveryMs);
  }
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
