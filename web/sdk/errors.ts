// What the public API throws. The message is one sentence for a person, the code is for programs.
import { unwrap, type FaultCode, type Outcome } from '../kernel/lib/outcome.ts';
import type { ItemFailure } from './types.ts';

export type LullErrorCode = FaultCode | 'bad-input' | 'aborted' | 'job-ended';

export class LullError extends Error {
  override readonly name = 'LullError';
  constructor(
    readonly code: LullErrorCode,
    message: string,
    options?: { readonly cause?: unknown },
  ) {
    super(message, options);
  }
}

export const badInput = (sentence: string, options?: ErrorOptions): LullError => new LullError('bad-input', sentence, options);

/**
 * One item that has failed for good. The message names the item, the stack is from where it ran, and the cause is the failure as it came.
 */
export class ItemError extends Error {
  override readonly name = 'ItemError';
  declare readonly cause: ItemFailure;
  constructor(
    readonly index: number,
    failure: ItemFailure,
  ) {
    super(`Item ${index}: ${failure.message}`, { cause: failure });
    this.stack = failure.stack;
  }
}

/** The value of an outcome, or a LullError with the fault's code. `doing` says what went wrong, for the message. */
export function valueOf<T>(outcome: Outcome<T>, doing: string): T {
  if (outcome.ok) return unwrap(outcome);
  throw new LullError(outcome.fault.code, `${doing}: ${outcome.fault.message}`);
}

export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw new LullError('aborted', 'It was called off.');
}
