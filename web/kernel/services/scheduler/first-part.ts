// Commits the first finished items of a new tab while its part is still running. That part takes a second or more, and until something is committed nobody can see that the tab works, or how fast. This happens once per tab.
import type { RecordId } from '../../lib/ids.ts';
import type { Cancel, Clock } from '../../platform.ts';
import { executorContract } from '../../protocol/contracts/executor.ts';
import type { Bus } from '../../service.ts';
import type { ResultBlobs } from './hand-in.ts';

const lookAfterMs = 60;
/** If nothing was finished yet, the next wait is longer by this factor. */
const lookLater = 1.25;
const lookAfterMsMax = 1_600;

export class FirstPart {
  #isOver = false;
  /** If several parts run, only one is polled at a time. */
  #asking = false;

  constructor(
    private readonly clock: Clock,
    private readonly bus: Bus,
  ) {}

  /** Called once something has been committed. From then on, parts are committed whole. */
  over(): void {
    this.#isOver = true;
  }

  /** Commits early results of the run that starts now, unless something was committed already. The returned function stops the polling, and resolves once all results taken have been committed. */
  follow(record: RecordId, handIn: (blobs: ResultBlobs, buffers: readonly Uint8Array[]) => Promise<void>): () => Promise<void> {
    if (this.#isOver) return async () => undefined;
    let cancel: Cancel = () => undefined;
    let under: Promise<void> | undefined;
    const look = async (waitMs: number) => {
      if (this.#isOver || this.#asking) return;
      this.#asking = true;
      const reply = await this.bus.ask(executorContract, 'finished', 'delete', { record });
      this.#asking = false;
      if (!reply.ok) return;
      const { blobs } = reply.value.body;
      if (blobs.length === 0) return next(Math.min(lookAfterMsMax, lookLater * waitMs));
      this.over();
      await handIn(blobs, reply.value.buffers);
    };
    const next = (waitMs: number) => {
      cancel = this.clock.after(waitMs, () => {
        under = look(waitMs);
      });
    };
    next(lookAfterMs);
    return async () => {
      cancel();
      await under;
      cancel();
    };
  }
}
