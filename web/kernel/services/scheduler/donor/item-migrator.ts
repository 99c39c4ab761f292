// Migrates a running item to another donor, the target: when its submitter asks, or when it is a
// straggler or paused. This is pre-copy migration built from ordinary checkpoints and an ordinary
// claim, so either tab may die at any point.
//
//   1. Find the fastest member with a free worker.
//   2. Save a checkpoint and let the target fetch it, while the item keeps running.
//   3. Repeat while the increments shrink.
//   4. Stop, save the rest and return the part. The target is notified first.
//
// A paused item cannot run meanwhile. While its state is uploaded, the target loads the program, and
// the previous checkpoint if the state builds on that.
//
// Sending the last increment directly would be faster, but would need a recovery path of its own.
import type { IdentityId, JobId, ObjectId, PeerId, RecordId } from '../../../../lib/ids.ts';
import { slowTransferMsMax } from '../../../../protocol/limits.ts';
import { objectsOf } from '../../../../protocol/checkpoints/checkpoint.ts';
import { executorContract } from '../../../../protocol/contracts/executor.ts';
import { queueContract } from '../../../../protocol/contracts/queue.ts';
import {
  schedulerContract,
  statusRunsMax,
  type RunningItem,
} from '../../../../protocol/contracts/scheduler.ts';
import { isStoppable } from '../../../../protocol/jobs/job-manifest.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import type { CheckpointManager } from '../checkpoints/checkpointer.ts';
import type { RunCheckpointer } from '../checkpoints/run-checkpointer.ts';
import { mayMigrate } from '../job-predicates.ts';
import { otherMembers } from '../load/group-load.ts';
import type { LoadTracker } from '../load/load-tracker.ts';
import { pollTimeoutMs } from '../timing.ts';
import type { ClaimedPart } from './claimed-part.ts';
import type { ClaimedParts } from './claimed-parts.ts';

const roundsMax = 5;
/** Another round would save less time than the claim takes. */
const smallIncrementBytes = 256 * 1024;

export class ItemMigrator {
  readonly #moving = new Set<ClaimedPart>();
  /** Each prepares for one item at a time. */
  readonly #targets = new Map<ClaimedPart, PeerId>();
  #movedAt = -Infinity;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly checkpoints: CheckpointManager,
    private readonly parts: ClaimedParts,
    private readonly tracker: LoadTracker,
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
   * Begins to move an item, back to the queue if no donor is free. False if it does not run
   * here, or saves no state.
   */
  evict(job: JobId, item: number): boolean {
    const part = this.parts.ofJob(job).find((one) => this.#currentOf(one)?.item === item);
    if (part !== undefined) void this.#move(part, this.#fastestFirst(job), false);
    return part !== undefined;
  }

  moveToFaster(part: ClaimedPart, targets: readonly PeerId[]): void {
    this.#movedAt = this.context.scope.now();
    void this.#move(part, targets, true);
  }

  /**
   * Uploads the state of a paused part. A stoppable program loses nothing by moving, so it then goes
   * to a free donor. Otherwise it stays, and the steward may queue a copy.
   */
  async handOver(part: ClaimedPart): Promise<void> {
    const { job, record, state } = part;
    const saver = this.checkpoints.get(record);
    const item = state.kind === 'paused' ? state.run.item : undefined;
    if (saver === undefined || item === undefined) return;
    const mayMove = mayMigrate(job) && isStoppable(job.manifest);
    const choosing = this.#chooseTarget(part, mayMove ? this.#fastestFirst(job.id) : []);
    const isSent = await saver.handOver((isIncrement) => {
      const base = isIncrement ? item : undefined;
      void choosing.then((peer) => peer && this.#prepare(job.id, base, peer));
    });
    const target = await choosing;
    // The upload may have taken minutes.
    const isWanted = isSent && target !== undefined && (await this.#isFree(job.id, target));
    this.#targets.delete(part);
    if (!isWanted || part.state.kind !== 'paused') return;
    saver.move = 'ready';
    part.successor = target;
    this.parts.stop([part], 'moved');
  }

  /** Stops a running part. If it is moved, it returns to the queue, and `target` gets a head start. */
  yieldTo(record: RecordId, target: PeerId | undefined, cause: 'moved' | 'overtaken'): void {
    const part = this.parts.get(record);
    if (part?.state.kind !== 'running') return;
    if (cause === 'moved') part.successor = target;
    this.parts.stop([part], cause);
  }

  /**
   * Called on the target: loads the job's program, and the latest state of the item that `from` has
   * saved. Returns true once this tab is ready to resume from such a state.
   */
  async prefetch(job: JobId, item: number | undefined, from: IdentityId): Promise<boolean> {
    if (!this.isFreeFor(job)) return false;
    const objects = item === undefined ? [] : await this.#latestState(job, item, from);
    const options = { timeoutMs: slowTransferMsMax };
    const loaded = await this.context.ask(
      executorContract.prefetchState,
      { job, objects },
      options,
    );
    return loaded.ok && objects.length > 0;
  }

  async #latestState(job: JobId, item: number, from: IdentityId): Promise<ObjectId[]> {
    const options = { timeoutMs: slowTransferMsMax };
    const range: [number, number] = [item, item + 1];
    const found = await this.context.ask(queueContract.findCheckpoints, { job, range }, options);
    const checkpoints = found.ok ? found.value.body.checkpoints : [];
    // A donor without a checkpoint of its own builds on the one that it resumed from.
    const latest = checkpoints.find(({ by }) => by === from) ?? checkpoints[0];
    return latest === undefined ? [] : objectsOf(latest);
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
    const free = await this.#chooseTarget(part, peers);
    const target = free && (await this.#preCopy(job, item, saver, free)) ? free : undefined;
    this.#moving.delete(part);
    this.#targets.delete(part);
    saver.move = 'none';
    if ((needsTarget && target === undefined) || this.#currentOf(part)?.item !== item) return;
    if (target !== undefined) saver.move = 'ready';
    this.yieldTo(part.record, target, 'moved');
  }

  /** Members that seem to be busy come last, so that a move does not wait for their replies. */
  #fastestFirst(job: JobId): PeerId[] {
    const load = this.tracker.read();
    const { times } = load.job(job);
    return otherMembers(load)
      .toSorted(
        (a, b) => Number(b.idle > 0) - Number(a.idle > 0) || times.of(a.peer) - times.of(b.peer),
      )
      .map(({ peer }) => peer);
  }

  /** The first free one, if possible not the target of another item. */
  async #chooseTarget(part: ClaimedPart, peers: readonly PeerId[]): Promise<PeerId | undefined> {
    const replies = peers.map((peer) => ({ peer, isFree: this.#isFree(part.job.id, peer) }));
    let shared: PeerId | undefined;
    for (const { peer, isFree } of replies) {
      if (!(await isFree)) continue;
      shared ??= peer;
      if ([...this.#targets].some(([other, target]) => other !== part && target === peer)) continue;
      this.#targets.set(part, peer);
      return peer;
    }
    return shared;
  }

  /** An offer does not tell whether its donor would run the job. */
  async #isFree(job: JobId, peer: PeerId): Promise<boolean> {
    const options = { peer, timeoutMs: pollTimeoutMs };
    const reply = await this.context.ask(schedulerContract.proposeMove, { job }, options);
    return reply.ok && reply.value.body.free;
  }

  /** Returns whether the target has fetched the latest checkpoint. */
  async #prepare(job: JobId, item: number | undefined, peer: PeerId): Promise<boolean> {
    const options = { peer, timeoutMs: slowTransferMsMax };
    const reply = await this.context.ask(schedulerContract.prepareMove, { job, item }, options);
    return reply.ok && reply.value.body.ready;
  }

  /** Returns false if the state could not be saved, or the target did not get it. */
  async #preCopy(job: JobId, item: number, saver: RunCheckpointer, peer: PeerId): Promise<boolean> {
    for (let round = 1, before = Infinity; ; round++) {
      const bytes = await saver.saveNow();
      if (bytes === undefined || !(await this.#prepare(job, item, peer))) return false;
      // In the first round the target fetches everything, however little was new, and the item
      // changes meanwhile.
      if (round === 1) continue;
      if (bytes <= smallIncrementBytes || bytes > before * 0.8 || round === roundsMax) return true;
      before = bytes;
    }
  }
}
