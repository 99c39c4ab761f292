// Runs sharded jobs on several groups of full kernels under the faults of a plan, and checks the invariants.
import { quorumOf } from '../../kernel/protocol/job-manifest.ts';
import { finished, summaryOf } from '../checks.ts';
import { Draw } from '../draw.ts';
import { Faults } from '../faults.ts';
import { HistoryWatch } from '../history-watch.ts';
import { scriptOf, sourceBytes } from '../items.ts';
import { checkUsage } from '../usage-check.ts';
import type { Violation } from '../watch.ts';
import { appendRest, putSource, submitJob, type SimJob } from '../work.ts';
import { World, type Process, type WorldOptions } from '../world.ts';
import { checkAccepted, checkAccusations, checkCleanUp, checkReadable, Reader } from './checks.ts';
import { Disputes } from './disputes.ts';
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

function strike(world: World, faults: Faults, fault: GroupFault): void {
  const groupOf = (tab: number) => world.tabs[tab]!.process?.kernel.self.group();
  const groups = (fault.kind === 'group lost' ? [fault.tab] : fault.tabs).map(groupOf);
  const members = world.live.map(({ number }) => number).filter((tab) => groups.includes(groupOf(tab)));
  if (fault.kind === 'groups cut') return faults.begin({ kind: 'partition', left: members, flaps: 1, ms: fault.ms });
  // Submitters return at the end to read their results.
  for (const tab of members)
    faults.begin(
      world.plan.jobs.some(({ submitter }) => submitter === tab)
        ? { kind: 'crash', tab, polite: false, backMs: null }
        : { kind: 'lost', tab },
    );
}

export async function runSharded(seed: string, options: WorldOptions = {}, plan = shardedPlanOf(seed)): Promise<ShardedResult> {
  const jobs = plan.jobs.map((job, number): SimJob => {
    const source = job.source === null ? undefined : sourceBytes(seed, number, job);
    return { number, plan: job, source, id: undefined, cancelAsked: false, shown: new Map() };
  });
  const submitted = () => jobs.filter(({ id }) => id !== undefined);
  const disputes = new Disputes(jobs);
  const script = scriptOf(jobs, plan.liar, (...run) => disputes.returnedWrong(...run));
  let runs = 0;
  const world = new World(seed, plan, { ...options, plant: disputes.observing(options.plant) }, (index, span, tab) => {
    runs++;
    return script(index, span, tab);
  });
  const { clock } = world;
  const faults = new Faults(world, jobs);
  const history = new HistoryWatch(world.violations);
  const covered = new Set<string>([...plan.groupFaults.map(([, { kind }]) => kind), ...(plan.labels ?? [])]);
  const attendedBy = new Map<SimJob, Process>();
  const readsEarly = new Draw(`${seed} reader`).chance(0.6);

  const inspect = async () => {
    world.later(inspectEveryMs, () => void inspect());
    await history.look(
      world.live.map(({ process }) => process!),
      submitted().map(({ id }) => id!),
    );
    for (const job of submitted()) {
      const { process } = world.tabs[job.plan.submitter]!;
      if (process === undefined) continue;
      if (attendedBy.get(job) !== process) {
        attendedBy.set(job, process);
        if (readsEarly) void new Reader(world, disputes, process, job);
        if (job.plan.appends.length > 0) void appendRest(process, job, appendEveryMs);
      }
      if ((await summaryOf(process, job.id!))?.sharding !== undefined) covered.add(kindOf(job.plan));
      await checkAccepted(world, process, job);
    }
  };
  const submit = async (job: SimJob) => submitJob(world, world.tabs[job.plan.submitter]!, job, await putSource(world, job));

  for (const tab of world.tabs) world.later(tab.plan.startMs, () => void world.start(tab));
  for (const job of jobs) world.later(job.plan.atMs, () => void submit(job));
  for (const [atMs, fault] of plan.faults) world.later(atMs, () => faults.begin(fault));
  for (const [atMs, fault] of plan.groupFaults) world.later(atMs, () => strike(world, faults, fault));
  void inspect();
  await clock.advance(plan.calmMs);
  await clock.finish(faults.calm());

  const calmAt = clock.now();
  const hasEnded = await finished(world, jobs, finishMsMax);
  const finishMs = clock.now() - calmAt;
  if (hasEnded) {
    // Check before any read, because a reader would notify its group that the job has ended.
    await checkCleanUp(world, submitted());
    await clock.finish(checkAccusations(world, submitted(), plan.liar));
    if (await checkReadable(world, disputes, submitted())) await clock.finish(checkUsage(world, submitted()), finishMsMax);
    await clock.advance(inspectEveryMs);
  }
  const needed = submitted().reduce((sum, job) => sum + job.plan.items * quorumOf(job.plan.shardable!), 0);
  return { violations: world.violations.list, covered: [...covered], finishMs, work: runs / needed };
}
