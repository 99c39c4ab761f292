// Decides how a claim ends, from the outcome of its part. Pure.
import { unreachable } from '../../../lib/unreachable.ts';

const errorAvoidMs = 1_000;
const shedAvoidMs = 2_000;
const deferredAvoidMs = 3_000;
const awaitingVotesAvoidMs = 30_000;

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
  | { readonly kind: 'deferred' }
  /** A checked part that needs another donor's result. */
  | { readonly kind: 'awaiting-votes' }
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
  /** How long this tab leaves a released part to others. */
  readonly avoidMs: number;
}

const release = (avoidMs: number): ClaimEnding => ({ how: 'release', avoidMs });

export function claimEndingOf(outcome: PartOutcome): ClaimEnding {
  switch (outcome.kind) {
    case 'exhausted':
      return { how: 'done', avoidMs: 0 };
    case 'declined':
      return release(0);
    case 'error':
      return release(errorAvoidMs);
    case 'shed':
      return release(shedAvoidMs);
    case 'deferred':
      return release(deferredAvoidMs);
    case 'awaiting-votes':
      return release(awaitingVotesAvoidMs);
    case 'incomplete':
      if (outcome.wasInterrupted) return release(0);
      if (outcome.hasFailures) return release(outcome.othersMayRetry ? deferredAvoidMs : 0);
      // The run broke off by itself, so reclaiming the part immediately would be a busy loop.
      return release(errorAvoidMs);
    default:
      return unreachable(outcome);
  }
}
