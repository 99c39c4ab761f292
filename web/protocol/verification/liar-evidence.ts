// The sequential probability ratio test that tells liars from honest donors of a flaky function
// (rule 14).
//
// If the function is to blame, each donor of a dispute loses it with probability 1/2 at most,
// whatever the rate of flakes and wherever they are. A liar loses nearly all. By Ville's
// inequality, an honest donor's likelihood ratio ever reaches 1/p with probability p at most.
import { falseConvictionRate } from '../limits.ts';
import type { IdentityId } from '../../lib/ids.ts';

const liarLossRate = 0.9;
/**
 * Logarithms of likelihood ratios, in thousandths: sums of integers do not depend on the order of
 * events.
 */
export const lossWeight = Math.floor(1_000 * Math.log(liarLossRate / 0.5));
export const winWeight = Math.floor(1_000 * Math.log((1 - liarLossRate) / 0.5));
export const convictionWeight = Math.ceil(-1_000 * Math.log(falseConvictionRate));

export interface Evidence {
  readonly identity: IdentityId;
  readonly weight: number;
}

/** One row for each identity. */
export function sumEvidence(rows: readonly Evidence[]): Evidence[] {
  const sums = new Map<IdentityId, number>();
  for (const { identity, weight } of rows) sums.set(identity, (sums.get(identity) ?? 0) + weight);
  return [...sums].map(([identity, weight]) => ({ identity, weight }));
}

/** A shard is too short to convict a donor, so the evidence of a job's ledgers is pooled. */
export const convictedBy = (rows: readonly Evidence[]): IdentityId[] =>
  sumEvidence(rows).flatMap(({ identity, weight }) =>
    weight >= convictionWeight ? [identity] : [],
  );
