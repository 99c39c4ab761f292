// What `task.checkpoint` hands over: the code's own state, and how far the item's clock and chance were. So an item that goes on elsewhere
// gives what it would have given here.
import { decodeValue, encodeValue } from '../web/kernel/lib/value-codec.ts';
import type { ChanceState } from './item-random.ts';

/** More than what is saved beside the state takes. */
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

/** @throws where it is none */
export function openState(bytes: Uint8Array): Omit<SavedState, 'state'> & { readonly state: unknown } {
  const [ticks, chance, state, globals] = decodeValue(bytes) as [number, ChanceState, Uint8Array, ChanceState?];
  return { ticks, chance, globals, state: decodeValue(state) };
}
