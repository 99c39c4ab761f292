// Uploads the states of one run, and announces their checkpoints. A state is a list of chunks: a
// full state, then increments. Each chunk is uploaded once, and those inherited from the previous
// donor not at all.
import { totalLength } from '../../../../lib/bytes/buffer-list.ts';
import type { ObjectId } from '../../../../lib/ids.ts';
import { withMerge, type Chain, type Merge } from '../../../../protocol/checkpoints/chain.ts';
import {
  chainOf,
  checkpointType,
  objectsOf,
  type Checkpoint,
  type CheckpointPosition,
  type NewCheckpoint,
} from '../../../../protocol/checkpoints/checkpoint.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import { queueContract } from '../../../../protocol/contracts/queue.ts';
import type { JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import { jobTagOf } from '../../../../protocol/objects/retention-record.ts';
import type { Bus } from '../../../../platform/service.ts';
import { putChunk } from './put-chunk.ts';
import { isCutOff, waitWhileCutOff } from './store-contact.ts';
import type { CheckpointUploadBudget } from './upload-budget.ts';

export interface ItemState extends Chain {
  readonly position: CheckpointPosition;
}

export class StateUpload {
  /** The chunks that this run has stored as objects, by their number. */
  readonly #stored = new Map<number, ObjectId>();
  /** False once stores have dropped something that the state was built on. */
  #inherits = true;
  #acknowledged: NewCheckpoint | undefined;
  /** The latest merge, for states that were taken before it and are sent after it. */
  #merge: Merge | undefined;
  /** How much of the current chunk has been uploaded. */
  #sentBytes = 0;
  /** How many objects were dropped because nobody received them. */
  #undelivered = 0;

  constructor(
    private readonly bus: Bus,
    private readonly manifest: JobManifest,
    private readonly budget: CheckpointUploadBudget,
    /** The group's checkpoints that the run may resume from. */
    private readonly replicated: readonly Checkpoint[],
  ) {}

  /** Whether the group has this state, or a later one. A donor that is alone is the whole group. */
  isSent({ position: { item, step }, chunks, inherited }: ItemState): boolean {
    return (
      chunks.length === inherited.length ||
      (this.#acknowledged?.item === item && this.#acknowledged.step >= step)
    );
  }

  /** Whether others could resume from the last checkpoint that was sent, without this tab. */
  async outlivesTab(): Promise<boolean> {
    const objects = this.#acknowledged === undefined ? [] : objectsOf(this.#acknowledged);
    return (await Promise.all(objects.map((id) => this.#isHeld(id)))).every(Boolean);
  }

  unsentBytes(state: ItemState): number {
    const { before, chunks, inherited } = this.#merged(state);
    const unsent = chunks.filter(
      (_, index) =>
        !this.#stored.has(before + index) && !(this.#inherits && index < inherited.length),
    );
    return Math.max(0, totalLength(unsent) - this.#sentBytes);
  }

  /** Resolves to true once others can resume from this state. One call at a time. */
  async send(state: ItemState, isCancelled?: () => boolean): Promise<boolean> {
    if (this.isSent(state)) return true;
    const { position } = state;
    // The item had to restart, and members would drop its checkpoints until it has caught up.
    const ahead = this.replicated.filter(
      ({ item, step }) => item === position.item && step >= position.step,
    );
    if (ahead.length > 1 || !this.budget.allows(this.unsentBytes(state))) return false;
    await waitWhileCutOff(this.bus, this.manifest.submitter);
    const objects = await this.#objectsOf(this.#merged(state), isCancelled);
    if (state.before > (this.#merge?.before ?? Infinity)) this.#merge = undefined;
    return objects !== undefined && this.#announce({ ...position, ...chainOf(objects) });
  }

  /**
   * Replaces the chain that was just sent with its merged form, and returns whether later states
   * build on that. Members drop the old chunks only once they have stored the new checkpoint.
   */
  async sendMerged(state: ItemState, merge: Merge, isCancelled: () => boolean): Promise<boolean> {
    if (isCancelled() || !this.budget.allows(merge.chunk.length)) return false;
    const { position } = state;
    const replaced = objectsOf(this.#acknowledged!);
    const object = await this.#store(`step=${position.step};merged`, merge.chunk, isCancelled);
    if (object === undefined) return false;
    // Stores may have had room for the old chunks, and none for this one.
    const isLessSafe = !(await this.#isHeld(object)) && (await this.#isHeld(replaced[merge.from]!));
    if (isLessSafe) {
      await this.bus.ask(blocksContract.banObjects, { ids: [object] });
      return false;
    }
    const objects = [...replaced.slice(0, merge.from), object];
    const { before } = withMerge(state, merge);
    for (const [index, id] of objects.entries()) this.#stored.set(before + index, id);
    this.#merge = merge;
    await this.#announce({ ...position, ...chainOf(objects) });
    return true;
  }

  #merged(state: ItemState): ItemState {
    return this.#merge === undefined ? state : withMerge(state, this.#merge);
  }

  async #announce(checkpoint: NewCheckpoint): Promise<boolean> {
    const reply = await this.bus.ask(queueContract.recordCheckpoint, checkpoint);
    if (!reply.ok && reply.fault.code === 'conflict') {
      this.#stored.clear();
      this.#inherits = false;
    }
    if (!reply.ok || !reply.value.body.kept) return false;
    this.#acknowledged = checkpoint;
    return true;
  }

  /** Stores the chunks that others lack. Undefined if no store accepts them. */
  async #objectsOf(
    { position, before, chunks, inherited }: ItemState,
    isCancelled?: () => boolean,
  ): Promise<ObjectId[] | undefined> {
    for (const number of this.#stored.keys()) if (number < before) this.#stored.delete(number);
    const objects: ObjectId[] = [];
    for (const [index, chunk] of chunks.entries()) {
      const inheritedObject =
        this.#inherits && !this.#stored.has(before + index) ? inherited[index] : undefined;
      if (inheritedObject !== undefined && (await this.#isHeld(inheritedObject))) {
        objects.push(inheritedObject);
        continue;
      }
      const object =
        this.#stored.get(before + index) ??
        (await this.#store(`step=${position.step};piece=${index}`, chunk, isCancelled));
      if (object === undefined) return undefined;
      this.#stored.set(before + index, object);
      objects.push(object);
    }
    return objects;
  }

  /** `mark` makes the object new even if an equal one was dropped before. */
  async #store(
    mark: string,
    chunk: Uint8Array,
    isCancelled?: () => boolean,
  ): Promise<ObjectId | undefined> {
    const { expires, softExpiry, submitter: owner } = this.manifest;
    const settings = {
      name: '',
      type: `${checkpointType};${mark}${this.#undelivered > 0 ? `;retry=${this.#undelivered}` : ''}`,
      expires,
      softExpiry,
      owner,
      job: jobTagOf(this.manifest),
    };
    const onSent = (bytes: number) => (this.#sentBytes += bytes);
    const stored = await putChunk(this.bus, settings, chunk, onSent, isCancelled);
    this.budget.recordUpload(stored === undefined ? this.#sentBytes : chunk.length, stored?.copies);
    this.#sentBytes = 0;
    if (stored?.copies !== 0 || !(await isCutOff(this.bus, owner))) return stored?.id;
    // A checkpoint of it would replace one that others can read.
    await this.bus.ask(blocksContract.banObjects, { ids: [stored.id] });
    this.#undelivered++;
    return undefined;
  }

  /** Whether others could still read the object without this tab. */
  async #isHeld(id: ObjectId): Promise<boolean> {
    const health = await this.bus.ask(blocksContract.getHealth, { id });
    return health.ok && health.value.body.copies > 0;
  }
}
