// Allocates members to a job. The job's steward chooses them by their offers, and notifies only the
// members concerned. An allocation is advisory: a member that was not chosen does not claim ahead,
// and the locks decide in any case.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { JobId, PeerId } from '../../../lib/ids.ts';
import { schedulerClient } from '../../../clients/scheduler.ts';
import type { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import type { ServiceContext } from '../../../service.ts';

const updatesPerMessageMax = 256;
/** How long a member that declined a job is not asked again. Its donor may change their mind. */
export const declineCooldownMs = 60_000;

/**
 * Chooses the fewest members that have a worker for each part: first those chosen before, then
 * those with the most spare workers. Members without workers are never chosen.
 */
export function allocateMembers(
  members: readonly Member[],
  parts: number,
  before: ReadonlySet<PeerId>,
): Set<PeerId> {
  const workersOf = ({ status, offer }: Member) =>
    status === 'alive' ? (offer?.sandbox.workersAllowed ?? 0) : 0;
  const spareOf = (member: Member) => workersOf(member) - (member.offer?.sandbox.claimed ?? 0);
  const eligible = members
    .filter((member) => workersOf(member) > 0)
    .toSorted(
      (a, b) =>
        Number(before.has(b.peer)) - Number(before.has(a.peer)) ||
        spareOf(b) - spareOf(a) ||
        (b.offer?.machine.memoryMiB ?? 0) - (a.offer?.machine.memoryMiB ?? 0) ||
        (a.peer < b.peer ? -1 : 1),
    );
  const chosen = new Set<PeerId>();
  let workers = 0;
  for (const member of eligible) {
    if (workers >= parts) break;
    chosen.add(member.peer);
    workers += workersOf(member);
  }
  return chosen;
}

/** The steward's side. */
export class Allocator {
  readonly #allocated = new Map<JobId, { parts: number; peers: ReadonlySet<PeerId> }>();
  readonly #unsent = new Map<PeerId, Map<JobId, boolean>>();
  /** Who has declined a job, and until when they are not asked again. */
  readonly #declined = new Map<JobId, Map<PeerId, number>>();
  #members: readonly Member[] = [];

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly allocations: Allocations,
    /** Whether this tab's donor has excluded the job, or allows less memory than it needs. */
    private readonly declines: (job: JobId) => boolean,
  ) {}

  /**
   * Offers may have changed. Members that no longer allow computing are deallocated immediately.
   */
  setMembers(members: readonly Member[]): void {
    this.#members = members;
    for (const [job, { parts, peers }] of this.#allocated) {
      const lost = [...peers].some((peer) => {
        const member = members.find((one) => one.peer === peer);
        return member?.status !== 'alive' || (member.offer?.sandbox.workersAllowed ?? 0) === 0;
      });
      if (lost) this.update(job, parts);
    }
    const gone = (peer: PeerId) => !members.some((member) => member.peer === peer);
    for (const peer of this.#unsent.keys()) if (gone(peer)) this.#unsent.delete(peer);
    for (const untils of this.#declined.values())
      for (const peer of untils.keys()) if (gone(peer)) untils.delete(peer);
    this.#flush();
  }

  /** This tab is the job's steward, and the job has this many parts. */
  update(job: JobId, parts: number): void {
    const before = this.#allocated.get(job)?.peers ?? new Set();
    const willing = this.#members.filter(({ peer }) => !this.#hasDeclined(job, peer));
    const peers = allocateMembers(willing, parts, before);
    this.#allocated.set(job, { parts, peers });
    for (const peer of peers) if (!before.has(peer)) this.#enqueue(peer, job, true);
    for (const peer of before) if (!peers.has(peer)) this.#enqueue(peer, job, false);
    this.#flush();
  }

  /** Stops allocating for the job: it has ended, or another tab is its steward. */
  release(job: JobId): void {
    this.#allocated.delete(job);
    this.#declined.delete(job);
  }

  #hasDeclined(job: JobId, peer: PeerId): boolean {
    if (peer === this.context.self.peer) return this.declines(job);
    return (this.#declined.get(job)?.get(peer) ?? -Infinity) > this.context.platform.clock.now();
  }

  /** These members have declined, so others are chosen instead. */
  #onDeclined(peer: PeerId, jobs: readonly JobId[]): void {
    const until = this.context.platform.clock.now() + declineCooldownMs;
    for (const job of jobs) {
      const allocated = this.#allocated.get(job);
      if (allocated?.peers.has(peer) !== true) continue;
      this.#declined.set(
        job,
        (this.#declined.get(job) ?? new Map<PeerId, number>()).set(peer, until),
      );
      this.update(job, allocated.parts);
    }
  }

  #enqueue(peer: PeerId, job: JobId, allocated: boolean): void {
    if (peer === this.context.self.peer) return this.allocations.record(peer, job, allocated);
    if (!this.#members.some((member) => member.peer === peer)) return;
    const allocations = this.#unsent.get(peer) ?? new Map<JobId, boolean>();
    this.#unsent.set(peer, allocations.set(job, allocated));
  }

  #flush(): void {
    for (const [peer, allocations] of this.#unsent) {
      const batch = [...allocations].slice(0, updatesPerMessageMax);
      for (const [job] of batch) allocations.delete(job);
      if (allocations.size === 0) this.#unsent.delete(peer);
      const jobs = batch.map(([job, allocated]) => ({ job, allocated }));
      void schedulerClient.allocate(this.context, { jobs }, { peer }).then((reply) => {
        // Failed updates are resent with the next change in the group, unless newer ones are
        // queued by then.
        if (reply.ok) this.#onDeclined(peer, reply.value.body.declined);
        else
          for (const [job, allocated] of batch)
            if (this.#unsent.get(peer)?.has(job) !== true) this.#enqueue(peer, job, allocated);
      });
    }
  }
}

/** The allocations that this tab has received from stewards. */
export class Allocations {
  readonly #byJob = new Map<JobId, { by: PeerId; allocated: boolean }>();
  #alive: ReadonlySet<PeerId> = new Set();

  record(by: PeerId, job: JobId, allocated: boolean): void {
    this.#byJob.delete(job);
    this.#byJob.set(job, { by, allocated });
    evictOldest(this.#byJob, 4 * updatesPerMessageMax);
  }

  setMembers(members: readonly Member[]): void {
    this.#alive = new Set(
      members.filter(({ status }) => status === 'alive').map(({ peer }) => peer),
    );
  }

  /** null if no live member has sent an allocation for the job. */
  allocated(job: JobId): boolean | null {
    const allocation = this.#byJob.get(job);
    return allocation === undefined || !this.#alive.has(allocation.by)
      ? null
      : allocation.allocated;
  }
}
