// Weighs the disputes of one ledger, to tell liars from honest donors of a flaky function (rule
// 14).
import {
  convictionWeight,
  lossWeight,
  winWeight,
  type Evidence,
} from '../../../../protocol/verification/liar-evidence.ts';
import type { IdentityId } from '../../../../lib/ids.ts';
import {
  isSubmitters,
  quorumOf,
  type JobManifest,
} from '../../../../protocol/jobs/job-manifest.ts';
import type { DonorResult, CheckedPart } from './part-results.ts';
import { outvotedIn, type Outvoted } from './strict-convictions.ts';
import { overruledIn } from './quorum.ts';

/** Each set includes the one before it. Only the first is an accusation. */
export interface DonorJudgement {
  /** Banned from the job. */
  readonly convicted: ReadonlySet<IdentityId>;
  /** More likely liars than not, so far. Their votes count only where no other donor is left. */
  readonly suspected: ReadonlySet<IdentityId>;
  /** Overruled at least once, so their results no longer count alone. */
  readonly distrusted: ReadonlySet<IdentityId>;
}

/** What a dispute says about its donors. */
interface Ruling {
  readonly majority: Outvoted | undefined;
  readonly overruled: readonly IdentityId[];
}

interface Dispute {
  readonly results: readonly DonorResult[];
  readonly ruling: Ruling;
  /** Cache of the rulings without struck donors, by who remains. */
  readonly revised: Map<string, Ruling>;
}

class Tally {
  constructor(
    readonly evidence = new Map<IdentityId, number>(),
    readonly overruled = new Map<IdentityId, number>(),
  ) {}

  count({ majority, overruled }: Ruling, sign: number): void {
    for (const loser of majority?.losers ?? []) add(this.evidence, loser, sign * lossWeight);
    for (const winner of majority?.winners ?? []) add(this.evidence, winner, sign * winWeight);
    for (const identity of overruled) add(this.overruled, identity, sign);
  }
}

export class Convictions {
  readonly #disputes = new Map<CheckedPart, Dispute>();
  readonly #disputesOf = new Map<IdentityId, Set<CheckedPart>>();
  readonly #tally = new Tally();

  constructor(private readonly manifest: JobManifest) {}

  /** Replaces the results that count in a part; empty if they all agree. */
  record(part: CheckedPart, results: readonly DonorResult[]): void {
    const before = this.#disputes.get(part);
    const ruling = this.#rule(part, results);
    if (before !== undefined) this.#tally.count(before.ruling, -1);
    this.#tally.count(ruling, 1);
    this.#disputes.set(part, { results, ruling, revised: new Map() });
    for (const { event } of results)
      this.#disputesOf.set(
        event.identity,
        (this.#disputesOf.get(event.identity) ?? new Set()).add(part),
      );
  }

  /**
   * The strongest case is decided first, and its votes are struck out, so that liars cannot frame
   * those who contradict them.
   */
  judge(): DonorJudgement {
    const struck = new Set<IdentityId>();
    const tally = new Tally(new Map(this.#tally.evidence), new Map(this.#tally.overruled));
    const current = new Map<CheckedPart, Ruling>();
    const strikeOut = (evidenceMin: number) => {
      for (
        let worst = this.#worstIn(tally, evidenceMin);
        worst !== undefined;
        worst = this.#worstIn(tally, evidenceMin)
      ) {
        struck.add(worst);
        for (const part of this.#disputesOf.get(worst)!) {
          const next = this.#without(part, struck);
          tally.count(current.get(part) ?? this.#disputes.get(part)!.ruling, -1);
          tally.count(next, 1);
          current.set(part, next);
        }
      }
      return new Set(struck);
    };
    const convicted = strikeOut(convictionWeight);
    const suspected = strikeOut(1);
    const overruled = [...tally.overruled].filter(
      ([identity, times]) => times > 0 && !isSubmitters(this.manifest, identity),
    );
    return {
      convicted,
      suspected,
      distrusted: new Set([...suspected, ...overruled.map(([identity]) => identity)]),
    };
  }

  /**
   * What the selected disputes say about each donor, without the votes of those who are
   * `convicted`.
   */
  evidence(
    convicted: ReadonlySet<IdentityId>,
    isSelected: (part: CheckedPart) => boolean,
  ): Evidence[] {
    const tally = new Tally();
    for (const part of this.#disputes.keys())
      if (isSelected(part)) tally.count(this.#without(part, convicted), 1);
    return [...tally.evidence].flatMap(([identity, weight]) =>
      isSubmitters(this.manifest, identity) ? [] : [{ identity, weight }],
    );
  }

  #without(part: CheckedPart, struck: ReadonlySet<IdentityId>): Ruling {
    const { results, revised } = this.#disputes.get(part)!;
    const remaining = results.filter(({ event }) => !struck.has(event.identity));
    const key = String(remaining.map(({ row }) => row));
    const ruling = revised.get(key) ?? this.#rule(part, remaining);
    revised.set(key, ruling);
    return ruling;
  }

  #rule(part: CheckedPart, results: readonly DonorResult[]): Ruling {
    return {
      majority: majorityIn(part, results, quorumOf(this.manifest)),
      overruled: overruledIn(this.manifest, part, results),
    };
  }

  #worstIn({ evidence }: Tally, evidenceMin: number): IdentityId | undefined {
    const suspects = [...evidence].filter(
      ([identity, weight]) => weight >= evidenceMin && !isSubmitters(this.manifest, identity),
    );
    return suspects.toSorted(([a, one], [b, other]) => other - one || (a < b ? -1 : 1))[0]?.[0];
  }
}

/** Without an absolute majority, an honest donor would lose more often than not. */
function majorityIn(
  part: CheckedPart,
  results: readonly DonorResult[],
  quorum: number,
): Outvoted | undefined {
  const outcome = results.length < 3 ? undefined : outvotedIn(part, results);
  if (
    outcome === undefined ||
    outcome.losers.length === 0 ||
    2 * outcome.winners.length <= results.length
  )
    return undefined;
  // A tie-breaker nearly always wins, which would let liars launder their record. So the sealed
  // results alone count, if they differ.
  const isSealed = (identity: IdentityId) =>
    results.some(({ event }) => event.identity === identity && event.body.opens !== undefined);
  const [losers, winners] = [outcome.losers.filter(isSealed), outcome.winners.filter(isSealed)];
  // A donor who rechecks what a quorum agreed on is outnumbered from the start, which is no
  // evidence.
  if (winners.length >= quorum) return undefined;
  return losers.length > 0 && winners.length > 0 ? { losers, winners } : outcome;
}

const add = (sums: Map<IdentityId, number>, identity: IdentityId, amount: number) =>
  sums.set(identity, (sums.get(identity) ?? 0) + amount);
