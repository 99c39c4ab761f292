// Encodes a `task.checkpoint`: the code's own state, plus the item's clock and random generators, so that a resumed item gives the same result.
import { decodeValue, encodeValue } from '../web/kernel/lib/value-codec.ts';
import type { ChanceState } from './item-random.ts';

/** An upper bound on the encoding's overhead. */
export const savedHeadBytes = 100;

export interface SavedState {
  readonly ticks: number;
  readonly chance: ChanceState;
  /** Of `Math.random` and `crypto`, in a JavaScript job with a seed. */
  readonly globals?: ChanceState | undefined;
  /** Encoded. */
  readonly state: Uint8Array;
}

export const sealState = ({ ticks, chance, state, globals }: SavedState): Uint8Array<ArrayBuffer> =>
  encodeValue([ticks, chance, state, ...(globals ? [globals] : [])]);

/** @throws if the bytes are not a checkpoint */
export function openState(bytes: Uint8Array): Omit<SavedState, 'state'> & { readonly state: unknown } {
  const [ticks, chance, state, globals] = decodeValue(bytes) as [number, ChanceState, Uint8Array, ChanceState?];
  return { ticks, chance, globals, state: decodeValue(state) };
}
