// Migrates a running item to another donor, the target: when its submitter asks, or when it is a
// straggler. This is pre-copy migration built from ordinary checkpoints and an ordinary claim, so
// either tab may die at any point.
//
//   1. Find the fastest member with a free worker.
//   2. Save a checkpoint and let the target fetch it, while the item keeps running.
//   3. Repeat while the increments shrink.
//   4. Stop, save the rest and return the part. The target is notified first.
//
// Sending the last increment directly would be faster, but would need a recovery path of its own.
import type { IdentityId, JobId, PeerId, RecordId } from '../../../lib/ids.ts';
import { slowTransferMsMax } from '../../../limits.ts';
import { objectsOf } from '../../../protocol/checkpoints/checkpoint.ts';
import { executorClient } from '../../../clients/executor.ts';
import { queueClient } from '../../../clients/queue.ts';
import { schedulerClient } from '../../../clients/scheduler.ts';
import {
  type schedulerContract,
  statusRunsMax,
  type RunningItem,
} from '../../../protocol/contracts/scheduler.ts';
import type { ServiceContext } from '../../../service.ts';
import type { CheckpointManager } from '../checkpoints/checkpointer.ts';
import type { RunCheckpointer } from '../checkpoints/run-checkpointer.ts';
import { pollTimeoutMs } from '../timing.ts';
import type { ClaimedPart } from './claimed-part.ts';
import type { ClaimedParts } from './claimed-parts.ts';

const roundsMax = 5;
/** Another round would save less time than the claim takes. */
const smallIncrementBytes = 256 * 1024;

export class ItemMigrator {
  readonly #moving = new Set<ClaimedPart>();
  #movedAt = -Infinity;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly checkpoints: CheckpointManager,
    private readonly parts: ClaimedParts,
    /** Whether this tab would start a part of the job immediately. */
    readonly isFreeFor: (job: JobId) => boolean,
  ) {}

  items(job: JobId): RunningItem[] {
    return this.parts
      .ofJob(job)
      .flatMap((part) => {
        const current = this.#currentOf(part);
        if (current === undefined) return [];
        const { item, progress, saver } = current;
        return [
          {
            item,
            progress,
            moving: this.#moving.has(part),
            merges: saver.merges,
            ...saver.atRisk(),
          },
        ];
      })
      .slice(0, statusRunsMax);
  }

  /** The time since a move to a faster donor was last attempted. */
  get sinceMoveMs(): number {
    return this.#moving.size > 0 ? 0 : this.context.scope.now() - this.#movedAt;
  }

  /**
   * Begins to move an item, to any donor if none of `targets` is free. False if it does not run
   * here, or saves no state.
   */
  evict(job: JobId, item: number, targets: readonly PeerId[]): boolean {
    const part = this.parts.ofJob(job).find((one) => this.#currentOf(one)?.item === item);
    if (part !== undefined) void this.#move(part, targets, false);
    return part !== undefined;
  }

  moveToFaster(part: ClaimedPart, targets: readonly PeerId[]): void {
    this.#movedAt = this.context.scope.now();
    void this.#move(part, targets, true);
  }

  /** Stops a running part. If it is moved, it returns to the queue, and `target` gets a head start. */
  yieldTo(record: RecordId, target: PeerId | undefined, cause: 'moved' | 'overtaken'): void {
    const part = this.parts.get(record);
    if (part?.state.kind !== 'running') return;
    if (cause === 'moved') part.successor = target;
    this.parts.stop([part], cause);
  }

  /**
   * Called on the target: fetches the latest state of the item that `from` has saved. Returns true
   * once this tab is ready to resume from it.
   */
  async prefetch(job: JobId, item: number, from: IdentityId): Promise<boolean> {
    if (!this.isFreeFor(job)) return false;
    const options = { timeoutMs: slowTransferMsMax };
    const range: [number, number] = [item, item + 1];
    const found = await queueClient.findCheckpoints(this.context, { job, range }, options);
    const latest = found.ok && found.value.body.checkpoints.find(({ by }) => by === from);
    if (!latest) return false;
    const objects = objectsOf(latest);
    return (await executorClient.prefetchState(this.context, { job, objects }, options)).ok;
  }

  /** The item that is being computed, if it saves its state. */
  #currentOf({ record, state }: ClaimedPart) {
    const saver = this.checkpoints.get(record);
    if (state.kind !== 'running' || state.run.phase !== 'running') return undefined;
    const { job, item, progress } = state.run;
    return saver === undefined || item === undefined ? undefined : { job, item, progress, saver };
  }

  async #move(part: ClaimedPart, peers: readonly PeerId[], needsTarget: boolean): Promise<void> {
    const current = this.#currentOf(part);
    if (current === undefined || this.#moving.has(part)) return;
    const { job, item, saver } = current;
    this.#moving.add(part);
    saver.move = 'copying';
    const free = await this.#firstFree(job, peers);
    const target = free && (await this.#preCopy(job, item, saver, free)) ? free : undefined;
    this.#moving.delete(part);
    saver.move = 'none';
    if ((needsTarget && target === undefined) || this.#currentOf(part)?.item !== item) return;
    if (target !== undefined) saver.move = 'ready';
    this.yieldTo(part.record, target, 'moved');
  }

  /** An offer does not tell whether its donor would run the job. */
  async #firstFree(job: JobId, peers: readonly PeerId[]): Promise<PeerId | undefined> {
    const replies = await Promise.all(
      peers.map((peer) =>
        schedulerClient.proposeMove(this.context, { job }, { peer, timeoutMs: pollTimeoutMs }),
      ),
    );
    return peers[replies.findIndex((reply) => reply.ok && reply.value.body.free)];
  }

  /** Returns false if the state could not be saved, or the target did not get it. */
  async #preCopy(job: JobId, item: number, saver: RunCheckpointer, peer: PeerId): Promise<boolean> {
    for (let round = 1, before = Infinity; ; round++) {
      const bytes = await saver.saveNow();
      if (bytes === undefined) return false;
      const reply = await schedulerClient.prepareMove(
        this.context,
        { job, item },
        { peer, timeoutMs: slowTransferMsMax },
      );
      if (!reply.ok || !reply.value.body.ready) return false;
      // In the first round the target fetches everything, however little was new, and the item
      // changes meanwhile.
      if (round === 1) continue;
      if (bytes <= smallIncrementBytes || bytes > before * 0.8 || round === roundsMax) return true;
      before = bytes;
    }
  }
}
