// Gives a fake sandbox an engine that has to be downloaded first.
import { success } from '../../../lib/outcome.ts';
import type { Clock, Sandbox } from '../../../platform/ports.ts';

const totalBytes = 20 * 2 ** 20;

/** Returns a sandbox whose engine takes `seconds` to download, counted from its first use. */
export function withSlowEngine(sandbox: Sandbox, clock: Clock, seconds: number): Sandbox {
  const bytesPerSecond = totalBytes / seconds;
  let beganAt: number | undefined;
  const fetchEngine: NonNullable<Sandbox['fetchEngine']> = async (_, onProgress) => {
    beganAt ??= clock.now();
    for (;;) {
      const doneBytes = Math.round((bytesPerSecond * (clock.now() - beganAt)) / 1_000);
      if (doneBytes >= totalBytes) return success(undefined);
      onProgress({ doneBytes, totalBytes, bytesPerSecond });
      await new Promise<void>((resolve) => clock.after(1_000, resolve));
    }
  };
  return {
    ...sandbox,
    fetchEngine,
    async open(job, host) {
      await fetchEngine(job.runtime, () => undefined);
      return sandbox.open(job, host);
    },
  };
}
