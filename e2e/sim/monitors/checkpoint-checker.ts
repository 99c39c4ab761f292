// Checks S13: once all tabs are back, whoever claims an unfinished item can read a checkpoint at
// least as advanced as the last acknowledged one.
import type { JobId } from '../../../web/lib/ids.ts';
import { blocksContract } from '../../../web/protocol/contracts/blocks.ts';
import { ledgerContract } from '../../../web/protocol/contracts/ledger.ts';
import { queueContract } from '../../../web/protocol/contracts/queue.ts';
import { objectsOf, type NewCheckpoint } from '../../../web/protocol/checkpoints/checkpoint.ts';
import type { Bus } from '../../../web/platform/service.ts';

export class CheckpointChecker {
  readonly #acknowledged = new Map<string, NewCheckpoint>();

  acknowledged(checkpoint: NewCheckpoint): void {
    const key = `${checkpoint.job} ${checkpoint.item}`;
    const before = this.#acknowledged.get(key);
    if (before === undefined || before.round < checkpoint.round || before.step < checkpoint.step)
      this.#acknowledged.set(key, checkpoint);
  }

  /**
   * Describes the acknowledged checkpoints of `jobs` that `bus` cannot resume from. An item that
   * any tab sees as decided needs no checkpoint.
   */
  async missing(bus: Bus, jobs: ReadonlySet<JobId>, allBuses: readonly Bus[]): Promise<string[]> {
    const missing: string[] = [];
    for (const { job, item, round, step } of this.#acknowledged.values()) {
      if (!jobs.has(job)) continue;
      const range: [number, number] = [item, item + 1];
      const found = await bus.ask(queueContract.findCheckpoints, { job, range });
      const furthest = found.ok
        ? found.value.body.checkpoints.find((one) => one.round === round)
        : undefined;
      const reads = await Promise.all(
        (furthest === undefined ? [] : objectsOf(furthest)).map((object) =>
          bus.ask(blocksContract.readSegment, { object, segment: 0 }, { timeoutMs: 10_000 }),
        ),
      );
      if (furthest !== undefined && furthest.step >= step && reads.every(({ ok }) => ok)) continue;
      const open = await Promise.all(
        allBuses.map(async (one) => {
          const found = await one.ask(ledgerContract.listUndecided, {
            job,
            from: item,
            end: item + 1,
            max: 1,
          });
          const [chunk] = found.ok ? found.value.body.undecided : [];
          return chunk !== undefined && chunk.range[0] <= item && chunk.round === round;
        }),
      );
      if (open.every(Boolean))
        missing.push(
          `item ${item} was saved at ${step} ms, but the latest checkpoint is ${furthest?.step ?? 'missing'}`,
        );
    }
    return missing;
  }
}
