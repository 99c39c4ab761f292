// Releases the calls of a wrapped function in batches, as their results arrive.
import { union, type RangeList } from '../../../lib/collections/range-list.ts';
import type { Cancel, Clock } from '../../../platform/ports.ts';
import type { Job } from '../../api/types.ts';

const batchMs = 250;

export class CallReceipts {
  #received: RangeList = [];
  #cancelTimer: Cancel | undefined;

  constructor(
    private readonly job: Pick<Job, 'release'>,
    private readonly clock: Pick<Clock, 'after'>,
  ) {}

  add(index: number): void {
    this.#received.push([index, index + 1]);
    this.#cancelTimer ??= this.clock.after(batchMs, () => this.flush());
  }

  /** Each batch repeats the earlier ones, so a failure needs no retry. */
  flush(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#received = union(this.#received);
    this.job.release([...this.#received]).catch(() => undefined);
  }
}
