// The checks that end every run, once its faults have stopped: liveness first, then the safety of
// the final state.
import type { SimJob, SimObject } from '../scenario/sim-job.ts';
import type { CheckedWorld } from '../world/checked-world.ts';
import type { SimWorld } from '../world/world.ts';
import type { DisputeChecker } from './dispute-checker.ts';
import type { HistoryChecker } from './history-checker.ts';
import {
  awaitCleanUp,
  awaitConvergence,
  awaitGroupsFormed,
  awaitJobsEnded,
  defaultBounds,
  type LivenessBounds,
} from './liveness.ts';
import { checkAccusations, checkReadable } from './sharded-results.ts';
import { checkCheckpointsSurvive, checkFolds, checkReads } from './stored-data.ts';
import { checkUsage } from './usage-checker.ts';

export interface CheckedRun {
  readonly world: CheckedWorld;
  readonly history: HistoryChecker;
  readonly jobs: readonly SimJob[];
  readonly objects?: readonly SimObject[];
  /** Set if all tabs form one group. */
  readonly oneGroup?: SimWorld;
  /** Needed for shardable jobs. */
  readonly disputes?: DisputeChecker;
  readonly liar?: number;
  /** Other users replace those that leave, and submit their jobs. */
  readonly replacesUsers?: boolean;
  readonly bounds?: LivenessBounds;
}

const usageMsMax = 300_000;

const boundsOf = ({ bounds, jobs }: CheckedRun) => bounds ?? defaultBounds(jobs);
const submitted = ({ jobs }: CheckedRun) => jobs.filter(({ id }) => id !== undefined);
const shardable = (run: CheckedRun) => submitted(run).filter(({ plan }) => plan.shardable);
const unsharded = (run: CheckedRun) => submitted(run).filter(({ plan }) => !plan.shardable);

/** In order. A check that resolves to false makes the later ones pointless. */
const finalChecks = {
  groups: ({ world, oneGroup }) => awaitGroupsFormed(world, oneGroup && 1),
  checkpoints: ({ oneGroup, jobs }) => oneGroup && checkCheckpointsSurvive(oneGroup, jobs),
  ends: (run) => awaitJobsEnded(run.world, run.jobs, boundsOf(run), run.replacesUsers),
  ledgers: (run) => awaitConvergence(run.world, run.history, unsharded(run)),
  // Before any read, because a reader would notify its group that the job has ended.
  leftovers: (run) => awaitCleanUp(run.world, submitted(run), boundsOf(run)),
  folds: (run) => run.world.clock.finish(checkFolds(run.world, run.history, unsharded(run))),
  accusations: (run) =>
    run.world.clock.finish(checkAccusations(run.world, shardable(run), run.liar)),
  results: (run) => checkReads(run.world, unsharded(run), run.objects),
  'sharded results': (run) =>
    run.disputes && checkReadable(run.world, run.disputes, shardable(run)),
  async usage({ world, jobs, replacesUsers }) {
    // A replaced user's statements are gone.
    if (!replacesUsers && world.violations.list.length === 0)
      await world.clock.finish(checkUsage(world, jobs), usageMsMax);
  },
} satisfies Record<string, (run: CheckedRun) => Promise<unknown> | undefined>;

type CheckName = keyof typeof finalChecks;

/** Returns when each check ended, in virtual time since the first began. */
export async function runFinalChecks(
  run: CheckedRun,
  onChecked?: (name: CheckName) => void,
): Promise<Record<CheckName, number>> {
  const { world } = run;
  const began = world.clock.now();
  const endedMs = {} as Record<CheckName, number>;
  let proceeds = true;
  for (const name of Object.keys(finalChecks) as CheckName[]) {
    proceeds &&= (await finalChecks[name](run)) !== false;
    endedMs[name] = world.clock.now() - began;
    if (proceeds) world.note(`checked ${name}`);
    onChecked?.(name);
  }
  return endedMs;
}
