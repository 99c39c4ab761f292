// The executor service: runs claimed parts in sandboxes. It prefetches their input, waits for a
// worker that the donor allows, and stops them the moment the donor returns.
import { assert } from '../../lib/assert.ts';
import type { JobId, RecordId } from '../../lib/ids.ts';
import { FaultError } from '../../lib/outcome.ts';
import { executorContract } from '../../protocol/contracts/executor.ts';
import { ledgerContract, type JobSummary } from '../../protocol/contracts/ledger.ts';
import { resourcesContract } from '../../protocol/contracts/resources.ts';
import type { Layer } from '../../lib/wasi/syscall-layer-types.ts';
import type { Pace } from '../../protocol/sandbox/sandbox-types.ts';
import { Timer } from '../../runtime/timer.ts';
import { WithBuffers, type ServiceFactory } from '../../service.ts';
import { MigrationPrefetch } from './migration-prefetch.ts';
import { runDepsOfCheck } from './check-deps.ts';
import { jobDataDepsOf } from './job-data-deps.ts';
import { createLocalRuns } from './local-run-handlers.ts';
import { blobBuffersOf, describeBlobs, describeItemState } from './run-replies.ts';
import { Run, type RunDeps } from './run.ts';
import { SandboxPool } from './sandbox-pool.ts';
import { SharedCores } from './shared-cores.ts';
import { runsToAdmit, runsToEvict, type RunTicket } from './run-admission.ts';
import { JobDataSource } from './job-data-source.ts';

/** Waiting and running together. A tab claims far fewer ahead. */
export const runsMax = 256;
const publishEveryMs = 200;
const takedownJobsMax = 256;

interface RunEntry {
  readonly run: Run;
  admit: (() => void) | undefined;
  isPreempted?: true;
}

export const executorService: ServiceFactory<typeof executorContract> = (context) => {
  const { platform } = context;
  const { clock } = platform;
  let pace: Pace = { shareOfTime: 100, probe: false };
  const newPool = () =>
    new SandboxPool(
      platform.sandbox,
      clock,
      () => pace,
      (measurement) =>
        context.tell(resourcesContract, 'probes', 'insert', measurement, context.self.peer),
    );
  const [pool, comparators] = [newPool(), newPool()];
  const source = new JobDataSource(context);
  const entries = new Map<number, RunEntry>();
  const localRuns = createLocalRuns(platform, (object) => source.shared(object));
  /** The current system call layers of each job. */
  const layers = new Map<JobId, readonly Layer[]>();
  /** How often each job's code crashed a sandbox while running alone; most recent last. */
  const takedowns = new Map<JobId, number>();
  let nextId = 1;
  let allowed = 0;
  let isFinishing = false;
  /** In order of starting and of arrival, respectively. */
  let running: readonly RunTicket[] = [];
  let waiting: readonly RunTicket[] = [];
  const publishTimer = new Timer(clock, () => publish());
  let publishedAt = -Infinity;

  const publish = () => {
    publishTimer.cancel();
    publishedAt = clock.now();
    const runs = [...entries.values()].map(({ run }) => run.status());
    const count = (phase: string) => runs.filter((run) => run.phase === phase).length;
    context.publish('running', { running: runs });
    const workers = {
      claimed: runs.length,
      running: count('running'),
      stopping: count('stopping'),
    };
    context.tell(resourcesContract, 'activity', 'update', { workers }, context.self.peer);
  };
  const changed = (immediately: boolean) => {
    if (immediately) return publish();
    const waitMs = publishedAt + publishEveryMs - clock.now();
    if (waitMs <= 0) return publish();
    publishTimer.start(waitMs);
  };

  const cores = new SharedCores(clock, {
    running: () => running.map(({ id }) => entries.get(id)!.run.request.job),
    isWaiting: () => waiting.length > 0,
    preempt: () => {
      const entry = entries.get(running.at(-1)!.id)!;
      entry.isPreempted = true;
      entry.run.stop('An app needs the core.');
    },
    changed: () => admit(),
  });
  const admit = () => {
    cores.schedule();
    for (const ticket of runsToAdmit({ allowed: cores.forJobs, running, waiting })) {
      waiting = waiting.filter(({ id }) => id !== ticket.id);
      running = [...running, ticket];
      assert(running.length + cores.leased <= allowed, 'a run starts only on a free core');
      entries.get(ticket.id)?.admit?.();
    }
    // An app that let a run go first now has to wait for that run.
    cores.schedule();
  };
  const leave = (run: Run) => {
    const { id } = run;
    const { computedMs, heldMs } = run.takeTimes();
    if (running.some((ticket) => ticket.id === id)) cores.vacate(computedMs, heldMs);
    if (entries.get(id)?.isPreempted && !run.hasProgressed) cores.backOff(run.request.job);
    running = running.filter((ticket) => ticket.id !== id);
    waiting = waiting.filter((ticket) => ticket.id !== id);
    admit();
  };
  /**
   * Runs synchronously when the resource state is published: whatever must stop is dead when it
   * returns.
   */
  const allow = (count: number, why: string) => {
    const isReduced = count < allowed;
    allowed = count;
    cores.limit(allowed, pace.shareOfTime);
    // Apps release their surplus leases themselves.
    const retained = Math.min(allowed, Math.max(1, allowed - cores.leased));
    for (const ticket of runsToEvict({ allowed: retained, running, waiting }))
      entries.get(ticket.id)?.run.stop(why);
    // Runs that are still fetching would only end up waiting.
    if (allowed === 0) for (const { run } of entries.values()) run.stop(why);
    if (isReduced) {
      prefetch.clear();
      pool.killIdle();
      comparators.killIdle();
    }
    // The warm frame is closed too: while any frame lives, their shared process may keep computing.
    platform.sandbox.warm(allowed > 0);
    if (allowed === 0) source.clearCaches();
    admit();
  };

  /** Runs without a worker have not started, so stopping them loses nothing. */
  const stopWaiting = (why: string) => {
    const begun = new Set(running.map(({ id }) => id));
    for (const { run } of entries.values()) if (!begun.has(run.id)) run.stop(why);
  };

  const runOf = (record: RecordId) =>
    [...entries.values()].find(({ run }) => run.request.record === record)?.run;

  const layersChanged = (jobs: readonly JobSummary[]) => {
    const before = new Map(layers);
    layers.clear();
    for (const job of jobs) if (job.layers !== undefined) layers.set(job.id, job.layers);
    for (const { run } of entries.values()) {
      const now = layers.get(run.request.job);
      if (now !== undefined && JSON.stringify(now) !== JSON.stringify(before.get(run.request.job)))
        run.setLayers(now);
    }
  };

  const deps: RunDeps = {
    clock,
    pool,
    ...jobDataDepsOf(source),
    layers: (job) => layers.get(job),
    state: async (object) => prefetch.take(object) ?? source.state(object),
    enter: (run, alone) =>
      new Promise((resolve) => {
        const entry = entries.get(run.id)!;
        entry.admit = resolve;
        waiting = [...waiting, { id: run.id, alone }];
        admit();
      }),
    recordCrash: (job) => {
      const times = (takedowns.get(job) ?? 0) + 1;
      takedowns.delete(job);
      takedowns.set(job, times);
      if (takedowns.size > takedownJobsMax) takedowns.delete(takedowns.keys().next().value!);
      return times;
    },
    leave,
    changed,
    log: (job, index, text) => context.publish('logs', { job, index, text }),
  };
  const prefetch: MigrationPrefetch = new MigrationPrefetch(deps);

  return {
    contract: executorContract,
    handlers: {
      runs: {
        submit: async ({ job, record, ranges, saved, check }) => {
          if (entries.size >= runsMax)
            throw new FaultError('overloaded', `This tab already has ${runsMax} parts to run.`);
          if (allowed === 0 || isFinishing)
            return {
              ended: 'stopped',
              message: 'This tab does not allow computing now.',
              workerMs: 0,
              interrupted: null,
              blobs: [],
              saved: null,
            };
          const run = new Run(
            nextId++,
            { job, record, ranges, ...(saved && { saved }) },
            check ? runDepsOfCheck(check, ranges[0]!, deps, comparators) : deps,
          );
          entries.set(run.id, { run, admit: undefined });
          changed(true);
          try {
            const { blobs, saved: left, ...result } = await run.result();
            const buffers = blobBuffersOf(blobs);
            return new WithBuffers(
              {
                ...result,
                blobs: describeBlobs(blobs),
                saved: describeItemState(left, buffers.length),
              },
              [...buffers, ...(left?.pieces ?? [])],
            );
          } finally {
            entries.delete(run.id);
            changed(true);
            // Prestarting uses a core that is not accounted for, so it needs one that is idle and
            // donated in full.
            if (entries.size < cores.forJobs && pace.shareOfTime === 100 && !isFinishing)
              pool.prestart();
          }
        },
        query: () => ({ running: [...entries.values()].map(({ run }) => run.status()) }),
        update: ({ record, end }) => {
          const shortened = runOf(record)?.shorten(end);
          if (shortened === undefined) throw notRunning();
          changed(true);
          return { end: shortened };
        },
        delete: ({ records }) => {
          for (const { run } of entries.values()) {
            if (records === null || records.includes(run.request.record))
              run.stop('The run was cancelled.');
          }
          return {};
        },
      },
      cores: {
        create: ({ lease }) => cores.acquire(lease).then(() => ({})),
        delete: ({ lease }) => {
          cores.release(lease);
          return {};
        },
      },
      finished: {
        delete: ({ record }) => {
          const blobs = runOf(record)?.takeFinished();
          if (blobs === undefined) throw notRunning();
          return new WithBuffers({ blobs: describeBlobs(blobs) }, blobBuffersOf(blobs));
        },
      },
      states: {
        create: async ({ job, objects }) => {
          if (running.length >= allowed)
            throw new FaultError('refused', 'This tab has no free worker.');
          await prefetch.prefetch(job, objects);
          return {};
        },
        get: async ({ record }) => {
          const run = runOf(record);
          if (run === undefined) throw notRunning();
          const saved = await run.save();
          return new WithBuffers({ saved: describeItemState(saved, 0) }, saved?.pieces ?? []);
        },
      },
      ...localRuns.handlers,
    },
    start() {
      context.watch(resourcesContract, 'state', ({ workersAllowed, finishing, reason, limits }) => {
        pace = { shareOfTime: limits.shareOfTime, probe: limits.whenBusy === 'yield' };
        allow(workersAllowed, reason.sentence);
        isFinishing = finishing;
        if (finishing) stopWaiting(reason.sentence);
        for (const { run } of entries.values())
          run.stopAtCheckpoint(finishing ? reason.sentence : '');
      });
      context.watch(ledgerContract, 'jobs', ({ jobs }) => layersChanged(jobs));
      publish();
      context.scope.defer(() => {
        allow(0, 'The tab is closing.');
        // Unlike `stop`, this does not wait for stoppable items to save their state.
        for (const { run } of entries.values()) run.kill('The tab is closing.');
        localRuns.killAll();
        cores.stop();
      });
    },
  };
};

const notRunning = () => new FaultError('not-found', 'The part is not running in this tab.');
