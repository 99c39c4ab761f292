import { isGecko } from './is-gecko.ts';

const { apply } = Reflect;
const padding = Array.from({ length: 16_384 }, () => 0);
const nothing = () => undefined;
const descend = (frames: number): number => (frames > 0 ? descend(frames - 1) + 1 : 0);

/**
 * Throws unless about 100 KiB of stack are left. Firefox keeps long argument lists on the heap, and
 * elsewhere the size of a frame varies too much.
 */
export const probeStack: () => void = isGecko()
  ? () => descend(2_048)
  : () => apply(nothing, undefined, padding);
