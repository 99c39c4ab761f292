// Decides, after a sandbox dies, whether its first unfinished item is to blame or the rest must be rerun under closer supervision.
import type { ItemError } from '../../lib/result-blob.ts';
import type { SandboxEvent } from '../../protocol/sandbox.ts';

/** How the rest of a run is supervised. */
export interface Watch {
  /** Every result is reported before the next item begins. */
  readonly careful: boolean;
  readonly alone: boolean;
}

export type Cause = Extract<SandboxEvent, { type: 'dead' }>['cause'];

export type Verdict =
  | { readonly blamed: true; readonly watch: Watch }
  /** Not proven: rerun from the same item with this supervision. */
  | { readonly blamed: false; readonly watch: Watch };

/** Unless the run is careful, finished but unsent results are lost with the sandbox. So the first missing item need not be the culprit, unless it is the only one (`missing`, at least 1, counts the items without a result). An unresponsive frame may also have been killed by a sibling. */
export function verdictOn(cause: Cause, watch: Watch, missing: number): Verdict {
  const known = watch.careful || missing === 1;
  if (cause === 'unresponsive')
    return known && watch.alone ? { blamed: true, watch } : { blamed: false, watch: { careful: true, alone: true } };
  return known ? { blamed: true, watch } : { blamed: false, watch: { ...watch, careful: true } };
}

/** The error that the submitter sees for an item that crashed its sandbox. */
export function blameError(cause: Cause, index: number, itemMs: number, detail: string): ItemError {
  switch (cause) {
    case 'item-time':
      return { index, name: 'TimeoutError', message: `The item took longer than ${itemMs / 1000} s.`, stack: '' };
    case 'flood':
      return { index, name: 'FloodError', message: `The item was stopped: ${detail}`, stack: '' };
    case 'garbled':
      return { index, name: 'ProtocolError', message: `The item was stopped: ${detail}`, stack: '' };
    case 'unresponsive':
      return { index, name: 'SandboxDied', message: 'The item crashed its sandbox, most likely by running out of memory.', stack: '' };
  }
}
