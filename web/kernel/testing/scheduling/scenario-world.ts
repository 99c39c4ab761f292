// The facts of a scripted scenario: members, jobs and parts. Each member tracks the load and plans
// with the real code. Nothing happens by itself, so there is no queue, ledger or executor to fake.
import { subtract, type RangeList } from '../../../lib/collections/range-list.ts';
import { recordId, storeId, type JobId, type RecordId } from '../../../lib/ids.ts';
import { longRunMsMin } from '../../../protocol/limits.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import type { RecordView } from '../../../protocol/contracts/queue.ts';
import type { Range } from '../../../protocol/schemas.ts';
import { hexNumber } from '../fake-jobs.ts';
import { member } from '../fake-member.ts';
import { isJobActive } from '../../services/scheduler/job-predicates.ts';
import { LoadTracker } from '../../services/scheduler/load/load-tracker.ts';
import type {
  DonorJob,
  DonorState,
  OwnPart,
} from '../../services/scheduler/planning/donor-state.ts';
import type { StewardState } from '../../services/scheduler/planning/plan-steward.ts';
import { Stopwatch } from '../../services/scheduler/stopwatch.ts';

export interface Tab {
  readonly name: string;
  readonly member: Member;
  readonly tracker: LoadTracker;
  readonly waits: { readonly steward: Stopwatch; readonly donor: Stopwatch };
  /** What differs from an eligible, allocated job. */
  readonly jobs: Map<JobId, Partial<DonorJob>>;
  workers: number;
  /** Workers that serve jobs outside the scenario. */
  occupied: number;
  shedAt: number;
  movedAt: number;
}

export interface Job {
  readonly name: string;
  readonly knownAt: number;
  summary: JobSummary;
  undecided: RangeList;
  allocated: StewardState['allocated'];
  declined: StewardState['declined'];
}

export interface Part {
  readonly record: RecordId;
  readonly job: Job;
  range: Range;
  owner: Tab | null;
  phase: 'waiting' | 'lost' | 'queued' | 'running' | 'paused' | 'committing';
  startedAt: number;
  finished: number;
  isRecorded: boolean;
  wasPreempted: boolean;
  continuesTurn: boolean;
}

export class ScenarioWorld {
  now = 0;
  tabs: Tab[] = [];
  readonly jobs: Job[] = [];
  parts: Part[] = [];
  #ids = 0;
  #records = 0;

  addTab(name: string): Tab {
    const base = member(++this.#ids, 0);
    const tab: Tab = {
      name,
      member: base,
      tracker: new LoadTracker(base.peer, { now: () => this.now }),
      waits: { steward: new Stopwatch(), donor: new Stopwatch() },
      jobs: new Map(),
      workers: 1,
      occupied: 0,
      shedAt: -Infinity,
      movedAt: -Infinity,
    };
    this.tabs.push(tab);
    return tab;
  }

  addPart(job: Job, range: Range): Part {
    const part: Part = {
      record: recordId(hexNumber(++this.#records)),
      job,
      range,
      owner: null,
      phase: 'waiting',
      startedAt: this.now,
      finished: 0,
      isRecorded: true,
      wasPreempted: false,
      continuesTurn: false,
    };
    this.parts.push(part);
    return part;
  }

  decide(job: Job, range: Range): void {
    job.undecided = subtract(job.undecided, [range]);
    job.summary = { ...job.summary, committed: job.summary.committed + range[1] - range[0] };
    const isDecided = (part: Part) => subtract([part.range], job.undecided).length > 0;
    this.parts = this.parts.filter((part) => part.job !== job || !isDecided(part));
  }

  /** Shows every member the present facts. */
  survey(): void {
    const members = this.tabs.map((tab) => this.#memberOf(tab));
    for (const { tracker, workers } of this.tabs) {
      tracker.ownWorkers = workers;
      tracker.waiting = this.parts.filter(({ phase }) => phase === 'waiting').length;
      tracker.setMembers(members);
      for (const job of this.jobs)
        tracker.onSurvey(job.summary.id, {
          undecided: job.undecided.map((range) => ({ range, round: 0, failedBy: [] })),
          records: this.parts.filter((part) => part.job === job).map((part) => this.#viewOf(part)),
          partItemsMin: 1,
          itemMsMax: job.summary.manifest.itemMs,
        });
    }
  }

  stewardStateOf(tab: Tab, job: Job, isSubmitting: boolean): StewardState {
    const { summary, allocated, declined } = job;
    return {
      summary,
      batches: [{ batch: null, first: 0, input: summary.manifest.input }],
      isSubmitting,
      knownMs: this.now - job.knownAt,
      waitedMs: tab.waits.steward.elapsedMs(this.now),
      allocated,
      declined,
    };
  }

  donorStateOf(tab: Tab): DonorState {
    const usual = {
      refusal: undefined,
      partsMax: Infinity,
      isAllocated: true,
      hasLongRuns: false,
      turnsMs: [],
      hasRevokedTurn: false,
    };
    return {
      workers: tab.workers,
      parts: this.parts.filter(({ owner }) => owner === tab).map((part) => this.#ownPartOf(part)),
      jobs: this.jobs
        .filter(({ summary }) => isJobActive(summary))
        .map(({ summary }) => ({ summary, ...usual, ...tab.jobs.get(summary.id) })),
      mayClaim: tab.tracker.waiting > 0,
      claimsInFlight: [],
      waitedMs: tab.waits.donor.elapsedMs(this.now),
      sinceShedMs: this.now - tab.shedAt,
      sinceMoveMs: this.now - tab.movedAt,
    };
  }

  #memberOf(tab: Tab): Member {
    const parts = this.parts.filter(({ owner, phase }) => owner === tab && phase !== 'paused');
    const offer = tab.member.offer!;
    const claimed = parts.length + tab.occupied;
    const sandbox = { ...offer.sandbox, workersAllowed: tab.workers, claimed };
    return { ...tab.member, offer: { ...offer, sandbox } };
  }

  #viewOf({ record, range, owner, phase, startedAt, isRecorded }: Part): RecordView {
    const isLong = phase === 'running' && (!isRecorded || this.now - startedAt >= longRunMsMin);
    return {
      record,
      range: [...range],
      round: 0,
      lineage: '',
      holders: isRecorded ? [storeId(hexNumber(0, 32))] : [],
      state: phase === 'waiting' || phase === 'lost' ? phase : 'claimed',
      owner: owner?.member.peer ?? null,
      ...((isLong || phase === 'paused') && { run: phase as 'running' | 'paused' }),
    };
  }

  #ownPartOf(part: Part): OwnPart {
    const { record, job, range, phase, startedAt, finished, wasPreempted, continuesTurn } = part;
    const ranMs = phase === 'queued' ? 0 : this.now - startedAt;
    return {
      record,
      job: job.summary,
      phase: phase as OwnPart['phase'],
      items: range[1] - range[0],
      finished,
      ranMs,
      wasPreempted,
      continuesTurn,
    };
  }
}
