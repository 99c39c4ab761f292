// What it costs to have results checked, and how much may still be wrong: estimated before a job is submitted.
import { agreedMin, agreedWithOneMax, checkedShare, intervalMs, intervalsMax, partTargetMs } from '../../kernel/limits.ts';

export interface Forecast {
  /** Who donates now, each person once, and how many of them have a good record with the submitter. */
  readonly people: number;
  readonly known: number;
  /** 0 where the form does not know. */
  readonly items: number;
  /** Undefined before a trial. */
  readonly itemMs: number | undefined;
}

export interface CheckingPrice {
  /** How often an item is computed, on average. */
  readonly computations: number;
  /** The share of results that would be wrong if one donor in five lied, each on their own and as cleverly as possible. */
  readonly wrong: number;
}

const liarShare = 0.2;
/** Whoever lies in w parts gets away with a chance of (1 - s)^w, s being the share that honest donors check. This is the maximum of w (1 - s)^w. */
const liesMax = 1 / (Math.E * checkedShare * (1 - liarShare));

export function adaptivePrice({ people, known, items, itemMs = partTargetMs }: Forecast): CheckingPrice {
  // Records and checks count parts, and short items share one.
  const parts = Math.max(1, Math.min(items, (items * itemMs) / partTargetMs));
  const newcomers = people - known;
  const canEarnRecord = (people - 1) * agreedWithOneMax >= agreedMin;
  const newcomersShare = (parts * newcomers) / people;
  // Two newcomers who agree both add to their records.
  const inPairs = canEarnRecord ? Math.min(newcomersShare, (newcomers * agreedMin) / (1 + newcomers / people)) : newcomersShare;
  // Everybody's last part has a closing check.
  const alone = Math.max(0, parts - inPairs - people);
  return {
    computations: 2 - ((1 - checkedShare) * alone) / parts,
    wrong: (liarShare * Math.min(alone, people * liesMax)) / parts,
  };
}

/** How many intervals an item has at most, and the price of repeating one of them and the rest after the last checkpoint. */
export function intervalsPrice(itemMs: number): { readonly intervals: number; readonly computations: number } {
  const intervals = Math.max(1, Math.min(intervalsMax, Math.floor(itemMs / intervalMs)));
  return { intervals, computations: Math.min(2, 1 + 1 / intervals + intervalMs / 2 / itemMs) };
}
