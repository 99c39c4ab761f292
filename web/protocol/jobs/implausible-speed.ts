/** Real machines differ about tenfold. */
const implausibleRatio = 100;
/** Shorter times are mostly noise. */
const itemMsMin = 1;
/** Donors without any result count as slower only once the fast one has so many. */
export const headStartItems = 10;
/** A job's items may really differ a hundredfold, and its quick ones must not wait for hours. */
export const speedLimitMsMax = 300_000;

/**
 * Whether a donor seems to answer without computing. Times are per item, and Infinity for a donor
 * without a result. `itemMsMax` is the job's time limit.
 */
export function isImplausiblyFast(
  ownMs: number,
  othersMs: readonly number[],
  itemMsMax: number,
): boolean {
  const plausibleMs = implausibleRatio * Math.max(itemMsMin, ownMs);
  const slower = othersMs.filter((ms) => ms >= plausibleMs).length;
  // One slow machine proves nothing, and two fast liars must not vouch for each other.
  return plausibleMs < itemMsMax && 2 * slower > othersMs.length + 1;
}
