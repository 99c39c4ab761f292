// Counts how often a job's or an app's code has run out of time to load in this tab. A sandbox
// doubles its limit for each time, because a slow machine is not broken code.
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import type { SandboxEvent, SandboxJob } from './sandbox-types.ts';

const rememberedMax = 256;

export class LoadTimeouts {
  readonly #counts = new Map<string, number>();

  /** The job as its next sandbox must get it. */
  applyTo(key: string, job: SandboxJob): SandboxJob {
    const loadTimeouts = this.#counts.get(key);
    return loadTimeouts === undefined ? job : { ...job, loadTimeouts };
  }

  observe(key: string, event: SandboxEvent): void {
    if (event.type === 'failed' && event.timedOut)
      evictOldest(this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1), rememberedMax);
  }
}
