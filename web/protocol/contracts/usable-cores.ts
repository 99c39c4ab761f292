// How many cores a donor's tab really computes on. The kernel, the pages and the command line all
// take the number from here.
import { workerMiB, type Limits } from './resources.ts';

/** Each sandbox has a WebAssembly memory, and one Chromium process refuses its 126th. */
export const sandboxFramesMax = 64;
/** The other frames are for apps, trial runs, and the one that is kept warm. */
export const workersPerTabMax = sandboxFramesMax - 8;

/** How many of the allowed cores fit into the machine, the tab and the memory limit. */
export const usableCores = (
  { cores, memoryMiB }: Pick<Limits, 'cores' | 'memoryMiB'>,
  coresOfMachine: number,
): number => Math.min(cores, coresOfMachine, workersPerTabMax, Math.floor(memoryMiB / workerMiB));
