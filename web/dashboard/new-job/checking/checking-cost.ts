// Estimates the cost of checking and the remaining error rate, before a job is submitted.
import {
  agreementsForTrustMin,
  agreementsPerPartnerMax,
  spotCheckShare,
  intervalMs,
  intervalsMax,
  partTargetMs,
} from '../../../protocol/limits.ts';

export interface CheckingForecast {
  /** Current donors, counted by identity. `known` of them have a good record with the submitter. */
  readonly donors: number;
  readonly known: number;
  /** 0 if unknown. */
  readonly items: number;
  /** Undefined before a trial. */
  readonly itemMs: number | undefined;
}

export interface CheckingCostEstimate {
  /** How often an item is computed, on average. */
  readonly computations: number;
  /** The share of wrong results if one donor in five cheated, independently and optimally. */
  readonly wrong: number;
}

const liarShare = 0.2;
/**
 * A donor who lies in w parts escapes with probability (1 - s)^w, where s is the share that honest
 * donors check. This is the maximum of w (1 - s)^w.
 */
const liesMax = 1 / (Math.E * spotCheckShare * (1 - liarShare));

export function adaptiveCost({
  donors,
  known,
  items,
  itemMs = partTargetMs,
}: CheckingForecast): CheckingCostEstimate {
  // Records and checks count parts, and short items share one.
  const parts = Math.max(1, Math.min(items, (items * itemMs) / partTargetMs));
  const newcomers = donors - known;
  const canEarnRecord = (donors - 1) * agreementsPerPartnerMax >= agreementsForTrustMin;
  const newcomersShare = (parts * newcomers) / donors;
  // Two newcomers who agree both add to their records.
  const inPairs = canEarnRecord
    ? Math.min(newcomersShare, (newcomers * agreementsForTrustMin) / (1 + newcomers / donors))
    : newcomersShare;
  // Each donor's last part gets a closing check.
  const alone = Math.max(0, parts - inPairs - donors);
  return {
    computations: 2 - ((1 - spotCheckShare) * alone) / parts,
    wrong: (liarShare * Math.min(alone, donors * liesMax)) / parts,
  };
}

/**
 * An item's maximum number of intervals, and the cost of repeating one of them plus the work after
 * the last checkpoint.
 */
export function intervalsCost(itemMs: number): {
  readonly intervals: number;
  readonly computations: number;
} {
  const intervals = Math.max(1, Math.min(intervalsMax, Math.floor(itemMs / intervalMs)));
  return { intervals, computations: Math.min(2, 1 + 1 / intervals + intervalMs / 2 / itemMs) };
}
