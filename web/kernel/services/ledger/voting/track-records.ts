// Tracks which donors have agreed with others often enough, in sealed results, for their results to
// count alone (rule 14).
import type { IdentityId, JobId } from '../../../../lib/ids.ts';
import { sealOf } from '../../../../protocol/verification/result-seal.ts';
import { agreementsForTrustMin, agreementsPerPartnerMax } from '../../../../protocol/limits.ts';
import {
  quorumOf,
  sealedHashOf,
  type JobManifest,
} from '../../../../protocol/jobs/job-manifest.ts';
import { agreeingSetsOf, type DonorResult, type CheckedPart } from './part-results.ts';

export class TrackRecords {
  /** The number of parts in which two donors have agreed. */
  readonly #together = new Map<IdentityId, Map<IdentityId, number>>();
  readonly #quorum: number;
  readonly #preTrusted: ReadonlySet<IdentityId>;

  constructor(
    private readonly manifest: JobManifest,
    private readonly job?: JobId,
  ) {
    this.#quorum = quorumOf(manifest);
    this.#preTrusted = new Set([
      ...(manifest.own ?? []),
      ...(manifest.redundancy === 'adaptive'
        ? [manifest.submitter, ...(manifest.known ?? [])]
        : []),
    ]);
  }

  /** Counts the agreements in this part, and returns the donors that gained or lost trust. */
  recordAgreement(part: CheckedPart): IdentityId[] {
    const sealed = [...part.results.values()].filter((result) => this.isSealed(part, result));
    const agreed = agreeingSetsOf(part, sealed)
      .filter((agreeing) => agreeing.length >= this.#quorum)
      .map((agreeing) => agreeing.map(({ event }) => event.identity));
    if (JSON.stringify(agreed) === JSON.stringify(part.agreed)) return [];
    const concerned = [...new Set([...agreed, ...part.agreed].flat())];
    const before = concerned.map((donor) => this.hasEarnedTrust(donor));
    for (const agreeing of part.agreed) this.#count(agreeing, -1);
    for (const agreeing of agreed) this.#count(agreeing, 1);
    part.agreed = agreed;
    return concerned.filter((donor, i) => this.hasEarnedTrust(donor) !== before[i]);
  }

  #count(donors: readonly IdentityId[], by: number): void {
    for (const one of donors) {
      let others = this.#together.get(one);
      if (others === undefined) this.#together.set(one, (others = new Map()));
      for (const other of donors)
        if (other !== one) others.set(other, (others.get(other) ?? 0) + by);
    }
  }

  /**
   * The number of parts in which a donor has agreed with others. Each partner's share is capped, so
   * that one accomplice cannot confer trust.
   */
  agreedOf(identity: IdentityId): number {
    let sum = 0;
    for (const times of this.#together.get(identity)?.values() ?? [])
      sum += Math.min(times, agreementsPerPartnerMax);
    return sum;
  }

  hasEarnedTrust(identity: IdentityId): boolean {
    return (
      this.#preTrusted.has(identity) ||
      (this.manifest.redundancy === 'adaptive' && this.agreedOf(identity) >= agreementsForTrustMin)
    );
  }

  /**
   * Whether the result was revealed only after a quorum had sealed theirs, and matches its author's
   * only seal.
   */
  isSealed({ seals }: CheckedPart, { event }: DonorResult): boolean {
    const { opens } = event.body;
    if (opens === undefined) return false;
    const named = opens.seals.flatMap((id) => seals.get(id) ?? []);
    if (new Set(named.map(({ identity }) => identity)).size < this.#quorum) return false;
    const own = [...seals.values()]
      .filter(({ identity }) => identity === event.identity)
      .map(({ body }) => body.seal);
    return (
      new Set(own).size === 1 &&
      own[0] ===
        sealOf(this.job ?? event.job, event.identity, opens.salt, {
          ...event.body,
          resultHash: sealedHashOf(this.manifest, event.body),
        })
    );
  }
}
