// How much of the donor's memory limit a sandbox takes.
import type { SandboxJob } from './sandbox-types.ts';

/** A Worker and its engine, without what it reports. */
const engineMiB = 64;
/** Wheels become compiled code and small files, which a Worker cannot measure. */
const wheelExpansion = 4;

export function sandboxMiB(
  { shared = [] }: Pick<SandboxJob, 'shared'>,
  reportedBytes: number,
): number {
  const wheelBytes = shared.reduce(
    (sum, { role, bytes }) => sum + (role === 'package' ? bytes : 0),
    0,
  );
  return engineMiB + Math.ceil((reportedBytes + wheelExpansion * wheelBytes) / 2 ** 20);
}
