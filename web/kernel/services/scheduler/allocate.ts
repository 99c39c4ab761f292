// Allocates members to a job. The job's steward chooses them by their offers, and notifies only the members concerned. An allocation is advisory: a member that was not chosen does not claim ahead, and the locks decide in any case.
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { JobId, PeerId } from '../../lib/ids.ts';
import { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import type { ServiceContext } from '../../service.ts';

const wordsMax = 256;
/** How long a member that declined a job is not asked again. Its donor may change their mind. */
export const declinedMs = 60_000;

/** Chooses the fewest members that have a worker for each part: first those chosen before, then those with the most spare workers. Members without workers are never chosen. */
export function allocate(members: readonly Member[], parts: number, before: ReadonlySet<PeerId>): Set<PeerId> {
  const workersOf = ({ status, offer }: Member) => (status === 'alive' ? (offer?.sandbox.workersAllowed ?? 0) : 0);
  const spareOf = (member: Member) => workersOf(member) - (member.offer?.sandbox.claimed ?? 0);
  const able = members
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
  for (const member of able) {
    if (workers >= parts) break;
    chosen.add(member.peer);
    workers += workersOf(member);
  }
  return chosen;
}

/** The steward's side. */
export class Allocator {
  readonly #allocated = new Map<JobId, { parts: number; peers: ReadonlySet<PeerId> }>();
  readonly #unsaid = new Map<PeerId, Map<JobId, boolean>>();
  /** Who has declined a job, and until when they are not asked again. */
  readonly #declined = new Map<JobId, Map<PeerId, number>>();
  #members: readonly Member[] = [];

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly words: Words,
    /** Whether this tab's donor has excluded the job, or allows less memory than it needs. */
    private readonly declines: (job: JobId) => boolean,
  ) {}

  /** Offers may have changed. Members that no longer allow computing are deallocated immediately. */
  setMembers(members: readonly Member[]): void {
    this.#members = members;
    for (const [job, { parts, peers }] of this.#allocated) {
      const lost = [...peers].some((peer) => {
        const member = members.find((one) => one.peer === peer);
        return member?.status !== 'alive' || (member.offer?.sandbox.workersAllowed ?? 0) === 0;
      });
      if (lost) this.decide(job, parts);
    }
    const gone = (peer: PeerId) => !members.some((member) => member.peer === peer);
    for (const peer of this.#unsaid.keys()) if (gone(peer)) this.#unsaid.delete(peer);
    for (const untils of this.#declined.values()) for (const peer of untils.keys()) if (gone(peer)) untils.delete(peer);
    this.#say();
  }

  /** This tab is the job's steward, and the job has this many parts. */
  decide(job: JobId, parts: number): void {
    const before = this.#allocated.get(job)?.peers ?? new Set();
    const willing = this.#members.filter(({ peer }) => !this.#hasDeclined(job, peer));
    const peers = allocate(willing, parts, before);
    this.#allocated.set(job, { parts, peers });
    for (const peer of peers) if (!before.has(peer)) this.#tell(peer, job, true);
    for (const peer of before) if (!peers.has(peer)) this.#tell(peer, job, false);
    this.#say();
  }

  /** Stops allocating for the job: it has ended, or another tab is its steward. */
  leave(job: JobId): void {
    this.#allocated.delete(job);
    this.#declined.delete(job);
  }

  #hasDeclined(job: JobId, peer: PeerId): boolean {
    if (peer === this.context.self.peer) return this.declines(job);
    return (this.#declined.get(job)?.get(peer) ?? -Infinity) > this.context.platform.clock.now();
  }

  /** These members have declined, so others are chosen instead. */
  #hearDeclined(peer: PeerId, jobs: readonly JobId[]): void {
    const until = this.context.platform.clock.now() + declinedMs;
    for (const job of jobs) {
      const allocated = this.#allocated.get(job);
      if (allocated?.peers.has(peer) !== true) continue;
      this.#declined.set(job, (this.#declined.get(job) ?? new Map<PeerId, number>()).set(peer, until));
      this.decide(job, allocated.parts);
    }
  }

  #tell(peer: PeerId, job: JobId, allocated: boolean): void {
    if (peer === this.context.self.peer) return this.words.hear(peer, job, allocated);
    if (!this.#members.some((member) => member.peer === peer)) return;
    const words = this.#unsaid.get(peer) ?? new Map<JobId, boolean>();
    this.#unsaid.set(peer, words.set(job, allocated));
  }

  #say(): void {
    for (const [peer, words] of this.#unsaid) {
      const said = [...words].slice(0, wordsMax);
      for (const [job] of said) words.delete(job);
      if (words.size === 0) this.#unsaid.delete(peer);
      const jobs = said.map(([job, allocated]) => ({ job, allocated }));
      void this.context.ask(schedulerContract, 'allocations', 'update', { jobs }, { peer }).then((reply) => {
        // Failed updates are resent with the next change in the group, unless newer ones are queued by then.
        if (reply.ok) this.#hearDeclined(peer, reply.value.body.declined);
        else for (const [job, allocated] of said) if (this.#unsaid.get(peer)?.has(job) !== true) this.#tell(peer, job, allocated);
      });
    }
  }
}

/** The allocations that this tab has received from stewards. */
export class Words {
  readonly #said = new Map<JobId, { by: PeerId; allocated: boolean }>();
  #alive: ReadonlySet<PeerId> = new Set();

  hear(by: PeerId, job: JobId, allocated: boolean): void {
    this.#said.delete(job);
    this.#said.set(job, { by, allocated });
    forgetOldest(this.#said, 4 * wordsMax);
  }

  setMembers(members: readonly Member[]): void {
    this.#alive = new Set(members.filter(({ status }) => status === 'alive').map(({ peer }) => peer));
  }

  /** null if no live member has sent an allocation for the job. */
  allocated(job: JobId): boolean | null {
    const word = this.#said.get(job);
    return word === undefined || !this.#alive.has(word.by) ? null : word.allocated;
  }
}
