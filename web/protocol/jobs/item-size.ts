// How large an item and its result may be. Both are held in memory whole, and are copied on their
// way through the sandbox, so each gets a share of the job's memory.
import { itemMiBRange, memoryPerItemSize, wasmMiBDefault } from '../limits.ts';

export interface JobMemory {
  readonly memoryMiB?: number | undefined;
}

const MiB = 1024 * 1024;
/** Lets a file of exactly the limit pass with its name and type. */
const encodingBytes = 32 * 1024;

export const itemMiBMaxOf = ({ memoryMiB = wasmMiBDefault }: JobMemory): number =>
  Math.min(Math.max(itemMiBRange[0], Math.floor(memoryMiB / memoryPerItemSize)), itemMiBRange[1]);

/** The limit for an encoded item, and for its encoded result. */
export const itemBytesMaxOf = (job: JobMemory): number => itemMiBMaxOf(job) * MiB + encodingBytes;

/** A reader fetches no larger object, so that a donor cannot exhaust its memory. */
export const resultBlobBytesMaxOf = (job: JobMemory): number => (itemMiBMaxOf(job) + 48) * MiB;

/** Completes a sentence about something of `bytes` that exceeds `bytesMax`, and adds the remedy. */
export function describeOversize(bytes: number, bytesMax: number): string {
  const neededMiB = Math.ceil(bytes / MiB);
  const excess = `${Math.ceil((10 * bytes) / MiB) / 10} MiB, but the limit for one item is ${Math.round(bytesMax / MiB)} MiB`;
  return neededMiB > itemMiBRange[1]
    ? `${excess}. Split it: no job allows more than ${itemMiBRange[1]} MiB`
    : `${excess}. Raise limits.memoryMiB (--memory) to ${neededMiB * memoryPerItemSize} or more`;
}
