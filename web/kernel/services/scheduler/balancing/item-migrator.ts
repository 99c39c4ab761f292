// Migrates a running item to another donor, the target: when its submitter asks, or when it is a
// straggler. This is pre-copy migration built from ordinary checkpoints and an ordinary claim, so
// either tab may die at any point.
//
//   1. Find the fastest member with a free worker.
//   2. Save a checkpoint and let the target fetch it, while the item keeps running.
//   3. Repeat while the increments shrink.
//   4. Stop, save the rest and release the part. The target is notified first.
//
// Sending the last increment directly would be faster, but would need a recovery path of its own.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { IdentityId, JobId, PeerId, RecordId } from '../../../lib/ids.ts';
import { objectsOf } from '../../../protocol/checkpoints/checkpoint.ts';
import { executorClient } from '../../../clients/executor.ts';
import type { Running } from '../../../protocol/contracts/executor.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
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

const roundsMax = 5;
/** Another round would save less time than the claim takes. */
const smallIncrementBytes = 256 * 1024;
const lookupTimeoutMs = 2_000;
const fetchMsMax = 120_000;
/**
 * A straggler has run here at least this long, and an idle member computes the job's items
 * `speedupMin` times as fast.
 */
const stragglerMsMin = 30_000;
const speedupMin = 2;
const checkEveryMs = 10_000;

export interface ItemMigratorHost {
  members(): readonly Member[];
  /** Whether this tab would start a part of the job immediately. */
  isFreeFor(job: JobId): boolean;
  /** False for checked jobs: each voter has to compute an item alone. */
  mayMove(job: JobId): boolean;
  /** How long the job's latest items took here; undefined before the first. */
  itemMs(job: JobId): number | undefined;
  /** Stops and releases the part that runs the item. */
  leave(job: JobId, item: number): void;
}

interface MigrationTarget {
  readonly peer: PeerId;
  /** Infinity if it has not finished an item of the job yet. */
  readonly itemMs: number;
}

/** A part with checkpoints, and the item of it that is being computed. */
interface RunningCheckpointedItem extends Pick<Running, 'job' | 'record' | 'progress'> {
  readonly item: number;
  readonly since: number;
  readonly saver: RunCheckpointer;
}

export class ItemMigrator {
  #current: readonly RunningCheckpointedItem[] = [];
  readonly #moving = new Set<RecordId>();
  readonly #targets = new Map<RecordId, PeerId>();
  #checkedAt = -Infinity;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly checkpoints: CheckpointManager,
    private readonly host: ItemMigratorHost,
  ) {}

  setRunning(running: readonly Running[]): void {
    this.#current = running.flatMap(({ job, record, item, progress, phase }) => {
      const saver = this.checkpoints.get(record);
      if (saver === undefined || item === undefined || phase !== 'running') return [];
      return [
        {
          job,
          record,
          item,
          progress,
          saver,
          since: this.#find(job, item)?.since ?? this.context.platform.clock.now(),
        },
      ];
    });
  }

  items(job: JobId): RunningItem[] {
    return this.#current
      .filter((one) => one.job === job)
      .slice(0, statusRunsMax)
      .map(({ item, progress, record, saver }) => ({
        item,
        progress,
        moving: this.#moving.has(record),
        ...saver.atRisk(),
      }));
  }

  /** Begins to move an item. False if it does not run here, or cannot move. */
  move(job: JobId, item: number): boolean {
    const one = this.host.mayMove(job) ? this.#find(job, item) : undefined;
    if (one !== undefined) void this.#move(one, () => true);
    return one !== undefined;
  }

  /** Called periodically. Moves the item that has run longest, if it is a straggler. */
  tick(): void {
    const now = this.context.platform.clock.now();
    const [oldest] = this.#current
      .filter(({ job }) => this.host.mayMove(job))
      .toSorted((a, b) => a.since - b.since);
    if (
      oldest === undefined ||
      now - oldest.since < stragglerMsMin ||
      now - this.#checkedAt < checkEveryMs
    )
      return;
    this.#checkedAt = now;
    if (
      !this.host
        .members()
        .some(({ offer }) => offer !== null && offer.sandbox.claimed < offer.sandbox.workersAllowed)
    )
      return;
    // An item that is merely long stays with a donor that was quick with the others, so it does not
    // go back and forth.
    const itemMs = this.host.itemMs(oldest.job) ?? now - oldest.since;
    void this.#move(
      oldest,
      (target) => target !== undefined && target.itemMs * speedupMin <= itemMs,
    );
  }

  /** Stops and releases a running part. `target` gets a head start on it. */
  yieldTo(record: RecordId, target: PeerId | undefined): void {
    const one = this.#current.find((each) => each.record === record);
    if (one === undefined) return;
    if (target !== undefined) evictOldest(this.#targets.set(record, target), statusRunsMax);
    this.host.leave(one.job, one.item);
  }

  /** Removes and returns the peer that should get a released part. */
  takeTarget(record: RecordId): PeerId | undefined {
    const target = this.#targets.get(record);
    this.#targets.delete(record);
    return target;
  }

  /** This tab's reply to a member that is looking for a target. */
  offer(job: JobId): { readonly free: boolean; readonly itemMs: number | null } {
    return { free: this.host.isFreeFor(job), itemMs: this.host.itemMs(job) ?? null };
  }

  /**
   * Called on the target: fetches the latest state of the item that `from` has saved. Returns true
   * once this tab is ready to resume from it.
   */
  async prefetch(job: JobId, item: number, from: IdentityId): Promise<boolean> {
    if (!this.host.isFreeFor(job)) return false;
    const found = await queueClient.findCheckpoints(
      this.context,
      { job, range: [item, item + 1] },
      { timeoutMs: 60_000 },
    );
    const latest = found.ok
      ? found.value.body.checkpoints.find(({ by }) => by === from)
      : undefined;
    if (latest === undefined) return false;
    return (
      await executorClient.prefetchState(
        this.context,
        { job, objects: objectsOf(latest) },
        { timeoutMs: fetchMsMax },
      )
    ).ok;
  }

  #find(job: JobId, item: number): RunningCheckpointedItem | undefined {
    return this.#current.find((one) => one.job === job && one.item === item);
  }

  /**
   * `accepts` is also called without a target. The part then goes to whoever claims it, such as a
   * tab that does not support migration.
   */
  async #move(
    one: RunningCheckpointedItem,
    accepts: (target: MigrationTarget | undefined) => boolean,
  ): Promise<void> {
    const { job, item, record } = one;
    const fastest = await this.#fastestFree(job);
    if (!accepts(fastest) || this.#moving.has(record)) return;
    this.#moving.add(record);
    const target =
      fastest !== undefined && (await this.#preCopy(one, fastest.peer)) ? fastest : undefined;
    this.#moving.delete(record);
    if (!accepts(target) || this.#find(job, item)?.saver !== one.saver) return;
    if (target !== undefined) one.saver.prepareToMove();
    this.yieldTo(record, target?.peer);
  }

  async #fastestFree(job: JobId): Promise<MigrationTarget | undefined> {
    const replies = this.host
      .members()
      .map(async ({ peer, status }): Promise<MigrationTarget[]> => {
        if (peer === this.context.self.peer || status !== 'alive') return [];
        const reply = await schedulerClient.proposeMove(
          this.context,
          { job },
          { peer, timeoutMs: lookupTimeoutMs },
        );
        return reply.ok && reply.value.body.free
          ? [{ peer, itemMs: reply.value.body.itemMs ?? Infinity }]
          : [];
      });
    return (await Promise.all(replies)).flat().toSorted((a, b) => a.itemMs - b.itemMs)[0];
  }

  /** Returns false if the state could not be saved, or the target did not get it. */
  async #preCopy({ job, item, saver }: RunningCheckpointedItem, peer: PeerId): Promise<boolean> {
    for (let round = 1, before = Infinity; ; round++) {
      const bytes = await saver.saveNow();
      if (bytes === undefined) return false;
      const reply = await schedulerClient.prepareMove(
        this.context,
        { job, item },
        { peer, timeoutMs: fetchMsMax },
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
