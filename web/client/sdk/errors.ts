// The errors that the public API throws. The message is for users, the code for programs.
import type { FaultCode, Outcome } from '../../lib/outcome.ts';
import { mapErrors, type DescribedError } from '../api/failures.ts';
import type { ItemFailure } from '../api/types.ts';
import { redact } from './redact.ts';

export type LullErrorCode = FaultCode | 'bad-input' | 'aborted' | 'job-ended';

export class LullError extends Error {
  override readonly name = 'LullError';
  constructor(
    readonly code: LullErrorCode,
    message: string,
    options?: { readonly cause?: unknown },
  ) {
    super(redact(message), options);
  }
}

export const badInput = (message: string, options?: ErrorOptions): LullError =>
  new LullError('bad-input', message, options);

export const messageOf = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);

/** For a value that could not be encoded or cloned. */
export const cannotSend = (subject: string, cause: unknown): LullError =>
  badInput(`${subject} cannot be sent: ${messageOf(cause)}.`, { cause });

/**
 * A permanently failed item. The message names the item, the stack comes from the donor, and the
 * cause is the original failure. It also has the failure's further fields, such as `code`.
 */
export class ItemError extends Error {
  override readonly name = 'ItemError';
  declare readonly cause: ItemFailure;
  declare readonly code?: unknown;
  readonly [field: string]: unknown;
  #thrown: Error | undefined;

  constructor(
    readonly index: number,
    failure: ItemFailure,
  ) {
    super(`Item ${index}: ${failure.message}`, { cause: failure });
    this.stack = failure.stack;
    const { input: _, ...fields } = failure;
    addFields(this, fields);
  }

  /** The error as the item threw it. */
  get thrown(): Error {
    return (this.#thrown ??= thrownErrorOf(this.cause));
  }
}

const builtInErrors = [EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError];

/** Rebuilds the error with its fields and causes. A built-in class is recognised by its name. */
export function thrownErrorOf(failure: ItemFailure): Error {
  const { input: _, ...described } = failure;
  return mapErrors(described, errorOf) as Error;
}

function errorOf(described: DescribedError): Error {
  const { name, message, stack, cause, errors } = described;
  const options = 'cause' in described ? { cause } : {};
  const error =
    name === 'AggregateError' && Array.isArray(errors)
      ? new AggregateError(errors, message, options)
      : new (builtInErrors.find((type) => type.name === name) ?? Error)(message, options);
  if (error.name !== name)
    Object.defineProperty(error, 'name', { value: name, writable: true, configurable: true });
  // Node prints an error as its stack, which Lull's own errors and thrown values do not have.
  error.stack = stack || `${name}: ${message}`;
  addFields(error, described);
  return error;
}

/** Leaves out those that the error already has, also by inheritance. */
function addFields(error: Error, fields: object): void {
  for (const [key, value] of Object.entries(fields))
    if (!(key in error)) Reflect.set(error, key, value);
}

/**
 * Unwraps an outcome, or throws a LullError with the fault's code. `context` prefixes the message.
 */
export function valueOf<T>(outcome: Outcome<T>, context: string): T {
  if (outcome.ok) return outcome.value;
  throw new LullError(outcome.fault.code, `${context}: ${outcome.fault.message}`);
}

export const abortedError = (): LullError => new LullError('aborted', 'The operation was aborted.');

export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw abortedError();
}

/** Rejects as soon as the signal aborts. The work itself continues. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(abortedError());
    if (signal?.aborted) abort();
    signal?.addEventListener('abort', abort, { once: true });
    // Node 20 forgets a listener's own `signal` option at a garbage collection.
    void work.then(resolve, reject).finally(() => signal?.removeEventListener('abort', abort));
  });
}
