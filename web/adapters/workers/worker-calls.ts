// Comlink calls to one of our own Workers. Each has a timeout, because a call to a dead Worker
// never settles.
import { wrap, type Remote } from 'comlink';
import { FaultError } from '../../lib/outcome.ts';
import type { Clock } from '../../platform/ports.ts';

export interface WorkerCalls<Methods> {
  /**
   * Returns what `run` does, or throws what it throws. Also throws a FaultError: 'too-late' after
   * `msMax`, 'internal' if the Worker could not be started or has ended.
   */
  call<T>(
    run: (methods: Remote<Methods>) => Promise<T>,
    msMax: number,
    timeoutMessage: string,
  ): Promise<T>;
}

/**
 * The Worker is created on the first call. If it fails or times out, all pending calls are
 * rejected, and the next call creates a new one.
 */
export function workerCalls<Methods>(clock: Clock, make: () => Worker): WorkerCalls<Methods> {
  let current:
    | {
        readonly worker: Worker;
        readonly methods: Remote<Methods>;
        readonly waiting: Set<(error: FaultError) => void>;
      }
    | undefined;
  const start = () => {
    const worker = make();
    const started = {
      worker,
      methods: wrap<Methods>(worker),
      waiting: new Set<(error: FaultError) => void>(),
    };
    worker.addEventListener('error', (event) => {
      event.preventDefault();
      terminate(
        started,
        new FaultError(
          'internal',
          `A background worker of this page failed${event.message ? `: ${event.message}` : '.'}`,
        ),
      );
    });
    return started;
  };
  const terminate = (started: NonNullable<typeof current>, error: FaultError) => {
    started.worker.terminate();
    if (current === started) current = undefined;
    for (const reject of started.waiting) reject(error);
    started.waiting.clear();
  };
  return {
    async call(run, msMax, timeoutMessage) {
      const target = (current ??= start());
      return new Promise((resolve, reject) => {
        target.waiting.add(reject);
        const timeOut = () => {
          reject(new FaultError('too-late', timeoutMessage));
          terminate(
            target,
            new FaultError('too-late', 'A background worker of this page hung and was restarted.'),
          );
        };
        // In two halves, so that one stall of the whole machine cannot use up the time.
        let cancel = clock.after(msMax / 2, () => (cancel = clock.after(msMax / 2, timeOut)));
        run(target.methods)
          .then(resolve, reject)
          .finally(() => {
            cancel();
            target.waiting.delete(reject);
          });
      });
    },
  };
}
