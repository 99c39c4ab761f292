// Builds the `GroupLoad` from what this tab observes.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { JobId, PeerId } from '../../../../lib/ids.ts';
import type { Clock } from '../../../../platform/ports.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import { medianRttMs } from '../../../../protocol/median-rtt.ts';
import { propagationMs } from '../timing.ts';
import type { GroupLoad, MemberLoad } from './group-load.ts';
import type { PartTiming } from './item-times.ts';
import { JobTracker, type Survey } from './job-tracker.ts';

/** How long a tab that has just started or changed groups needs to learn the records. */
export const warmUpMs = 2 * propagationMs;
const firstSeenMax = 4_096;
const unknownJob = new JobTracker().load;

export class LoadTracker {
  /** This tab knows its own workers before its offer shows them. */
  ownWorkers = 0;
  /** As of the queue's last update, or its last reply to a claim. */
  waiting = 0;
  #members: readonly Member[] = [];
  readonly #firstSeenAt = new Map<PeerId, number>();
  readonly #jobs = new Map<JobId, JobTracker>();

  constructor(
    private readonly self: PeerId,
    private readonly clock: Pick<Clock, 'now'>,
  ) {}

  setMembers(members: readonly Member[]): void {
    this.#members = members.filter(({ status }) => status === 'alive');
    for (const { peer } of members)
      if (!this.#firstSeenAt.has(peer)) this.#firstSeenAt.set(peer, this.clock.now());
    evictOldest(this.#firstSeenAt, firstSeenMax);
  }

  retainJobs(isActive: (job: JobId) => boolean): void {
    for (const job of this.#jobs.keys()) if (!isActive(job)) this.#jobs.delete(job);
  }

  onResult(job: JobId, donor: PeerId, timing: PartTiming): void {
    this.#trackerOf(job).onResult(donor, timing, this.clock.now());
  }

  onSurvey(job: JobId, survey: Survey): void {
    this.#trackerOf(job).onSurvey(survey, this.read(), this.clock.now());
  }

  read(): GroupLoad {
    const members = this.#members.map((member) => this.#loadOf(member));
    return {
      self: this.self,
      members,
      workers: members.reduce((sum, { workers }) => sum + workers, 0),
      rttMs: medianRttMs(this.#members),
      waiting: this.waiting,
      job: (id) => this.#jobs.get(id)?.load ?? unknownJob,
    };
  }

  #loadOf({ peer, identity, offer }: Member): MemberLoad {
    const workers = peer === this.self ? this.ownWorkers : (offer?.sandbox.workersAllowed ?? 0);
    const claimed = offer?.sandbox.claimed ?? 0;
    return {
      peer,
      identity,
      workers,
      idle: Math.max(0, workers - claimed),
      claimed,
      memoryMiB: offer?.machine.memoryMiB ?? 0,
      isNew: this.clock.now() - (this.#firstSeenAt.get(peer) ?? -Infinity) < warmUpMs,
    };
  }

  #trackerOf(job: JobId): JobTracker {
    const tracker = this.#jobs.get(job) ?? new JobTracker();
    this.#jobs.set(job, tracker);
    return tracker;
  }
}
