// Records what this tab's time goes to besides computing, job by job, and attaches that to the job's
// next result. So it costs no events of its own, and what follows a donor's last result is not reported.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { countItems, subtract, takeLast } from '../../../lib/collections/range-list.ts';
import { makePeerId, type JobId } from '../../../lib/ids.ts';
import type { Clock } from '../../../platform/ports.ts';
import { computeTimeByDonor } from '../../../protocol/checkpoints/checkpoint.ts';
import { longestPhases, type AbandonedRun, type Phase } from '../../../protocol/jobs/phases.ts';
import type { CollectedBlob } from './result-collector.ts';
import type { Run, RunResult } from './run.ts';

const jobsMax = 16;
/** A run always spends a little on passing items and results between page and sandbox. */
const overheadShareMin = 0.1;
/** Even on a slow machine, passing them takes no longer than this. */
const transferMsPerItemMax = 0.1;
const transferBytesPerMsMin = 20_000;

export type TimedBlob = CollectedBlob & { readonly phases: Phase[] };

export interface Capacity {
  /** How many workers the donor allows now. */
  readonly workers: number;
  /** Whether the donor's limit makes cores rest between items. */
  readonly rests: boolean;
  /** How many of the workers apps hold. */
  readonly leased: number;
}

/** Closed phases, by the wall clock, and the one that is still going on. */
class PhaseLog {
  #closed: Phase[] = [];
  #open: { readonly kind: Phase['kind']; readonly start: number } | undefined;

  add(...phases: Phase[]): void {
    this.#closed = longestPhases([...this.#closed, ...phases]);
  }

  enter(kind: Phase['kind'] | undefined, now: number): void {
    if (kind === this.#open?.kind) return;
    if (this.#open !== undefined) this.add({ ...this.#open, ms: now - this.#open.start });
    this.#open = kind && { kind, start: now };
  }

  /** Removes and returns everything up to `now`. */
  take(now: number): Phase[] {
    const kind = this.#open?.kind;
    this.enter(undefined, now);
    this.enter(kind, now);
    return this.#closed.splice(0);
  }
}

interface JobTimes {
  readonly log: PhaseLog;
  /** The most workers that the job has had at once. */
  workersMax: number;
}

interface RunTimes {
  readonly log: PhaseLog;
  readonly begunAt: number;
  /** When its sandbox had started. */
  readyAt?: number | undefined;
  /** The part of its `workerMs` that earlier blobs explain. */
  reportedMs: number;
  /** An earlier run of the same items. Only a run with a result reports it, so that only one does. */
  predecessor: Phase[];
}

export class PhaseRecorder {
  readonly #jobs = new Map<JobId, JobTimes>();
  readonly #runs = new Map<Run, RunTimes>();

  constructor(
    private readonly clock: Clock,
    private readonly capacity: () => Capacity,
  ) {}

  begin(run: Run, abandoned: AbandonedRun | undefined): void {
    const { job } = run.request;
    const times = this.#jobs.get(job) ?? { log: new PhaseLog(), workersMax: 0 };
    this.#jobs.delete(job);
    evictOldest(this.#jobs.set(job, times), jobsMax);
    const predecessor = abandoned && {
      kind: 'lost' as const,
      start: this.#now - abandoned.startedAgoMs,
      ms: abandoned.ms,
      of: abandoned.owner,
    };
    this.#runs.set(run, {
      log: new PhaseLog(),
      begunAt: this.#now,
      reportedMs: 0,
      predecessor: predecessor ? [predecessor] : [],
    });
    this.observe();
  }

  /** Call whenever a run or the capacity has changed. */
  observe(): void {
    const now = this.#now;
    for (const [run, times] of this.#runs) {
      times.log.enter(standstillOf(run), now);
      if (run.activity === 'starting') times.readyAt = undefined;
      else if (run.activity === 'computing') times.readyAt ??= now;
    }
    const { workers, rests, leased } = this.capacity();
    const runs = [...this.#runs.keys()];
    const running = runs.filter(({ phase }) => phase === 'running');
    const fetching = runs.filter(({ phase }) => phase === 'fetching');
    const busy = running.length + leased;
    for (const [job, times] of this.#jobs) {
      const isOwn = ({ request }: Run) => request.job === job;
      const own = running.filter(isOwn).length;
      times.workersMax = Math.max(times.workersMax, own);
      const isShort = own < times.workersMax;
      let kind: Phase['kind'] | undefined;
      if (busy < workers && fetching.some(isOwn))
        kind = fetching.filter(isOwn).some(loadsRuntime) ? 'startup' : 'transfer';
      else if (isShort && (rests || workers < times.workersMax)) kind = 'paused';
      else if (isShort && busy > own) kind = 'otherJobs';
      times.log.enter(kind, now);
    }
  }

  /** Adds the phases so far to results of the run. */
  attach(run: Run, blobs: readonly CollectedBlob[]): TimedBlob[] {
    if (blobs.length === 0) return [];
    const times = this.#runs.get(run)!;
    const own = times.log.take(this.#now);
    times.reportedMs += msIn(own, 'startup') + tookMsOf(blobs);
    const ofJob = this.#jobs.get(run.request.job)?.log.take(this.#now) ?? [];
    const phases = [...times.predecessor.splice(0), ...own, ...ofJob];
    const blobOf = ({ start }: Phase) =>
      blobs.find(({ endedAt }) => start < endedAt) ?? blobs.at(-1);
    return blobs.map((blob) => ({
      ...blob,
      phases: longestPhases([
        ...phases.filter((phase) => blobOf(phase) === blob),
        ...inheritedPhases(run, blob, times.begunAt),
      ]).map((phase) => ({
        ...phase,
        start: phase.start - Math.round(blob.endedAt),
      })),
    }));
  }

  /** Like `attach`, for the last results. Without any, the phases wait for another run's. */
  end(run: Run, result: RunResult): TimedBlob[] {
    const times = this.#runs.get(run)!;
    const own = times.log.take(this.#now);
    const log = this.#jobs.get(run.request.job)?.log;
    // Nobody commits the results of a check, although it has worked for the job.
    const blobs = isCheck(run) ? [] : result.blobs;
    log?.add(...this.#unreported(run, result, own, tookMsOf(blobs)));
    if (blobs.length > 0) times.log.add(...own);
    else log?.add(...own.map(withoutResult));
    const timed = this.attach(run, blobs);
    this.#runs.delete(run);
    this.observe();
    return blobs.length > 0 ? timed : result.blobs.map((blob) => ({ ...blob, phases: [] }));
  }

  /** The time for which the run has held its worker, and that neither results nor start-up explain. */
  #unreported(run: Run, result: RunResult, own: readonly Phase[], tookMs: number): Phase[] {
    const { readyAt = this.#now, reportedMs } = this.#runs.get(run)!;
    const lostMs = Math.round(result.interrupted?.ranMs ?? 0);
    const ms = Math.round(result.workerMs - reportedMs - msIn(own, 'startup') - tookMs - lostMs);
    const held = subtract(
      [[readyAt, this.#now]],
      own.map(({ start, ms: length }) => [start, start + length]),
    );
    const lost = takeLast(held, lostMs);
    const as = (kind: Phase['kind'], ranges: typeof held) =>
      ranges.map(([start, end]) => ({ kind, start, ms: end - start }));
    const phases = as('lost', lost);
    if (result.saved !== undefined || isCheck(run))
      return [...phases, ...as('saved', takeLast(subtract(held, lost), ms))];
    if (ms < overheadShareMin * result.workerMs || run.hasCrashed) return phases;
    if (this.capacity().rests) return [...phases, { kind: 'paused', start: readyAt, ms }];
    // An overloaded machine stalls runs too. What the data cannot explain has no known cause.
    const transferMs = Math.min(ms, Math.round(run.inputWaitMs) + transferMsMaxOf(result.blobs));
    return [...phases, { kind: 'transfer', start: readyAt, ms: transferMs }];
  }

  get #now(): number {
    return Math.round(this.clock.wall());
  }
}

const isCheck = ({ request }: Run): boolean => !request.isPausable;

/** The work in the checkpoints that the blob's items resumed from, back to back until `end`. */
function inheritedPhases({ receipts }: Run, { range }: CollectedBlob, end: number): Phase[] {
  const shares = [...receipts].flatMap(([item, ends]) =>
    range[0] <= item && item < range[1] ? computeTimeByDonor(ends) : [],
  );
  let start = end;
  return shares.toReversed().map(({ by, ms: claimedMs }) => {
    // An absurd claim must not make this tab's result invalid.
    const ms = Math.min(claimedMs, start);
    start -= ms;
    // A checkpoint names its donor, but not the tab.
    return { kind: 'saved', start, ms, of: makePeerId(by, new Uint8Array(8)) };
  });
}

/** Unlike the job's data, this download is nothing that its submitter could make smaller. */
const loadsRuntime = ({ loading }: Run): boolean => loading?.what === 'runtime';

function standstillOf({ activity, phase }: Run): Phase['kind'] | undefined {
  if (activity === 'starting') return 'startup';
  return activity === 'suspended' || phase === 'paused' ? 'suspended' : undefined;
}

/** Another run's event will carry the phase, and that run did not stand still. */
const withoutResult = (phase: Phase): Phase => ({
  ...phase,
  kind: phase.kind === 'startup' ? 'wastedStartup' : 'paused',
});

const msIn = (phases: readonly Phase[], kind: Phase['kind']): number =>
  phases.reduce((sum, phase) => sum + (phase.kind === kind ? phase.ms : 0), 0);

const tookMsOf = (blobs: readonly CollectedBlob[]): number =>
  blobs.reduce((sum, { tookMs }) => sum + tookMs, 0);

function transferMsMaxOf(blobs: readonly CollectedBlob[]): number {
  const items = countItems(blobs.map(({ range }) => range));
  const size = blobs.reduce(
    (sum, { used, bytes }) => sum + (used.inputBytes ?? 0) + bytes.length,
    0,
  );
  return Math.round(items * transferMsPerItemMax + size / transferBytesPerMsMin);
}
