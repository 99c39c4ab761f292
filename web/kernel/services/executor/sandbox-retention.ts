// Decides which idle sandboxes stay open while another job runs, so that jobs that take turns do
// not start an interpreter for every part.
import { workerMiB } from '../../protocol/contracts/resources.ts';
import type { SandboxJob } from '../../protocol/sandbox/sandbox-types.ts';

/** What the donor allows now. */
export interface Allowance {
  readonly workers: number;
  readonly memoryMiB: number;
}

export interface Footprint {
  readonly job: Pick<SandboxJob, 'memoryMiB' | 'shared' | 'isRewindable'>;
  /** The size of its WebAssembly memory, as last reported. */
  readonly heapBytes: number;
}

const sandboxesPerWorker = 3;
/** Half of the frames that a tab can have. */
const sandboxesMax = 32;
/** A Worker and its engine, without the WebAssembly memory. */
const engineMiB = 64;
/** Shared files are held outside that memory, and wheels are unpacked. */
const wheelExpansion = 4;
/** The copy of the memory that an engine rewinds to: this much, and what the wheels add. */
const restorePointBytes = 20 * 2 ** 20;
const restorePointPerWheelByte = 4;

export function estimatedMiB({ job: { shared = [], isRewindable }, heapBytes }: Footprint): number {
  const perWheelByte = wheelExpansion + (isRewindable ? restorePointPerWheelByte : 0);
  const total = shared.reduce(
    (sum, { role, bytes }) => sum + bytes * (role === 'package' ? perWheelByte : 1),
    heapBytes + (isRewindable ? restorePointBytes : 0),
  );
  return Math.max(workerMiB, engineMiB + total / 2 ** 20);
}

/** A sandbox in use may grow to the size that its job has declared. */
export const reservedMiB = (one: Footprint): number =>
  Math.max(estimatedMiB(one), one.job.memoryMiB ?? 0);

/** Those of `idle`, which is ordered by last use, that do not fit beside the `needed` ones. */
export function sandboxesToEvict<T extends Footprint>(
  idle: readonly T[],
  needed: readonly Footprint[],
  { workers, memoryMiB }: Allowance,
): T[] {
  let places = Math.max(workers, Math.min(sandboxesPerWorker * workers, sandboxesMax));
  places -= needed.length;
  let freeMiB = memoryMiB;
  for (const one of needed) freeMiB -= reservedMiB(one);
  const evicted: T[] = [];
  for (const one of idle.toReversed()) {
    if (places > 0 && estimatedMiB(one) <= freeMiB) {
      places--;
      freeMiB -= estimatedMiB(one);
    } else evicted.push(one);
  }
  return evicted;
}
