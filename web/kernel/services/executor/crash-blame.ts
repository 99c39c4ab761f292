// Decides, after a sandbox dies, whether its first unfinished item is to blame or the rest must be
// rerun under closer supervision.
import type { ItemError } from '../../../protocol/jobs/result-blob.ts';
import type { SandboxEvent } from '../../../protocol/sandbox/sandbox-types.ts';

/** How the rest of a run is supervised. */
export interface Supervision {
  /** Every result is reported before the next item begins. */
  readonly careful: boolean;
  readonly alone: boolean;
}

export type CrashCause = Exclude<Extract<SandboxEvent, { type: 'dead' }>['cause'], 'no-data'>;

export type CrashVerdict =
  | { readonly blamed: true; readonly watch: Supervision }
  /** Not proven: rerun from the same item with this supervision. */
  | { readonly blamed: false; readonly watch: Supervision };

/**
 * Unless the run is careful, finished but unsent results are lost with the sandbox. So the first
 * missing item need not be the culprit, unless it is the only one (`missing`, at least 1, counts
 * the items without a result). An unresponsive frame may also have been killed by a sibling.
 */
export function judgeCrash(cause: CrashCause, watch: Supervision, missing: number): CrashVerdict {
  const isCertain = watch.careful || missing === 1;
  if (cause === 'unresponsive')
    return isCertain && watch.alone
      ? { blamed: true, watch }
      : { blamed: false, watch: { careful: true, alone: true } };
  return isCertain
    ? { blamed: true, watch }
    : { blamed: false, watch: { ...watch, careful: true } };
}

/** The error that the submitter sees for an item that crashed its sandbox. */
export function blameError(
  cause: CrashCause,
  index: number,
  itemMs: number,
  detail: string,
): ItemError {
  switch (cause) {
    case 'item-time':
      return {
        index,
        name: 'TimeoutError',
        message: `The item took longer than ${itemMs / 1000} s.`,
        stack: '',
      };
    case 'flood':
      return { index, name: 'FloodError', message: `The item was stopped: ${detail}`, stack: '' };
    case 'garbled':
      return {
        index,
        name: 'ProtocolError',
        message: `The item was stopped: ${detail}`,
        stack: '',
      };
    case 'unresponsive':
      return {
        index,
        name: 'SandboxDied',
        message: 'The item crashed its sandbox, most likely by running out of memory.',
        stack: '',
      };
  }
}
