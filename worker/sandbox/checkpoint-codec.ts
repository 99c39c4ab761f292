// Encodes a `task.checkpoint`: the code's own state, plus the item's clock and random generators,
// so that a resumed item gives the same result.
import { encodePlain } from '../../web/lib/encoding/value-codec.ts';
import { decodeValue } from '../../web/data/values/decode-value.ts';
import type { RandomState } from '../item/random.ts';

/** An upper bound on the encoding's overhead. */
export const checkpointOverheadBytes = 100;

export interface ItemCheckpoint {
  readonly ticks: number;
  readonly chance: RandomState;
  /** Of `Math.random` and `crypto`, in a JavaScript job with a seed. */
  readonly globals?: RandomState | undefined;
  /** Encoded. */
  readonly state: Uint8Array;
}

export const encodeItemCheckpoint = ({
  ticks,
  chance,
  state,
  globals,
}: ItemCheckpoint): Uint8Array<ArrayBuffer> =>
  encodePlain([ticks, chance, state, ...(globals ? [globals] : [])]);

/** @throws if the bytes are not a checkpoint */
export function decodeItemCheckpoint(
  bytes: Uint8Array,
): Omit<ItemCheckpoint, 'state'> & { readonly state: unknown } {
  const [ticks, chance, state, globals] = decodeValue(bytes) as [
    number,
    RandomState,
    Uint8Array,
    RandomState?,
  ];
  return { ticks, chance, globals, state: decodeValue(state) };
}
