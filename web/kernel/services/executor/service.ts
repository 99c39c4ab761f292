// The executor service: runs claimed parts in sandboxes. It prefetches their input, waits for a
// worker that the donor allows, and pauses or stops them the moment the donor returns.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { JobId } from '../../../lib/ids.ts';
import { FaultError } from '../../../lib/outcome.ts';
import { executorContract } from '../../../protocol/contracts/executor.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import type { Layer } from '../../../protocol/jobs/syscall-layer-types.ts';
import type { Pace } from '../../../protocol/sandbox/sandbox-types.ts';
import { AwakeClock } from '../../../platform/runtime/awake-clock.ts';
import { WithBuffers, type ServiceFactory } from '../../../platform/service.ts';
import { MigrationPrefetch } from './migration-prefetch.ts';
import { runDepsOfCheck } from './check-deps.ts';
import { excessDownloadOf } from './download-size.ts';
import { EngineSwarm } from './engine-swarm.ts';
import { jobDataDepsOf } from './job-data-deps.ts';
import { createLocalRuns } from './local-run-handlers.ts';
import { mayPauseRuns } from './pause-policy.ts';
import { PhaseRecorder } from './phase-recorder.ts';
import { blobBuffersOf, describeBlobs, describeItemState } from './run-replies.ts';
import type { RunDeps } from './run-deps.ts';
import { Run } from './run.ts';
import { SandboxPool } from './sandbox-pool.ts';
import { JobDataSource } from './job-data-source.ts';
import { ItemTimeMeter } from './item-time-meter.ts';
import { RunPublisher } from './run-publisher.ts';
import { RunQueue } from './run-queue.ts';
import { needsOtherBrowser } from './other-browsers.ts';
import { SharedMemory } from './shared-memory.ts';

/** Waiting and running together. A tab claims far fewer ahead. */
const runsMax = 256;
const takedownJobsMax = 256;

export const executorService: ServiceFactory<typeof executorContract> = (context) => {
  const { platform } = context;
  const { clock } = platform;
  const isWebKit = platform.sandbox.webKit?.() !== undefined;
  let pace: Pace = { shareOfTime: 100, probe: false };
  let publishedMemory = '';
  const memory: SharedMemory = new SharedMemory(
    context.scope,
    () => runs.all(),
    () => {
      runs.admit();
      const { state } = memory;
      if (JSON.stringify(state) === publishedMemory) return;
      publishedMemory = JSON.stringify(state);
      context.publish('memory', state);
    },
    isWebKit,
  );
  const newPool = (): SandboxPool =>
    new SandboxPool(
      platform.sandbox,
      clock,
      () => pace,
      () => runs.allowed,
      memory,
      (measurement) =>
        context.tell(resourcesContract.reportContention, measurement, context.self.peer),
    );
  const [pool, comparators] = [newPool(), newPool()];
  const source = new JobDataSource(context);
  const engines = new EngineSwarm(platform, context);
  const runs = new RunQueue(clock, memory);
  const { cores } = runs;
  const publisher = new RunPublisher(context, () => runs.all());
  const itemTimes = new ItemTimeMeter(clock);
  const phases = new PhaseRecorder(clock, () => ({
    workers: runs.usable,
    rests: pace.shareOfTime < 100,
    leased: cores.leased,
  }));
  const localRuns = createLocalRuns(platform, (object) => source.shared(object));
  /** The current system call layers of each job. */
  const layers = new Map<JobId, readonly Layer[]>();
  /** How often each job's code crashed a sandbox while running alone; most recent last. */
  const takedowns = new Map<JobId, number>();
  let nextId = 1;
  let isFinishing = false;
  let softLimit = Infinity;

  /**
   * Runs synchronously when the resource state is published: whatever must stop is dead or pausing
   * when it returns.
   */
  const allow = (count: number, reason: string, mayPause: boolean) => {
    const isReduced = count < runs.allowed;
    const { shareOfTime } = pace;
    runs.limit({
      workers: count,
      softLimit,
      shareOfTime,
      mayPause,
      reason,
    });
    if (isReduced) {
      prefetch.clear();
      pool.killIdle();
      comparators.killIdle();
    }
    // The warm frame is closed too: while any frame lives, their shared process may keep computing.
    platform.sandbox.warm(runs.allowed > 0);
    if (runs.allowed === 0) source.clearCaches();
    runs.admit();
    phases.observe();
  };

  const layersChanged = (jobs: readonly JobSummary[]) => {
    const before = new Map(layers);
    layers.clear();
    for (const job of jobs) if (job.layers !== undefined) layers.set(job.id, job.layers);
    for (const run of runs.all()) {
      const now = layers.get(run.request.job);
      if (now !== undefined && JSON.stringify(now) !== JSON.stringify(before.get(run.request.job)))
        run.setLayers(now);
    }
  };

  const deps: RunDeps = {
    clock: new AwakeClock(clock, () => runs.size > 0),
    pool,
    ...jobDataDepsOf(source),
    excessDownload: (manifest, request) => excessDownloadOf(context, source, manifest, request),
    fetchEngine: platform.sandbox.fetchEngine && engines.fetch.bind(engines),
    leavesToOtherBrowsers: (manifest) => isWebKit && needsOtherBrowser(manifest, engines.members),
    layers: (job) => layers.get(job),
    state: async (object) => prefetch.take(object) ?? source.state(object),
    enter: (run, alone) => runs.enter(run, alone),
    recordCrash: (job) => {
      const times = (takedowns.get(job) ?? 0) + 1;
      takedowns.delete(job);
      takedowns.set(job, times);
      evictOldest(takedowns, takedownJobsMax);
      return times;
    },
    leave: (run) => runs.leave(run),
    requeue: (run) => runs.requeue(run),
    changed: (immediately) => {
      phases.observe();
      if (immediately) publisher.publishNow();
      else publisher.publishSoon();
    },
    log: (job, index, text) => context.publish('logs', { job, index, text }),
  };
  const prefetch: MigrationPrefetch = new MigrationPrefetch(deps);

  return {
    contract: executorContract,
    handlers: {
      run: async ({ job, record, ranges, saved, check, abandoned }) => {
        if (runs.size >= runsMax)
          throw new FaultError('overloaded', `This tab already has ${runsMax} parts to run.`);
        if (runs.allowed === 0 || isFinishing)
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
          { job, record, ranges, ...(saved && { saved }), isPausable: check === undefined },
          check ? runDepsOfCheck(check, ranges[0]!, deps, comparators) : { ...deps, itemTimes },
        );
        runs.add(run);
        phases.begin(run, abandoned);
        publisher.publishNow();
        try {
          const outcome = await run.result();
          const { blobs, saved: left, ...result } = outcome;
          const buffers = blobBuffersOf(blobs);
          return new WithBuffers(
            {
              ...result,
              blobs: describeBlobs(phases.end(run, outcome)),
              saved: describeItemState(left, buffers.length),
            },
            [...buffers, ...(left?.chunks ?? [])],
          );
        } finally {
          runs.delete(run);
          publisher.publishNow();
        }
      },
      listRuns: () => ({ running: runs.all().map((run) => run.status()) }),
      truncateRun: ({ record, end }) => {
        const shortened = runs.find(record)?.shorten(end);
        if (shortened === undefined) throw notRunning();
        publisher.publishNow();
        return { end: shortened };
      },
      stopRuns: ({ records }) => {
        for (const run of runs.all()) {
          if (records === null || records.includes(run.request.record))
            run.stop('The run was cancelled.');
        }
        return {};
      },
      getItemTime: () => ({ itemTime: itemTimes.read() }),
      skipItems: ({ record, ranges }) => {
        const run = runs.find(record);
        if (run === undefined) throw notRunning();
        return { isSpent: run.skip(ranges) };
      },
      leaseCore: ({ lease }) => cores.acquire(lease).then(() => ({})),
      releaseCore: ({ lease }) => {
        cores.release(lease);
        return {};
      },
      reserveMemory: ({ appsMiB }) => memory.reserveForApps(appsMiB).then(() => ({})),
      takeFinishedResults: ({ record }) => {
        const run = runs.find(record);
        const finished = run?.takeFinished();
        if (run === undefined || finished === undefined) throw notRunning();
        const blobs = phases.attach(run, finished);
        return new WithBuffers({ blobs: describeBlobs(blobs) }, blobBuffersOf(blobs));
      },
      getEngineTicket: async (request) => ({
        ticket: await engines.ticketFor(request, request.waitsForChoice),
      }),
      fetchEngineSegment: async (request) =>
        new WithBuffers({}, [await engines.serve(request, request.index)], { isForOthers: true }),
      prefetchState: async ({ job, objects }) => {
        if (!runs.hasFreeWorker) throw new FaultError('refused', 'This tab has no free worker.');
        await prefetch.prefetch(job, objects);
        return {};
      },
      getItemState: async ({ record, kind }) => {
        const run = runs.find(record);
        if (run === undefined) throw notRunning();
        const saved = await run.save(kind);
        return new WithBuffers({ saved: describeItemState(saved, 0) }, saved?.chunks ?? []);
      },
      mergeItemState: ({ record, data, ...merge }, { buffers }) => {
        runs.find(record)?.mergeState({ ...merge, chunk: buffers[data]! });
        return {};
      },
      ...localRuns.handlers,
    },
    start() {
      context.watch(resourcesContract, 'state', (state) => {
        const { workersAllowed, finishing, reason, limits } = state;
        // With a spare core, scouts tell more than probes, and cost the items nothing.
        const probe = limits.whenBusy === 'yield' && limits.cores >= state.coresOfMachine;
        pace = { shareOfTime: limits.shareOfTime, probe };
        softLimit = state.softLimit ?? Infinity;
        memory.limit(limits.memoryMiB);
        platform.sandbox.allowGrace?.(state.state === 'idle');
        allow(workersAllowed, reason.sentence, mayPauseRuns(state));
        isFinishing = finishing;
        if (finishing) runs.stopWaiting(reason.sentence);
        for (const run of runs.all()) run.stopAtCheckpoint(finishing ? reason.sentence : '');
        // A paused run has no events that would refresh its time left.
        if (runs.all().some((run) => run.isPaused)) publisher.publishSoon();
      });
      context.watch(ledgerContract, 'jobs', ({ jobs }) => layersChanged(jobs));
      context.watch(membershipContract, 'view', ({ members }) => (engines.members = members));
      const unwatch = platform.sandbox.watchDownloads?.((bytes) =>
        context.traffic.count('download', bytes),
      );
      if (unwatch !== undefined) context.scope.defer(unwatch);
      publisher.publishNow();
      context.scope.defer(() => {
        allow(0, 'The tab is closing.', false);
        // Unlike `stop`, this does not wait for stoppable items to save their state.
        for (const run of runs.all()) run.kill('The tab is closing.');
        localRuns.killAll();
        cores.stop();
      });
    },
  };
};

const notRunning = () => new FaultError('not-found', 'The part is not running in this tab.');
