// Saves states in this donor's own store, which costs no upload (rule 16). A state is written before
// its checkpoint, and the previous one is deleted last, so a torn write leaves that one intact.
import { totalLength } from '../../../../lib/bytes/buffer-list.ts';
import type { JobId, ObjectId } from '../../../../lib/ids.ts';
import {
  chainOf,
  localStateType,
  objectsOf,
  type Checkpoint,
  type CheckpointPosition,
} from '../../../../protocol/checkpoints/checkpoint.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import { queueContract } from '../../../../protocol/contracts/queue.ts';
import type { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import { DailyBudget } from './daily-budget.ts';
import { putChunk } from './put-chunk.ts';
import { jobLifeMsDefault } from '../../../../protocol/limits.ts';

/** Limits disk wear and the time spent copying: 64 MiB every 10 s would be 540 GiB a day. */
const writtenBytesPerDay = 32 * 2 ** 30;

export class LocalStates {
  readonly #budget: DailyBudget;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly storageMiB: () => number,
  ) {
    this.#budget = new DailyBudget(
      () => context.scope.now(),
      () => writtenBytesPerDay,
    );
  }

  /** Whether the budget has recovered from the last save. */
  get isReady(): boolean {
    return this.#hasDisk && this.context.scope.now() >= this.#budget.nextAt;
  }

  get #hasDisk(): boolean {
    const { storage, profileRole } = this.context.platform;
    return storage.durable && profileRole !== 'second';
  }

  /** Replaces the item's local state. False if the store or the budget has no room for it. */
  async save(position: CheckpointPosition, chunks: readonly Uint8Array[]): Promise<boolean> {
    const { context } = this;
    const bytes = totalLength(chunks);
    if (!this.#hasDisk || !this.#budget.allows(bytes)) return false;
    // Spent even if it does not fit, so that futile snapshots become rare too.
    this.#budget.spend(bytes);
    // It has to fit beside the state that it replaces.
    if (2 * bytes > this.storageMiB() * 2 ** 20) return false;
    const type = `${localStateType};item=${position.item};step=${position.step}`;
    // Its job may have been extended. The state is deleted when its item is decided.
    const expires = context.scope.wall() + jobLifeMsDefault;
    const ids: ObjectId[] = [];
    for (const chunk of chunks) {
      const stored = await putChunk(context, { name: '', type, expires, staged: true }, chunk);
      if (stored === undefined) break;
      ids.push(stored.id);
    }
    if (ids.length === chunks.length) {
      const checkpoint = { ...position, ...chainOf(ids) };
      if ((await context.ask(queueContract.setLocalCheckpoint, checkpoint)).ok) return true;
    }
    await context.ask(blocksContract.banObjects, { ids });
    return false;
  }

  /** The local checkpoints of these items, without those whose states have been evicted. */
  async find(job: JobId, range: Range): Promise<{ checkpoint: Checkpoint; bytes: number }[]> {
    const reply = await this.context.ask(queueContract.listLocalCheckpoints, {
      job,
      range: [...range],
    });
    const found = [];
    for (const checkpoint of reply.ok ? reply.value.body.checkpoints : []) {
      const bytes = await this.#sizeOf(checkpoint);
      if (bytes !== undefined) found.push({ checkpoint, bytes });
    }
    return found;
  }

  async #sizeOf(checkpoint: Checkpoint): Promise<number | undefined> {
    let bytes = 0;
    for (const id of objectsOf(checkpoint)) {
      // Unlike a read, this does not search the network for what is missing here.
      if (!(await this.context.ask(blocksContract.pollSeeding, { id })).ok) return undefined;
      const found = await this.context.ask(blocksContract.getManifest, { id });
      if (!found.ok) return undefined;
      bytes += found.value.body.manifest.size;
    }
    return bytes;
  }
}
