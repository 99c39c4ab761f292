// Gathers what `refusalOf` needs to know of this tab, and so tells which jobs it may run, or why none.
import type { IdentityId, JobId } from '../../../../lib/ids.ts';
import type { MemoryShortfall } from '../../../../protocol/jobs/activity.ts';
import type { TrafficAllowance } from '../../../../lib/traffic-allowance.ts';
import type { Platform } from '../../../../platform/ports.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';
import type { ScopedBus } from '../../../../platform/service.ts';
import { awaitsInput, hasUndecidedItems, isJobActive } from '../job-predicates.ts';
import { commitsMax } from '../planning/claims.ts';
import type { DonorJob } from '../planning/donor-state.ts';
import { refusalOf, type Refusal } from '../selection/eligibility.ts';
import type { JobBackoff } from '../selection/job-backoff.ts';
import type { CoreTurns } from '../selection/core-turns.ts';
import { patienceMs } from '../timing.ts';
import type { ClaimedPart } from './claimed-part.ts';
import type { ClaimedParts } from './claimed-parts.ts';
import type { DonorView } from './donor-view.ts';
import type { MemoryBudget } from './memory-budget.ts';

/** The results of this many submitters may wait for storage, each with `commitsMax` parts. */
const stalledSubmittersMax = 4;

const noWork = 'No work is available right now.';

/** Each continues "The waiting jobs". */
const exclusionPhrases: Partial<Record<Refusal['code'], string>> = {
  'job-memory': 'need more than your maximum memory',
  'not-chosen': 'are excluded by your settings',
  'other-math': 'need another browser',
  voided: 'refuse this machine’s results',
  'ledger-full': 'have no room for its results',
};

function describeExclusions(codes: readonly Refusal['code'][]): string {
  if (codes.every((code) => code === 'not-chosen'))
    return 'Your settings exclude all waiting jobs.';
  const phrases = [...new Set(codes)].flatMap((code) => exclusionPhrases[code] ?? []);
  return phrases.length === 0 ? '' : `The waiting jobs ${phrases.join(', or ')}.`;
}

export class JobGate {
  /** The submitters whose latest run here was long. */
  readonly #longRunners = new Set<IdentityId>();
  /** What a part of each job would have downloaded, if it was returned for that reason. */
  readonly #downloadBytes = new Map<JobId, number>();

  constructor(
    private readonly bus: ScopedBus & {
      readonly traffic: TrafficAllowance;
      readonly platform: Pick<Platform, 'sandbox'>;
    },
    private readonly view: DonorView,
    private readonly parts: ClaimedParts,
    private readonly memory: MemoryBudget,
    private readonly backoff: JobBackoff,
    private readonly turns: CoreTurns,
  ) {}

  onRunEnded({ job: { manifest }, stopCause }: ClaimedPart, workerMs: number): void {
    if (workerMs >= patienceMs) this.#longRunners.add(manifest.submitter);
    else if (stopCause === undefined) this.#longRunners.delete(manifest.submitter);
  }

  /** The job is left to others until the donor may download this much. */
  onAllowanceExceeded(job: JobId, downloadBytes: number): void {
    this.#downloadBytes.set(job, downloadBytes);
  }

  /** The active jobs, as the planner sees them. */
  jobs(): DonorJob[] {
    const active = [...this.view.jobs.values()].filter(isJobActive);
    for (const submitter of this.#longRunners)
      if (!active.some((job) => job.manifest.submitter === submitter && hasUndecidedItems(job)))
        this.#longRunners.delete(submitter);
    for (const job of this.#downloadBytes.keys())
      if (!this.view.jobs.has(job)) this.#downloadBytes.delete(job);
    return active.map((summary) => ({
      summary,
      refusal: this.#refusalOf(summary),
      partsMax: this.memory.partsMax(summary.id, this.view.workers),
      isAllocated: this.view.allocated(summary.id) !== false,
      hasLongRuns: this.#longRunners.has(summary.manifest.submitter),
      turnsMs: this.turns.agesMsOf(summary.id, this.bus.scope.now()),
      hasRevokedTurn: this.turns.hasRevoked(summary.id),
    }));
  }

  /** Whether the donor has excluded the job, or allows less memory than it needs. */
  declines(id: JobId): boolean {
    const job = this.view.jobs.get(id);
    return job !== undefined && this.#refusalOf(job)?.kind === 'excluded';
  }

  /** Whether this tab would take a part of the job that it was given. */
  mayStart(job: JobSummary | undefined): job is JobSummary {
    return job !== undefined && (this.#refusalOf(job)?.kind ?? 'busy') === 'busy';
  }

  /** Such a part may wait for days, so it must not keep the tab from other submitters' jobs. */
  awaitsStorage({ job, state }: ClaimedPart): boolean {
    return state.kind === 'committing' && this.backoff.get(job.id)?.code === 'no-storage';
  }

  /**
   * Tells the donor why no job runs here; '' while one does. It leaves the machine's reasons to the
   * resource state, which it would contradict for a moment whenever that changes.
   */
  idleReason(hasWaitingParts: boolean): string {
    const { jobs, resources, workers } = this.view;
    if (resources === undefined) return 'This tab is still starting.';
    if (this.parts.size > 0) return '';
    const active = [...jobs.values()].filter(isJobActive);
    if (active.length === 0)
      return [...jobs.values()].some(({ state }) => state === 'paused')
        ? 'All waiting jobs are paused.'
        : 'No job is waiting.';
    const allowed = active.filter(({ id }) => !this.declines(id));
    if (allowed.length === 0)
      return describeExclusions(active.map((job) => this.#refusalOf(job)!.code));
    const waiting = allowed.filter(hasUndecidedItems);
    if (waiting.length > 0 && waiting.every(({ id }) => this.#exceedsAllowance(id)))
      return 'The files of the waiting jobs exceed what is left of your daily download limit.';
    const backoffs = waiting.map(({ id }) => this.backoff.get(id));
    if (backoffs.length === 0)
      return allowed.every(awaitsInput) ? 'The open jobs are waiting for more input.' : noWork;
    if (backoffs.every((backoff) => backoff !== undefined)) return backoffs[0]!.reason;
    if (workers === 0) return '';
    return hasWaitingParts ? 'Requesting a part to work on.' : noWork;
  }

  /** Tells a submitter why nothing of its job runs here. */
  exclusionOf(id: JobId, hasWaitingParts: boolean): Refusal['code'] {
    const job = this.view.jobs.get(id);
    if (job === undefined) return 'not-known';
    const refusal = this.#refusalOf(job, hasUndecidedItems(job));
    if (refusal !== undefined) return refusal.code;
    if (this.parts.size > 0) return 'other-jobs';
    return hasWaitingParts ? 'about-to' : 'none-free';
  }

  memoryShortfallOf(id: JobId): MemoryShortfall | undefined {
    const job = this.view.jobs.get(id);
    return job && this.memory.shortfallOf(job);
  }

  #exceedsAllowance(job: JobId): boolean {
    return (this.#downloadBytes.get(job) ?? -Infinity) > this.bus.traffic.leftBytes('download');
  }

  #refusalOf(job: JobSummary, hasWork = isJobActive(job)): Refusal | undefined {
    const { self, scope } = this.bus;
    const { resources, workers } = this.view;
    const stalled = this.parts.all().filter((part) => this.awaitsStorage(part));
    const own = stalled.filter((part) => part.job.manifest.submitter === job.manifest.submitter);
    const lacksStorage =
      own.length > commitsMax(workers) ||
      stalled.length > stalledSubmittersMax * commitsMax(workers);
    const lacksEngine = this.bus.platform.sandbox.lacksEngine?.(job.manifest.runtime) === true;
    return refusalOf({
      self: self.identity,
      job,
      resources: scope.isClosed ? undefined : resources,
      hasWork,
      backoff:
        this.backoff.get(job.id)?.code ??
        (lacksEngine ? 'no-engine' : lacksStorage ? 'no-storage' : undefined),
      hasOutgrownMemory: this.memory.isOutgrownBy(job.id),
      exceedsAllowance: this.#exceedsAllowance(job.id),
      hasMemory: this.memory.hasRoomFor(job, resources?.limits.memoryMiB ?? 0, workers),
      hasCommitBacklog: this.memory.hasCommitBacklog(job.id, workers, scope.now()),
      claimed: this.parts.size - stalled.length,
    });
  }
}
