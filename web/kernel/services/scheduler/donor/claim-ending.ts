// Decides how a claim ends, from the outcome of its part. Pure.
import { unreachable } from '../../../../lib/unreachable.ts';
import type { DecisionReason } from '../../../../protocol/jobs/scheduling-decisions.ts';
import { headStartMsMax, patienceMs, propagationMs } from '../timing.ts';

/** By then any other donor with a free worker has claimed the part. */
const leftToOthersMs = propagationMs + headStartMsMax;

export type DeferralReason = Extract<
  DecisionReason,
  'duplicate' | 'awaiting-votes' | 'too-long' | 'retry-elsewhere' | 'too-fast'
>;

export type PartOutcome =
  /** Every item is decided, or belongs to another record by now. */
  | { readonly kind: 'exhausted' }
  /** The part never started, because this tab may no longer run it. */
  | { readonly kind: 'declined' }
  /** The ledger or the executor replied with a fault. */
  | { readonly kind: 'error' }
  /** The whole part was given up for idle donors. */
  | { readonly kind: 'shed' }
  /** Other donors are better placed to run its items. */
  | { readonly kind: 'deferred'; readonly reason: DeferralReason }
  /** The part ran, and left items undecided. */
  | {
      readonly kind: 'incomplete';
      /** It was stopped from outside, or after it had produced results. */
      readonly wasInterrupted: boolean;
      readonly hasFailures: boolean;
      readonly othersMayRetry: boolean;
    };

interface ClaimEnding {
  /** 'done' deletes the record (rule 5c), and 'release' returns it to the queue. */
  readonly how: 'done' | 'release';
  /** How long this tab leaves an unlocked part to others. */
  readonly avoidMs: number;
}

const unlock = (avoidMs: number): ClaimEnding => ({ how: 'release', avoidMs });

export function claimEndingOf(outcome: PartOutcome): ClaimEnding {
  switch (outcome.kind) {
    case 'exhausted':
      return { how: 'done', avoidMs: 0 };
    case 'declined':
      return unlock(0);
    case 'error':
      return unlock(propagationMs);
    case 'shed':
      return unlock(leftToOthersMs);
    case 'deferred':
      // This tab cannot cast a second vote, so it looks again only in case the others have left.
      return unlock(outcome.reason === 'awaiting-votes' ? patienceMs / 2 : leftToOthersMs);
    case 'incomplete':
      if (outcome.wasInterrupted) return unlock(0);
      if (outcome.hasFailures) return unlock(outcome.othersMayRetry ? leftToOthersMs : 0);
      // The run broke off by itself, so reclaiming the part immediately would be a busy loop.
      return unlock(propagationMs);
    default:
      return unreachable(outcome);
  }
}
