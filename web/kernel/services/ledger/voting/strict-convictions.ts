// Convicts donors where one lost vote is proof: in deterministic programs checked by intervals, and
// in jobs before manifest version 4. Pure.
import type { IdentityId } from '../../../../lib/ids.ts';
import {
  agreeingSetsOf,
  isNear,
  opinionOf,
  type DonorResult,
  type CheckedPart,
} from './part-results.ts';

/**
 * Repeatedly convicts the donor that most others contradict and discards its votes, until no donor
 * is outvoted.
 */
export function convictOutvoted(
  disputes: ReadonlyMap<CheckedPart, readonly DonorResult[]>,
): ReadonlySet<IdentityId> {
  const convicted = new Set<IdentityId>();
  const against = new Opponents();
  for (const [part, results] of disputes) against.set(part, outvotedIn(part, results));
  for (let worst = against.worst(); worst !== undefined; worst = against.worst()) {
    convicted.add(worst);
    for (const [part, results] of disputes) {
      if (!part.results.has(worst)) continue;
      const rest = results.filter(({ event }) => !convicted.has(event.identity));
      against.set(part, outvotedIn(part, rest));
    }
  }
  return convicted;
}

export interface Outvoted {
  readonly losers: readonly IdentityId[];
  readonly winners: readonly IdentityId[];
}

export function outvotedIn(
  part: CheckedPart,
  results: readonly DonorResult[],
): Outvoted | undefined {
  const agreeingSets = agreeingSetsOf(part, results);
  const [largest, next] = agreeingSets;
  if (
    largest === undefined ||
    next === undefined ||
    largest.length < 2 ||
    largest.length === next.length
  )
    return undefined;
  const liars = agreeingSets
    .slice(1)
    .flat()
    .filter(
      (result) =>
        isContradiction(result, largest[0]!) &&
        largest.filter((winner) => opinionOf(part, winner, result) === false).length >= 2,
    );
  return {
    losers: liars.map(({ event }) => event.identity),
    winners: largest.map(({ event }) => event.identity),
  };
}

/** Counts how many distinct donors have outvoted each donor. */
class Opponents {
  readonly #in = new Map<CheckedPart, Outvoted>();
  readonly #of = new Map<IdentityId, Map<IdentityId, number>>();

  set(part: CheckedPart, outvoted: Outvoted | undefined): void {
    const before = this.#in.get(part);
    if (before !== undefined) this.#count(before, -1);
    if (outvoted === undefined) this.#in.delete(part);
    else {
      this.#in.set(part, outvoted);
      this.#count(outvoted, 1);
    }
  }

  worst(): IdentityId | undefined {
    let worst: IdentityId | undefined;
    let largest = 0;
    for (const [identity, { size }] of this.#of) {
      if (
        size < largest ||
        size === 0 ||
        (size === largest && worst !== undefined && identity > worst)
      )
        continue;
      [worst, largest] = [identity, size];
    }
    return worst;
  }

  #count({ losers, winners }: Outvoted, by: number): void {
    for (const loser of losers) {
      const others = this.#of.get(loser) ?? new Map<IdentityId, number>();
      for (const winner of winners) {
        const times = (others.get(winner) ?? 0) + by;
        if (times === 0) others.delete(winner);
        else others.set(winner, times);
      }
      this.#of.set(loser, others);
    }
  }
}

/**
 * A machine may be too slow or have too little memory for an item, so a result with failures
 * accuses no donor.
 */
export const isContradiction = (a: DonorResult, b: DonorResult) =>
  !isNear(a, b) && !a.hasFailures && !b.hasFailures;
