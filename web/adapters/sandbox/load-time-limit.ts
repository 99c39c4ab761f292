// How long a job's code may take to load. Time spent reading shared files does not count.
import { isSharedData } from '../../protocol/jobs/job-manifest.ts';
import type { SandboxJob } from '../../protocol/sandbox/sandbox-types.ts';

/** An endless loop at the top of a small script is noticed within 5 s. */
const scriptSeconds = 4;
/** Starting an interpreter takes a busy machine much longer. */
const engineSeconds = 60;
/** pandas, SciPy and NumPy, 25 MiB of wheels, can take an old laptop a minute to import. */
const secondsPerMiB = 6;

export function loadTimeLimitMs(
  { code, shared = [], loadTimeouts = 0 }: Pick<SandboxJob, 'code' | 'shared' | 'loadTimeouts'>,
  hasEngine: boolean,
): number {
  const bytes = shared
    .filter((file) => !isSharedData(file))
    .reduce((sum, file) => sum + file.bytes, code.length);
  const extraSeconds = Math.floor((secondsPerMiB * bytes) / 2 ** 20);
  // A busy machine can need more than that just to start a Worker.
  const seconds = Math.min(engineSeconds, scriptSeconds * 2 ** loadTimeouts);
  return 1_000 * ((hasEngine ? engineSeconds : seconds) + extraSeconds);
}
