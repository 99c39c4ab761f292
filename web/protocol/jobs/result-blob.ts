// The result object of a part: the packed values of consecutive items, with the time each took,
// errors and logs.
import type { Packed } from '../../lib/bytes/packed-list.ts';

export interface ItemError {
  readonly index: number;
  readonly name: string;
  readonly message: string;
  readonly stack: string;
  /** The error's further fields stay encoded here (web/data/values/error-fields.ts). */
  readonly fields?: Uint8Array | undefined;
}

export interface ItemLog {
  readonly index: number;
  readonly text: string;
}

export interface ResultBlob {
  readonly first: number;
  /** Encoded values (lib/encoding/value-codec.ts); empty for an item that failed. */
  readonly values: Packed;
  readonly tookMs: Float32Array;
  readonly errors: readonly ItemError[];
  /**
   * Lines that the job's code logged, in order. They do not count when results are compared: donors
   * that agree on a result may have different logs.
   */
  readonly logs: readonly ItemLog[];
}
