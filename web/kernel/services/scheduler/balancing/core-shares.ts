// Divides a group's cores among submitters. Fair queueing acts only when a part is claimed, which is
// not enough against parts that run for hours. Pure.
import type { IdentityId, RecordId } from '../../../lib/ids.ts';

export interface HeldPart {
  readonly record: RecordId;
  /** Whether stopping it loses little. */
  readonly hasCheckpoints: boolean;
  /** When this tab first saw it claimed. */
  readonly seenAt: number;
  readonly firstItem: number;
}

export interface SubmitterDemand {
  readonly submitter: IdentityId;
  /** The claimed parts. */
  readonly held: readonly HeldPart[];
  /** How many parts are unclaimed. */
  readonly waiting: number;
}

/** An equal share of `cores`, and whatever the others have no parts for. */
export function coreShareOf(
  submitter: IdentityId,
  demands: readonly SubmitterDemand[],
  cores: number,
): number {
  const others = demands
    .filter((demand) => demand.submitter !== submitter)
    .map(({ held, waiting }) => held.length + waiting)
    .toSorted((a, b) => a - b);
  // Max-min fairness: the smallest demands are met first, and the rest is split again.
  let left = cores;
  for (const [served, parts] of others.entries()) {
    const equalShare = Math.floor(left / (others.length - served + 1));
    left -= Math.min(parts, left, Math.max(1, equalShare));
  }
  return left;
}

/**
 * The parts that exceed `share`: those with checkpoints first, then the youngest. Every member finds
 * the same ones, so they need not agree on who yields.
 */
export const partsBeyondShare = (held: readonly HeldPart[], share: number): RecordId[] =>
  held
    .toSorted(
      (a, b) =>
        Number(a.hasCheckpoints) - Number(b.hasCheckpoints) ||
        a.seenAt - b.seenAt ||
        a.firstItem - b.firstItem ||
        (a.record < b.record ? -1 : 1),
    )
    .slice(share)
    .map(({ record }) => record);
