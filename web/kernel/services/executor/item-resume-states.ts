// Tracks the states that a run's items resume from: those saved by other donors, and the latest one
// saved here by the current item. A state is opaque bytes: a full state, then any increments.
//
// An item resumes from its own latest state, else from the furthest available remote one, else from
// scratch. If it fails after resuming, it falls back to the next of these, so no item fails because
// of a checkpoint.
import type { ObjectId } from '../../../lib/ids.ts';
import { resumeNotice } from '../../../protocol/jobs/resume-notice.ts';
import {
  incrementBytesMax,
  withMerge,
  type Chain,
  type Merge,
} from '../../../protocol/checkpoints/chain.ts';
import type { Checkpoint } from '../../../protocol/checkpoints/checkpoint.ts';
import type { SandboxSpan, SavedStateChunk } from '../../../protocol/sandbox/sandbox-types.ts';

export interface RemoteItemState {
  readonly item: number;
  /** How many milliseconds the item had been computed for. */
  readonly step: number;
  /** A full state, then its increments, in order. */
  readonly objects: readonly ObjectId[];
  /** Which donors have computed the item so far, for its log. */
  readonly history: string;
  readonly receipts?: readonly Checkpoint[] | undefined;
}

export interface LocalItemState extends Chain {
  readonly item: number;
  readonly step: number;
}

export class ItemStates {
  /** By item: the receipts for the work that it resumed from. */
  readonly receipts = new Map<number, readonly Checkpoint[]>();
  readonly #remote: RemoteItemState[];
  #latest: LocalItemState | undefined;
  /** The state that the current item resumed from. */
  #resumedFrom: LocalItemState | undefined;
  /** When that item started or resumed here. */
  #since = 0;
  #savedAt = -Infinity;
  #count = 0;
  /** Whether this sandbox produced or restored the latest state, so that increments apply to it. */
  #acceptsIncrements = false;

  constructor(
    /** For each item, the furthest first. */
    remote: readonly RemoteItemState[],
    private readonly fetch: (object: ObjectId) => Promise<Uint8Array>,
    private readonly now: () => number,
    /** Writes to an item's log. */
    private readonly log: (item: number, text: string) => void,
  ) {
    this.#remote = [...remote];
  }

  get latest(): LocalItemState | undefined {
    return this.#latest;
  }

  /** When an item last saved its state here: only what came after that can be lost. */
  get savedAt(): number {
    return this.#savedAt;
  }

  /**
   * Fetches the state that `item` can resume from. Never rejects: unavailable states are skipped.
   */
  async load(item: number): Promise<LocalItemState | undefined> {
    while (this.#latest?.item !== item) {
      const index = this.#remote.findIndex((one) => one.item === item);
      if (index < 0) return undefined;
      const [{ step, objects, history, receipts = [] }] = this.#remote.splice(index, 1) as [
        RemoteItemState,
      ];
      const chunks = await Promise.all(objects.map((object) => this.fetch(object))).catch(
        () => undefined,
      );
      if (chunks === undefined) continue;
      this.#set({ item, step, chunks, inherited: objects });
      this.receipts.set(item, receipts);
      this.log(item, resumeNotice(history));
    }
    return this.#latest;
  }

  /**
   * Where a span that starts at `item` must end, so that every item with a state starts its own
   * span.
   */
  endFrom(item: number, end: number): number {
    const own = this.#latest?.item;
    if (own === item) return item + 1;
    return [own ?? end, ...this.#remote.map((one) => one.item)].reduce(
      (min, one) => (one > item && one < min ? one : min),
      end,
    );
  }

  begin(span: SandboxSpan): void {
    this.#resumedFrom = span.restored === undefined ? undefined : this.#latest;
    this.#since = this.now();
    this.#acceptsIncrements = this.#resumedFrom !== undefined;
  }

  /** A requested state did not arrive, so later increments would be applied to the wrong base. */
  missed(): void {
    this.#acceptsIncrements = false;
  }

  /** Records a state saved by an item. An increment whose base never arrived is ignored. */
  save({ index: item, state, follows }: SavedStateChunk): void {
    if (follows && !(this.#acceptsIncrements && this.#latest?.item === item)) return;
    const now = this.now();
    const step = this.#stepOf(item, now);
    if (follows) {
      this.#latest = { ...this.#latest!, step, chunks: [...this.#latest!.chunks, state] };
      this.#count++;
    } else this.#set({ item, step, chunks: [state], inherited: [] });
    this.#acceptsIncrements = true;
    this.#savedAt = now;
  }

  /** The largest increment that the item's next save may be; 0 if it has to be a full state. */
  incrementBytesMax(item: number, isPeriodic: boolean): number {
    const base = this.#acceptsIncrements && this.#latest?.item === item ? this.#latest.chunks : [];
    return incrementBytesMax(base, isPeriodic);
  }

  merge(merge: Merge): void {
    this.#latest &&= withMerge(this.#latest, merge);
  }

  /** Describes a full state without recording it. */
  standalone({ index: item, state }: SavedStateChunk): LocalItemState {
    return {
      item,
      step: this.#stepOf(item, this.now()),
      chunks: [state],
      before: 0,
      inherited: [],
    };
  }

  /** The items before `next` have their results. */
  done(next: number): void {
    if (this.#latest !== undefined && this.#latest.item < next) this.#latest = undefined;
    this.#resumedFrom = undefined;
    this.#since = this.now();
  }

  /**
   * Called when the item has failed. Returns true if it had resumed from a state, which is not used
   * again.
   */
  discardAfterFailure(item: number): boolean {
    const blamed = this.#resumedFrom?.item === item;
    if (blamed) this.receipts.delete(item);
    if (this.#latest?.item === item) this.#latest = undefined;
    this.#resumedFrom = undefined;
    return blamed;
  }

  #stepOf(item: number, now: number): number {
    const before = this.#resumedFrom?.item === item ? this.#resumedFrom.step : 0;
    const last = this.#latest?.item === item ? this.#latest.step : 0;
    return Math.max(last + 1, Math.round(before + now - this.#since));
  }

  #set(state: Omit<LocalItemState, 'before'>): void {
    this.#latest = { ...state, before: this.#count };
    this.#count += state.chunks.length;
  }
}
