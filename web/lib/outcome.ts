// Expected faults are values: a call to a service returns an Outcome and never rejects.

export type FaultCode =
  | 'unknown-uri' // nothing is bound to that URI
  | 'refused' // denied by the security manager or the service
  | 'malformed' // the message does not fit the contract
  | 'too-large' // a size limit was exceeded
  | 'too-late' // timed out
  | 'overloaded' // a bounded queue is full
  | 'unreachable' // no link, direct or by one hop
  | 'not-found'
  | 'conflict' // owned by another peer, or a superseded fencing number
  | 'storage' // full, refused, aborted
  | 'not-built' // not implemented
  | 'internal'; // a bug: reported, never thrown across a service

/** Narrows a code, for the callers that must tell its causes apart. */
export type FaultSubcode =
  | 'job-expired'
  | 'job-quota' // too many jobs, as opposed to a passing overload
  | 'traffic-limit';

export interface Fault {
  readonly code: FaultCode;
  readonly subcode?: FaultSubcode | undefined;
  /** A message for the user. */
  readonly message: string;
  /**
   * Set by the Storage port when it is full, so that freeing space helps. Never leaves this tab.
   */
  readonly full?: true;
  /** Set by the Storage port when it is permanently closed. Never leaves this tab. */
  readonly closed?: true;
}

export type Outcome<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly fault: Fault };

export const success = <T>(value: T): Outcome<T> => ({ ok: true, value });
export const failure = (
  code: FaultCode,
  message: string,
  subcode?: FaultSubcode,
): { ok: false; fault: Fault } => ({
  ok: false,
  fault: { code, message, ...(subcode && { subcode }) },
});

/** Throw this in a handler to reply with a fault; the dispatcher converts it. */
export class FaultError extends Error {
  override readonly name = 'FaultError';
  constructor(
    readonly code: FaultCode,
    message: string,
    readonly subcode?: FaultSubcode,
  ) {
    super(message);
  }
}

/** Returns the value, or throws a FaultError with the fault's code. */
export function unwrap<T>(outcome: Outcome<T>): T {
  if (outcome.ok) return outcome.value;
  const { code, message, subcode } = outcome.fault;
  throw new FaultError(code, message, subcode);
}

/** For `catch`: an expected fault becomes undefined, a bug is rethrown. */
export function ignoreFault(error: unknown): undefined {
  if (error instanceof FaultError) return undefined;
  throw error;
}

export const isOutOfSpace = ({ code }: Fault): boolean =>
  code === 'storage' || code === 'overloaded';
