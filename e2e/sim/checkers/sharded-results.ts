// The invariants of sharded jobs. Results are read through the public API, which resolves bundles
// and has lost results recomputed.
import { ledgerContract } from '../../../web/protocol/contracts/ledger.ts';
import { lullOf } from '../../../web/client/sdk/testing/lull-of.ts';
import type { Result } from '../../../web/client/api/types.ts';
import { expectedValueOf } from '../scenario/item-scripts.ts';
import { checkResultUnchanged } from '../drivers/workload.ts';
import type { SimProcess } from '../world/world.ts';
import { isNondeterministic } from '../scenario/plan.ts';
import type { DisputeChecker } from './dispute-checker.ts';
import { fetchJobSummary } from './job-queries.ts';
import type { CheckedWorld, TabProcess } from '../world/checked-world.ts';
import type { SimJob } from '../scenario/sim-job.ts';

const retryMs = 3_000;
const readMsMax = 240_000;

function checkResult(
  { violations }: CheckedWorld,
  disputes: DisputeChecker,
  job: SimJob,
  result: Result,
): void {
  const { index, by } = result;
  const item = `item ${index} of job ${job.number}`;
  const { shardable } = job.plan;
  if (shardable?.v === 4 && result.checked === 'disputed' && disputes.mayFail(job, index)) return;
  const actual = 'error' in result ? result.error.message : result.value;
  const expected = job.plan.throws.has(index)
    ? `item ${index} throws`
    : expectedValueOf(job, index);
  if (actual !== expected)
    violations.add('S1', `${item} is "${String(actual)}" instead of "${expected}"`);
  // Not the kernel's own `quorumOf`, or a bug there would hide itself.
  const quorum = typeof shardable!.redundancy === 'number' ? shardable!.redundancy : 1;
  if (new Set(by).size < quorum) violations.add('S2', `${item} was decided by too few identities`);
}

/** Reads and checks a job's results in order, as they arrive. */
export class CheckingReader {
  /** Why it has not read everything yet. */
  obstacle: string | undefined = 'looking for the job';

  constructor(
    private readonly world: CheckedWorld,
    private readonly disputes: DisputeChecker,
    readonly process: TabProcess,
    readonly job: SimJob,
  ) {
    void this.#run();
  }

  async #run(): Promise<void> {
    const { world, process, job } = this;
    const lull = lullOf(process, { name: process.kernel.self.peer, kernel: process.kernel });
    while (!job.cancelAsked && !isNondeterministic(job.plan)) {
      try {
        let next = 0;
        for await (const result of await lull.find(job.id!)) {
          if (result.index !== next && !job.cancelAsked)
            world.violations.add(
              'S1',
              `job ${job.number} yields item ${result.index} in place of ${next}`,
            );
          checkResult(world, this.disputes, job, result);
          this.obstacle = `waiting for item ${++next}`;
        }
        if (next !== job.plan.items && !job.cancelAsked)
          world.violations.add('S1', `job ${job.number} yields ${next} of ${job.plan.items} items`);
        break;
      } catch (error) {
        this.obstacle = String(error);
        await new Promise<void>((resolve) => process.clock.after(retryMs, resolve));
      }
    }
    this.obstacle = undefined;
  }
}

/** S3: an accepted delivery or part stays the one that decides its items. */
export async function checkAccepted(
  world: CheckedWorld,
  { kernel, memory }: SimProcess,
  job: SimJob,
): Promise<void> {
  // A tab without its database does not know what it has accepted before.
  if (job.cancelAsked || memory !== undefined) return;
  const reply = await kernel.bus.ask(ledgerContract.listDecided, {
    job: job.id!,
    from: 0,
    max: 10_000,
    view: 'root',
  });
  for (const span of reply.ok ? reply.value.body.spans : []) {
    checkResultUnchanged(world, job, span);
    if (span.accepted)
      for (let index = span.range[0]; index < span.range[1]; index++)
        job.shown.set(index, span.event);
  }
}

/** S1, S2 and S6: each job's submitter reads all results, and then a member of every group does. */
export async function checkReadable(
  world: CheckedWorld,
  disputes: DisputeChecker,
  jobs: readonly SimJob[],
): Promise<boolean> {
  const uncancelled = jobs.filter(({ cancelAsked }) => !cancelAsked);
  const read = (readers: readonly CheckingReader[]) => {
    const missing = async () => {
      const late = readers.find(({ obstacle }) => obstacle !== undefined);
      return (
        late && `tab ${late.process.number} has not read job ${late.job.number}: ${late.obstacle}`
      );
    };
    return world.expectEventually(readMsMax, 'all results are read', missing, 'S6');
  };
  if (
    !(await read(
      uncancelled.map(
        (job) => new CheckingReader(world, disputes, world.tabs[job.plan.submitter]!.process!, job),
      ),
    ))
  )
    return false;
  const onePerGroup = new Map(
    world.live.map(({ process }) => [process!.kernel.self.group(), process!]),
  );
  return read(
    [...onePerGroup.values()].flatMap((process) =>
      uncancelled.map((job) => new CheckingReader(world, disputes, process, job)),
    ),
  );
}

/** S14: only the liar is caught. */
export async function checkAccusations(
  world: CheckedWorld,
  jobs: readonly SimJob[],
  liar?: number,
): Promise<void> {
  for (const job of jobs.filter(({ plan }) => plan.shardable?.v === 4)) {
    const caught =
      (await fetchJobSummary(world.tabs[job.plan.submitter]!.process!, job.id!))?.caught ?? [];
    for (const { number, process } of world.live)
      if (number !== liar && caught.includes(process!.kernel.self.identity))
        world.violations.add('S14', `honest tab ${number} is caught in job ${job.number}`);
  }
}
