// Runs claimed parts in sandboxes: waits for a worker the person allows, fetches ahead, and stops the moment they come back.
import type { JobId, ObjectId, RecordId } from '../../lib/ids.ts';
import { FaultError } from '../../lib/outcome.ts';
import { unpack } from '../../lib/packed.ts';
import { hasTrait } from '../../lib/runtimes.ts';
import { encodeValue } from '../../lib/value-codec.ts';
import type { Cancel } from '../../platform.ts';
import { executorContract } from '../../protocol/contracts/executor.ts';
import { ledgerContract, type JobSummary } from '../../protocol/contracts/ledger.ts';
import { resourcesContract } from '../../protocol/contracts/resources.ts';
import { preloadedModulesOf } from '../../protocol/layer-modules.ts';
import type { Layer } from '../../lib/layer.ts';
import { isStoppable, sharedFilesOf } from '../../protocol/job-manifest.ts';
import type { Pace } from '../../protocol/sandbox.ts';
import type { Range } from '../../protocol/schemas.ts';
import { WithBuffers, type ServiceFactory } from '../../service.ts';
import { Arrival } from './arrival.ts';
import { needsOfCheck } from './check-needs.ts';
import type { CollectedBlob } from './result-collector.ts';
import { Run, type RunNeeds } from './run.ts';
import { SandboxPool, Taking } from './sandbox-pool.ts';
import { SharedCores } from './shared-cores.ts';
import { sharedReader } from './shared-reader.ts';
import { admitted, evicted, type Ticket } from './slots.ts';
import { Source } from './source.ts';
import type { SavedHere } from './states.ts';
import { atOnceMax, evaluate, listOfPacks } from './evaluation.ts';
import { runTrial } from './trial.ts';

/** Waiting and running together: what a tab claims ahead is far below. */
export const runsMax = 256;
const publishEveryMs = 200;
const takedownJobsMax = 256;

interface Entry {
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
      (reading) => context.tell(resourcesContract, 'probes', 'insert', reading, context.self.peer),
    );
  const [pool, comparators] = [newPool(), newPool()];
  const source = new Source(context);
  const entries = new Map<number, Entry>();
  /** Sandboxes that run the person's own code outside of the queue. */
  const ownCode = new Set<Taking>();
  const objectOf = (object: ObjectId) => source.shared(object);
  /** What stands between a job's programs and their machine. */
  const layers = new Map<JobId, readonly Layer[]>();
  /** How often a job's code took down a sandbox that it had for itself; the latest last. */
  const takedowns = new Map<JobId, number>();
  let nextId = 1;
  let allowed = 0;
  let finishes = false;
  /** In order of starting, and of asking. */
  let running: readonly Ticket[] = [];
  let waiting: readonly Ticket[] = [];
  let unwatch: Cancel | undefined;
  let unwatchJobs: Cancel | undefined;
  let publishing: Cancel | undefined;
  let publishedAt = -Infinity;

  const publish = () => {
    publishing?.();
    publishing = undefined;
    publishedAt = clock.now();
    const runs = [...entries.values()].map(({ run }) => run.running());
    const count = (phase: string) => runs.filter((run) => run.phase === phase).length;
    context.publish('running', { running: runs });
    const workers = { claimed: runs.length, running: count('running'), stopping: count('stopping') };
    context.tell(resourcesContract, 'activity', 'update', { workers }, context.self.peer);
  };
  const changed = (atOnce: boolean) => {
    if (atOnce) return publish();
    const waitMs = publishedAt + publishEveryMs - clock.now();
    if (waitMs <= 0) return publish();
    publishing ??= clock.after(waitMs, publish);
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
    for (const ticket of admitted({ allowed: cores.forJobs, running, waiting })) {
      waiting = waiting.filter(({ id }) => id !== ticket.id);
      running = [...running, ticket];
      entries.get(ticket.id)?.admit?.();
    }
    // An app that has let a run go first now waits for that run.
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
  /** Runs inside the publication of a change: what must stop is dead when it returns. */
  const allow = (count: number, why: string) => {
    const less = count < allowed;
    allowed = count;
    cores.limit(allowed, pace.shareOfTime);
    // Apps return the leases that are too many.
    const kept = Math.min(allowed, Math.max(1, allowed - cores.leased));
    for (const ticket of evicted({ allowed: kept, running, waiting })) entries.get(ticket.id)?.run.stop(why);
    // Those that still fetch would only wait.
    if (allowed === 0) for (const { run } of entries.values()) run.stop(why);
    if (less) {
      arrival.drop();
      pool.killIdle();
      comparators.killIdle();
    }
    // The warm frame goes with the others: as long as one lives, their common process may go on computing.
    platform.sandbox.warm(allowed > 0);
    if (allowed === 0) source.forget();
    admit();
  };

  /** What has no worker yet has begun nothing. */
  const stopWaiting = (why: string) => {
    const begun = new Set(running.map(({ id }) => id));
    for (const { run } of entries.values()) if (!begun.has(run.id)) run.stop(why);
  };

  const runOf = (record: RecordId) => [...entries.values()].find(({ run }) => run.request.record === record)?.run;

  const layersChanged = (jobs: readonly JobSummary[]) => {
    const before = new Map(layers);
    layers.clear();
    for (const job of jobs) if (job.layers !== undefined) layers.set(job.id, job.layers);
    for (const { run } of entries.values()) {
      const now = layers.get(run.request.job);
      if (now !== undefined && JSON.stringify(now) !== JSON.stringify(before.get(run.request.job))) run.setLayers(now);
    }
  };

  const needs: RunNeeds = {
    clock,
    pool,
    manifest: (job) => source.job(job),
    code: (manifest) => source.code(manifest),
    batches: (job, manifest, range) => source.batches(job, manifest, range),
    reader: (input) => (input.kind === 'range' ? { segment: noInput, sizes: noInput } : source.reader(input.object)),
    // JavaScript and programs that can be stopped read what they want of them, when they want it.
    fetchAhead: (manifest) => {
      const needed = hasTrait(manifest.runtime, 'readsOnDemand')
        ? []
        : sharedFilesOf(manifest).filter(
            ({ role, path }) => role !== 'data' || !isStoppable(manifest) || preloadedModulesOf(manifest).includes(path),
          );
      return source.fetchAhead(needed.map(({ object }) => object));
    },
    layers: (job) => layers.get(job),
    state: async (object) => arrival.take(object) ?? source.state(object),
    shared: (manifest) =>
      sharedReader(
        sharedFilesOf(manifest).map(({ object }) => object),
        objectOf,
      ),
    enter: (run, alone) =>
      new Promise((resolve) => {
        const entry = entries.get(run.id)!;
        entry.admit = resolve;
        waiting = [...waiting, { id: run.id, alone }];
        admit();
      }),
    tookDown: (job) => {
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
  const arrival: Arrival = new Arrival(needs);

  return {
    contract: executorContract,
    handlers: {
      runs: {
        submit: async ({ job, record, ranges, saved, check }) => {
          if (entries.size >= runsMax) throw new FaultError('overloaded', `This tab already has ${runsMax} parts to run.`);
          if (allowed === 0 || finishes)
            return { ended: 'stopped', message: 'No worker may run here now.', workerMs: 0, interrupted: null, blobs: [], saved: null };
          const run = new Run(
            nextId++,
            { job, record, ranges, ...(saved && { saved }) },
            check ? needsOfCheck(check, ranges[0]!, needs, comparators) : needs,
          );
          entries.set(run.id, { run, admit: undefined });
          changed(true);
          try {
            const { blobs, saved: left, ...result } = await run.result();
            const buffers = bytesOf(blobs);
            return new WithBuffers({ ...result, blobs: named(blobs), saved: namedState(left, buffers.length) }, [
              ...buffers,
              ...(left?.pieces ?? []),
            ]);
          } finally {
            entries.delete(run.id);
            changed(true);
            // This uses a core that is not accounted for, so only one that the donor offers in full and that has no work.
            if (entries.size < cores.forJobs && pace.shareOfTime === 100 && !finishes) pool.prestart();
          }
        },
        query: () => ({ running: [...entries.values()].map(({ run }) => run.running()) }),
        update: ({ record, end }) => {
          const shortened = runOf(record)?.shorten(end);
          if (shortened === undefined) throw notRunning();
          changed(true);
          return { end: shortened };
        },
        delete: ({ records }) => {
          for (const { run } of entries.values()) {
            if (records === null || records.includes(run.request.record)) run.stop('The run was called off.');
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
          const blobs = runOf(record)?.take();
          if (blobs === undefined) throw notRunning();
          return new WithBuffers({ blobs: named(blobs) }, bytesOf(blobs));
        },
      },
      states: {
        create: async ({ job, objects }) => {
          if (running.length >= allowed) throw new FaultError('refused', 'No worker is free here.');
          await arrival.expect(job, objects);
          return {};
        },
        get: async ({ record }) => {
          const run = runOf(record);
          if (run === undefined) throw notRunning();
          const saved = await run.save();
          return new WithBuffers({ saved: namedState(saved, 0) }, saved?.pieces ?? []);
        },
      },
      evaluations: {
        submit: async ({ args, values, itemMs, ...program }, call) => {
          if (ownCode.size >= atOnceMax)
            throw new FaultError('overloaded', 'This tab already tries out two things: wait until one has ended.');
          const packs = values.map((index) => {
            const buffer = call.buffers[index];
            if (buffer === undefined) throw new FaultError('malformed', 'A buffer of values is missing.');
            return buffer;
          });
          const taking = new Taking();
          ownCode.add(taking);
          try {
            const { ok, message, data } = await evaluate(
              platform,
              { own: { program, buffers: call.buffers, objectOf }, args: args ?? encodeValue(undefined), list: listOfPacks(packs), itemMs },
              taking,
            );
            return data === null ? { ok, message, data } : new WithBuffers({ ok, message, data: 0 }, [data]);
          } finally {
            ownCode.delete(taking);
          }
        },
      },
      trials: {
        submit: async ({ args, values, indices, itemMs, ...program }, call) => {
          if (ownCode.size >= atOnceMax)
            throw new FaultError('overloaded', 'This tab already tries out two things: wait until one has ended.');
          const packed = unpack(call.buffers[values] ?? noBytes);
          if (packed === undefined || packed.ends.length !== indices.length)
            throw new FaultError('malformed', 'The items to try come as one packed run, a value an index.');
          const taking = new Taking();
          ownCode.add(taking);
          try {
            const { items, logs, ...rest } = await runTrial(
              platform,
              { own: { program, buffers: call.buffers, objectOf }, args, indices, packed, itemMs },
              taking,
            );
            const buffers = items.flatMap(({ data }) => (data === null ? [] : [data]));
            let next = 0;
            return new WithBuffers(
              { ...rest, logs: [...logs], items: items.map((item) => ({ ...item, data: item.data === null ? null : next++ })) },
              buffers,
            );
          } finally {
            ownCode.delete(taking);
          }
        },
      },
    },
    start() {
      unwatch ??= context.watch(resourcesContract, 'state', ({ workersAllowed, finishing, reason, limits }) => {
        pace = { shareOfTime: limits.shareOfTime, probe: limits.whenBusy === 'yield' };
        allow(workersAllowed, reason.sentence);
        finishes = finishing;
        if (finishing) stopWaiting(reason.sentence);
        for (const { run } of entries.values()) run.leave(finishing ? reason.sentence : '');
      });
      unwatchJobs ??= context.watch(ledgerContract, 'jobs', ({ jobs }) => layersChanged(jobs));
      publish();
    },
    stop() {
      unwatch?.();
      unwatchJobs?.();
      unwatch = unwatchJobs = undefined;
      allow(0, 'The tab is closing.');
      // It waits for nothing.
      for (const { run } of entries.values()) run.kill('The tab is closing.');
      for (const taking of ownCode) taking.kill();
      cores.stop();
      publishing?.();
      publishing = undefined;
    },
  };
};

const noBytes = new Uint8Array(0);
const noInput = () => Promise.reject(new FaultError('malformed', 'A job over a range has no input object.'));

const notRunning = () => new FaultError('not-found', 'That part does not run here.');

const bytesOf = (blobs: readonly CollectedBlob[]) => blobs.map(({ bytes }) => bytes);

const pair = ([first, end]: Range): [number, number] => [first, end];

const namedState = (saved: SavedHere | undefined, first: number) =>
  saved === undefined
    ? null
    : {
        item: saved.item,
        step: saved.step,
        before: saved.before,
        inherited: [...saved.inherited],
        data: saved.pieces.map((_, place) => first + place),
      };

/** As they are told beside their bytes. */
const named = (blobs: readonly CollectedBlob[]) =>
  blobs.map(({ range, batch, failed, tookMs, used, hasReceipts }, data) => ({
    used,
    hasReceipts,
    range: pair(range),
    batch: batch,
    failed: failed.map(pair),
    data,
    tookMs,
  }));
