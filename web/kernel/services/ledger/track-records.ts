// Tracks which donors have agreed with others often enough, in sealed results, for their results to count alone (rule 14).
import type { IdentityId, JobId } from '../../lib/ids.ts';
import { sealOf } from '../../lib/seal.ts';
import { agreedMin, agreedWithOneMax } from '../../limits.ts';
import { quorumOf, sealedHashOf, type JobManifest } from '../../protocol/job-manifest.ts';
import { campsOf, type Answer, type Part } from './answers.ts';

export class TrackRecords {
  /** The number of parts in which two donors have agreed. */
  readonly #together = new Map<IdentityId, Map<IdentityId, number>>();
  readonly #needed: number;
  readonly #knownBefore: ReadonlySet<IdentityId>;

  constructor(
    private readonly manifest: JobManifest,
    private readonly job?: JobId,
  ) {
    this.#needed = quorumOf(manifest);
    this.#knownBefore = new Set(manifest.redundancy === 'adaptive' ? [manifest.submitter, ...(manifest.known ?? [])] : []);
  }

  /** Counts the agreements in this part, and returns the donors that gained or lost trust. */
  agree(part: Part): IdentityId[] {
    const sealed = [...part.results.values()].filter((answer) => this.isSealed(part, answer));
    const agreed = campsOf(part, sealed)
      .filter((camp) => camp.length >= this.#needed)
      .map((camp) => camp.map(({ event }) => event.identity));
    if (JSON.stringify(agreed) === JSON.stringify(part.agreed)) return [];
    const concerned = [...new Set([...agreed, ...part.agreed].flat())];
    const before = concerned.map((person) => this.isKnown(person));
    for (const camp of part.agreed) this.#count(camp, -1);
    for (const camp of agreed) this.#count(camp, 1);
    part.agreed = agreed;
    return concerned.filter((person, i) => this.isKnown(person) !== before[i]);
  }

  #count(people: readonly IdentityId[], by: number): void {
    for (const one of people) {
      let others = this.#together.get(one);
      if (others === undefined) this.#together.set(one, (others = new Map()));
      for (const other of people) if (other !== one) others.set(other, (others.get(other) ?? 0) + by);
    }
  }

  /** The number of parts in which a donor has agreed with others. Each partner's share is capped, so that one accomplice cannot confer trust. */
  agreedOf(identity: IdentityId): number {
    let sum = 0;
    for (const times of this.#together.get(identity)?.values() ?? []) sum += Math.min(times, agreedWithOneMax);
    return sum;
  }

  isKnown(identity: IdentityId): boolean {
    return this.#knownBefore.has(identity) || (this.manifest.redundancy === 'adaptive' && this.agreedOf(identity) >= agreedMin);
  }

  /** Whether the result was revealed only after a quorum had sealed theirs, and matches its author's only seal. */
  isSealed({ seals }: Part, { event }: Answer): boolean {
    const { opens } = event.body;
    if (opens === undefined) return false;
    const named = opens.seals.flatMap((id) => seals.get(id) ?? []);
    if (new Set(named.map(({ identity }) => identity)).size < this.#needed) return false;
    const own = [...seals.values()].filter(({ identity }) => identity === event.identity).map(({ body }) => body.seal);
    return (
      new Set(own).size === 1 &&
      own[0] ===
        sealOf(this.job ?? event.job, event.identity, opens.salt, { ...event.body, resultHash: sealedHashOf(this.manifest, event.body) })
    );
  }
}
