// Who has agreed with others often enough to be believed alone, in answers that nobody could have copied (rule 14).
import type { IdentityId, JobId } from '../../lib/ids.ts';
import { sealOf } from '../../lib/seal.ts';
import { agreedMin, agreedWithOneMax } from '../../limits.ts';
import { quorumOf, sealedHashOf, type JobManifest } from '../../protocol/job-manifest.ts';
import { campsOf, type Answer, type Part } from './answers.ts';

export class TrackRecords {
  /** In how many parts two people have agreed. */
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

  /** Counts who agrees in this part, and returns whoever has become known by that, or is no longer. */
  agree(part: Part): IdentityId[] {
    const sealed = [...part.answers.values()].filter((answer) => this.isSealed(part, answer));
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

  /** In how many parts somebody has agreed with others. No single person counts for much, so that none can make another known. */
  agreedOf(identity: IdentityId): number {
    let sum = 0;
    for (const times of this.#together.get(identity)?.values() ?? []) sum += Math.min(times, agreedWithOneMax);
    return sum;
  }

  isKnown(identity: IdentityId): boolean {
    return this.#knownBefore.has(identity) || (this.manifest.redundancy === 'adaptive' && this.agreedOf(identity) >= agreedMin);
  }

  /** Whether the answer was named only after enough people had shown that they have one, and is the only one that its author has sealed. */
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
