// Notices a runtime whose engine cannot start in this browser, as Pyodide cannot on some versions
// of iOS. The tab then leaves its jobs to other donors, instead of reporting them as broken.
import type { Runtime } from '../../protocol/jobs/runtimes.ts';
import { failure, type Outcome } from '../../lib/outcome.ts';
import type { Clock } from '../../platform/ports.ts';
import { workerMiB } from '../../protocol/contracts/resources.ts';
import type { SandboxEvent, SandboxJob } from '../../protocol/sandbox/sandbox-types.ts';

/** The cause may have been a passing lack of memory. */
export const engineRetryMs = 30 * 60_000;

export class EngineHealth {
  readonly #proven = new Set<Runtime>();
  readonly #failures = new Map<Runtime, { readonly message: string; readonly untilMs: number }>();

  constructor(private readonly clock: Clock) {}

  /** Undefined if the runtime may be tried. The fault is 'not-found', as for a missing one. */
  refusalOf(runtime: Runtime): Outcome<never> | undefined {
    const last = this.#failures.get(runtime);
    return last && this.clock.now() < last.untilMs ? failure('not-found', last.message) : undefined;
  }

  /** Returns the event, which blames the engine only if the job cannot be the cause. */
  review(job: Pick<SandboxJob, 'runtime' | 'memoryMiB'>, event: SandboxEvent): SandboxEvent {
    const { runtime, memoryMiB = Infinity } = job;
    if (event.type === 'ready') {
      this.#proven.add(runtime);
      this.#failures.delete(runtime);
    }
    if (event.type !== 'failed' || event.isEngine !== true) return event;
    if (this.#proven.has(runtime) || memoryMiB < workerMiB)
      return { type: 'failed', error: event.error };
    const message = `This browser cannot start the job’s runtime, and may need an update. ${event.error.message}`;
    this.#failures.set(runtime, { message, untilMs: this.clock.now() + engineRetryMs });
    return { ...event, error: { ...event.error, message } };
  }
}
