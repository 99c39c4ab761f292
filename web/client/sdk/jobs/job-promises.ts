// A job's `ready` and `done`, for local and remote handles.
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { deferred } from '../lib/deferred.ts';
import type { JobState } from '../../api/types.ts';

export class JobPromises {
  readonly ready = deferred<void>();
  done = deferred<JobState>();
  #endedAs: JobState | undefined;

  constructor() {
    // Callers need not handle this rejection.
    this.ready.promise.catch(() => undefined);
  }

  /** A job can leave its final state, as after a retry, but a promise cannot. */
  follow(state: JobState): void {
    if (this.#endedAs !== undefined && this.#endedAs !== state) this.done = deferred();
    this.#endedAs = hasEnded({ state }) ? state : undefined;
    if (this.#endedAs !== undefined) this.done.resolve(state);
  }

  /** Aborts with `signal` until the job has ended. From then on, `signal` has no listener. */
  untilEnded(signal: AbortSignal): AbortSignal {
    const follower = new AbortController();
    const abort = () => {
      if (this.#endedAs === undefined) follower.abort(signal.reason);
    };
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort);
    void this.done.promise.then(() => signal.removeEventListener('abort', abort));
    return follower.signal;
  }
}
