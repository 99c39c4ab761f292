// Commits the first finished items of a new tab while its part is still running. That part takes a
// second or more, and until something is committed nobody can see that the tab works, or how fast.
// This happens once per tab.
import type { RecordId } from '../../../lib/ids.ts';
import type { Clock } from '../../../platform.ts';
import { executorClient } from '../../../clients/executor.ts';
import { Timer } from '../../../runtime/timer.ts';
import type { Bus } from '../../../service.ts';
import type { ResultBlobs } from './part-commit.ts';

const pollAfterMs = 60;
/** If nothing was finished yet, the next wait is longer by this factor. */
const pollBackoffFactor = 1.25;
const pollAfterMsMax = 1_600;

export class EarlyCommit {
  #isDisabled = false;
  /** If several parts run, only one is polled at a time. */
  #isPolling = false;

  constructor(
    private readonly clock: Clock,
    private readonly bus: Bus,
  ) {}

  /** Called once something has been committed. From then on, parts are committed whole. */
  disable(): void {
    this.#isDisabled = true;
  }

  /**
   * Commits early results of the run that starts now, unless something was committed already. The
   * returned function stops the polling, and resolves once all results taken have been committed.
   */
  follow(
    record: RecordId,
    commit: (blobs: ResultBlobs, buffers: readonly Uint8Array[]) => Promise<void>,
  ): () => Promise<void> {
    if (this.#isDisabled) return async () => undefined;
    let waitMs = pollAfterMs;
    let polling: Promise<void> | undefined;
    const poll = async (): Promise<void> => {
      if (this.#isDisabled || this.#isPolling) return;
      this.#isPolling = true;
      const reply = await executorClient.takeFinishedResults(this.bus, { record });
      this.#isPolling = false;
      if (!reply.ok) return;
      const { blobs } = reply.value.body;
      waitMs = Math.min(pollAfterMsMax, pollBackoffFactor * waitMs);
      if (blobs.length === 0) return timer.start(waitMs);
      this.disable();
      await commit(blobs, reply.value.buffers);
    };
    const timer = new Timer(this.clock, () => void (polling = poll()));
    timer.start(waitMs);
    return async () => {
      timer.cancel();
      await polling;
      timer.cancel();
    };
  }
}
