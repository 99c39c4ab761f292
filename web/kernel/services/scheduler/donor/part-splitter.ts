// Gives the unstarted items of a run their own parts, in three steps. Nothing is lost if the tab
// dies between any two. First the run is shortened, while the part still covers all its items. Then
// the rest is appended as a new lineage. Once the run is committed the old part ends, because each
// of its undecided items has another part.
import { hull } from '../../../../lib/collections/range-list.ts';
import type { JobId } from '../../../../lib/ids.ts';
import { executorContract } from '../../../../protocol/contracts/executor.ts';
import { queueContract } from '../../../../protocol/contracts/queue.ts';
import type { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import type { DecisionLog } from '../decision-log.ts';
import { endAfter, rangesOf, spansFrom, splitIntoParts, type RoundSpan } from '../spans.ts';
import { queueTimeoutMs } from '../timing.ts';
import type { ClaimedPart } from './claimed-part.ts';

export class PartSplitter {
  readonly #splitAt = new WeakMap<ClaimedPart, Promise<number>>();

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly log: DecisionLog,
  ) {}

  /** The item from which the part's items have parts of their own; Infinity if none has. */
  async splitAt(part: ClaimedPart): Promise<number> {
    return this.#splitAt.get(part) ?? Infinity;
  }

  /** Retains the part's first `keep` items and the one in progress, and queues the others. */
  split(part: ClaimedPart, keep: number, partCount: number): void {
    const splitting = this.splitAt(part).then(
      async (before) => (await this.#split(part, keep, partCount)) ?? before,
    );
    this.#splitAt.set(part, splitting);
  }

  /** Appends parts for these items. Returns false unless all were appended. */
  async append(job: JobId, items: readonly RoundSpan[], count: number): Promise<boolean> {
    for (const [round, ranges] of splitIntoParts(items, count)) {
      const options = { timeoutMs: queueTimeoutMs };
      const reply = await this.context.ask(
        queueContract.appendParts,
        { job, round, ranges },
        options,
      );
      if (reply.ok) continue;
      this.context.platform.report(
        'warning',
        `A part could not be split for other donors: ${reply.fault.message}`,
      );
      return false;
    }
    return true;
  }

  /** Returns the first item that has got a new part, if any has. */
  async #split(part: ClaimedPart, keep: number, partCount: number): Promise<number | undefined> {
    const reply = await this.context.ask(executorContract.truncateRun, {
      record: part.record,
      end: endAfter(rangesOf(part.items), keep),
    });
    if (!reply.ok) return undefined;
    const { end } = reply.value.body;
    const rest = spansFrom(part.items, end);
    part.shorten(end);
    if (rest.length === 0 || !(await this.append(part.job.id, rest, partCount))) return undefined;
    this.log.add(part.job.id, { reason: 'split', range: hull(rangesOf(rest)) });
    return end;
  }
}
