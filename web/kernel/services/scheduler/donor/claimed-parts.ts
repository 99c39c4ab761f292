// The parts that this tab has claimed. The scheduler stops their runs only through `stop`.
import { assert } from '../../../../lib/assert.ts';
import { intersect } from '../../../../lib/collections/range-list.ts';
import type { JobId, RecordId } from '../../../../lib/ids.ts';
import { executorContract } from '../../../../protocol/contracts/executor.ts';
import type { Claim } from '../../../../protocol/contracts/queue.ts';
import type { ScopedBus } from '../../../../platform/service.ts';
import type { DecisionLog } from '../decision-log.ts';
import type { ClaimedPart, ReturnCause, StopCause } from './claimed-part.ts';

export class ClaimedParts {
  readonly #parts = new Map<RecordId, ClaimedPart>();

  constructor(
    private readonly bus: ScopedBus,
    private readonly log: DecisionLog,
  ) {}

  get size(): number {
    return this.#parts.size;
  }

  get(record: RecordId): ClaimedPart | undefined {
    return this.#parts.get(record);
  }

  /** In the order in which they were claimed. */
  all(): ClaimedPart[] {
    return [...this.#parts.values()];
  }

  ofJob(id: JobId): ClaimedPart[] {
    return this.all().filter(({ job }) => job.id === id);
  }

  /** Whether this tab already computes some of these items, under another record. */
  overlaps({ job, range, round }: Claim): boolean {
    return this.ofJob(job).some(({ claim, items, isUnstarted, hasStarted }) => {
      const ranges = (items.length > 0 ? items : [claim]).map((span) => span.range);
      return (
        (isUnstarted || hasStarted) &&
        claim.round === round &&
        intersect(ranges, [range]).length > 0
      );
    });
  }

  add(part: ClaimedPart): void {
    assert(!this.#parts.has(part.record), 'a tab has one claim on a record at most');
    this.#parts.set(part.record, part);
  }

  delete(part: ClaimedPart): void {
    assert(!part.hasStarted, 'a claim outlasts its run');
    this.#parts.delete(part.record);
  }

  /** Their finished items are still committed, unless the job has ended. */
  stop(parts: readonly ClaimedPart[], cause: StopCause): void {
    for (const part of parts) {
      if (!part.stop(cause, this.bus.scope.now())) continue;
      void this.bus.ask(executorContract.stopRuns, { records: [part.record] });
      this.log.add(part.job.id, { reason: cause, range: part.claim.range });
    }
  }

  /** Returns the unstarted ones among `parts` to the queue. */
  returnUnstarted(parts: readonly ClaimedPart[], cause: ReturnCause): void {
    const unstarted = parts.filter(({ isUnstarted }) => isUnstarted);
    this.stop(unstarted, cause);
  }
}
