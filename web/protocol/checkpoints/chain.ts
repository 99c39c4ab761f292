// The rules for a chain: a full state followed by increments. A restore reads all of it, and a
// merge costs an upload, so they trade one against the other. Pure.
import { totalLength } from '../../lib/bytes/buffer-list.ts';
import type { ObjectId } from '../../lib/ids.ts';
import { checkpointChainMax } from '../limits.ts';

type Chunks = readonly Uint8Array[];

/**
 * A merge is due when there are this many increments, or they reach this share of the full state.
 */
const mergeAtIncrements = 16;
const mergeAtShare = 1 / 3;
/**
 * A merged increment above this share of the full state would soon have to be merged and uploaded
 * again.
 */
const mergedIncrementShareMax = 1 / 4;
/**
 * Beyond this share of the full state, an increment saves its sender little, and doubles what the
 * next donor reads.
 */
const urgentIncrementShareMax = 0.9;
/**
 * The chain keeps room for this many saves, because a periodic save, a move, a handover and the
 * final save may be requested together.
 */
const savesInFlightMax = 4;

export const isMergeDue = ([full, ...increments]: Chunks): boolean =>
  increments.length >= mergeAtIncrements || totalLength(increments) > mergeAtShare * full!.length;

/** Whether the increments, merged into one, are small enough to leave the full state as it is. */
export const sparesFullState = ([full]: Chunks, merged: Uint8Array): boolean =>
  merged.length <= mergedIncrementShareMax * full!.length;

/**
 * The largest increment that may follow. A periodic one is not worth sending if it alone makes a
 * merge due. Even without merges, the increments never outgrow the full state.
 */
export function incrementBytesMax([full, ...increments]: Chunks, isPeriodic: boolean): number {
  if (full === undefined || 1 + increments.length + savesInFlightMax > checkpointChainMax) return 0;
  const share = isPeriodic ? mergeAtShare : urgentIncrementShareMax;
  return Math.min(share * full.length, full.length - totalLength(increments));
}

export interface Chain {
  readonly chunks: Chunks;
  /**
   * The number of the chain's first chunk among all of the run's, so that a reader can tell which
   * are new.
   */
  readonly before: number;
  /** The objects that the first chunks were read from. They need not be stored again. */
  readonly inherited: readonly ObjectId[];
}

/** `chunk` replaces the chunks [from, end) of the chain that has this `before`. */
export interface Merge {
  readonly before: number;
  readonly from: number;
  readonly end: number;
  readonly chunk: Uint8Array;
}

/**
 * Applies a merge, after which later increments keep their numbers. A chain that the merge was not
 * made from is returned as it is.
 */
export function withMerge<C extends Chain>(chain: C, { before, from, end, chunk }: Merge): C {
  if (chain.before !== before || chain.chunks.length < end) return chain;
  const chunks = chain.chunks.toSpliced(from, end - from, chunk);
  return { ...chain, chunks, before: before + end - from - 1, inherited: [] };
}
