// Checks S17: a scheduler stops a started run only if its results are not needed, or for a reason
// that concerns the donor or the item itself. What happens to other peers is no such reason.
import { withoutSleep } from '../../../web/lib/async/without-sleep.ts';
import type { JobId, RecordId } from '../../../web/lib/ids.ts';
import { longRunMsMin } from '../../../web/protocol/limits.ts';
import type { Checkpoint } from '../../../web/protocol/checkpoints/checkpoint.ts';
import { executorContract, type Running } from '../../../web/protocol/contracts/executor.ts';
import { ledgerContract, type JobSummary } from '../../../web/protocol/contracts/ledger.ts';
import { schedulerContract } from '../../../web/protocol/contracts/scheduler.ts';
import type { ServiceContext, ServiceFactory } from '../../../web/platform/service.ts';
import type { RunRequest } from '../../../web/kernel/services/executor/run.ts';
import { patienceMs } from '../../../web/kernel/services/scheduler/timing.ts';
import { abbreviateId } from './queue-checker.ts';
import { queueContract } from '../../../web/protocol/contracts/queue.ts';
import type { Violations } from './violations.ts';

type Scheduler = typeof schedulerContract;
type Found = { readonly checkpoints: readonly Checkpoint[] };

/** A part may be released just as it gets its core. */
const startingMs = 100;
/** How far a run may be beyond the state to which it yields. */
const leadMsMax = 5_000 + startingMs;

interface ObservedRun extends Running {
  readonly ranMs: number;
  /** `ranMs` when its current item began. */
  readonly itemSinceMs: number;
  readonly at: number;
}

export function instrumentScheduler(
  factory: ServiceFactory<Scheduler>,
  violations: Violations,
): ServiceFactory<Scheduler> {
  return (context) => {
    const checker = new RunChecker(context, violations);
    const ask: typeof context.ask = (operation, request, options) => {
      if (operation === executorContract.stopRuns)
        for (const record of (request as { records: RecordId[] }).records)
          void checker.onStop(record);
      if (operation === schedulerContract.prepareMove)
        checker.moving.add((request as { job: JobId }).job);
      if (operation === executorContract.run) checker.onRun(request as RunRequest);
      const reply = context.ask(operation, request, options);
      if (
        operation === queueContract.listCheckpoints ||
        operation === schedulerContract.listLocalStates
      )
        void reply.then((found) => found.ok && checker.onCheckpoints(found.value.body as Found));
      return reply;
    };
    const service = factory({ ...context, ask });
    const { moveItem, stopOrphan } = service.handlers;
    return {
      ...service,
      start: () => {
        checker.start();
        return service.start();
      },
      handlers: {
        ...service.handlers,
        moveItem: (request, call) => {
          checker.moving.add(request.job);
          return moveItem(request, call);
        },
        stopOrphan: (request, call) => {
          checker.rejected.add(request.record);
          return stopOrphan(request, call);
        },
      },
    };
  };
}

class RunChecker {
  /** The jobs of which this tab has begun to move an item. */
  readonly moving = new Set<JobId>();
  /** The runs that their job's home does not need. */
  readonly rejected = new Set<RecordId>();
  readonly #resumed = new Map<RecordId, RunRequest['saved']>();
  /** The furthest step of each item that this tab has seen from another donor. */
  readonly #foreignSteps = new Map<`${JobId} ${number}`, number>();
  readonly #now: () => number;
  #runs = new Map<RecordId, ObservedRun>();
  #jobs: readonly JobSummary[] = [];

  constructor(
    private readonly context: ServiceContext<Scheduler>,
    private readonly violations: Violations,
  ) {
    this.#now = withoutSleep(() => context.scope.now());
  }

  start(): void {
    this.context.scope.every(1_000, this.#now);
    this.context.watch(ledgerContract, 'jobs', ({ jobs }) => (this.#jobs = jobs));
    this.context.watch(executorContract, 'running', ({ running }) => {
      const at = this.#now();
      this.#runs = new Map(
        running.map((run) => {
          const [before, ranMs] = [this.#runs.get(run.record), this.#ranMs(run.record)];
          const itemSinceMs = before && before.item === run.item ? before.itemSinceMs : ranMs;
          return [run.record, { ...run, ranMs, itemSinceMs, at }];
        }),
      );
    });
  }

  onRun({ record, saved }: RunRequest): void {
    this.#resumed.set(record, saved);
  }

  onCheckpoints({ checkpoints }: Found): void {
    for (const { job, item, step, by } of checkpoints) {
      const key = `${job} ${item}` as const;
      if (by !== this.context.self.identity)
        this.#foreignSteps.set(key, Math.max(step, this.#foreignSteps.get(key) ?? 0));
    }
  }

  async onStop(record: RecordId): Promise<void> {
    const run = this.#runs.get(record);
    const ranMs = this.#ranMs(record);
    if (run === undefined || ranMs < startingMs || this.#hasOwnReason(run, ranMs)) return;
    if (this.#isOvertaken(run, ranMs) || !(await this.#isNeeded(run, ranMs))) return;
    this.violations.add(
      'S17',
      `${abbreviateId(this.context.self.peer)} stopped item ${run.item} after ${ranMs.toFixed(0)} ms, although it was needed`,
    );
  }

  #ranMs(record: RecordId): number {
    const run = this.#runs.get(record);
    return (run?.ranMs ?? 0) + (run?.phase === 'running' ? this.#now() - run.at : 0);
  }

  #hasOwnReason({ job: id, record }: Running, ranMs: number): boolean {
    const active = this.#jobs.filter(({ state }) => state === 'queued' || state === 'running');
    const job = active.find((each) => each.id === id);
    if (job === undefined || this.context.scope.isClosed) return true;
    const isBarred =
      job.unwritable === true || job.caught?.includes(this.context.self.identity) === true;
    const hasRival = active.some(({ manifest }) => manifest.submitter !== job.manifest.submitter);
    return (
      isBarred ||
      (hasRival && ranMs >= patienceMs) ||
      this.moving.has(id) ||
      this.rejected.has(record)
    );
  }

  /** A short run is needed only while its group has the item. */
  async #isNeeded({ job, item = 0, finished, items }: Running, ranMs: number): Promise<boolean> {
    const scope = ranMs < longRunMsMin + startingMs ? 'runnable' : 'job';
    const reply = await this.context.ask(ledgerContract.listUndecided, {
      job,
      from: item,
      end: item + 1,
      max: 1,
      scope,
    });
    const [span] = reply.ok ? reply.value.body.undecided : [];
    // A later round or a split vote may have replaced the part.
    return finished < items && span?.round === 0 && !span.votes?.split;
  }

  #isOvertaken({ job, record, item = 0, itemSinceMs }: ObservedRun, ranMs: number): boolean {
    const resumedStep = this.#resumed.get(record)?.find((one) => one.item === item)?.step ?? 0;
    const foreignStep = this.#foreignSteps.get(`${job} ${item}`) ?? -Infinity;
    return resumedStep + ranMs - itemSinceMs <= foreignStep + leadMsMax;
  }
}
