// What the items of a run go on from: the states that others have saved, and the latest one that the item which runs has saved here. A state
// is bytes, whatever made them: a whole one, and then perhaps what has changed since, piece by piece.
//
//   an item begins --> its own latest state, else the furthest of others that can be had, else anew
//   it fails after it has gone on from a state --> the next one of these: no item fails because of a checkpoint
import type { ObjectId } from '../../lib/ids.ts';
import type { Checkpoint } from '../../protocol/checkpoint.ts';
import type { SandboxSpan, SavedPiece } from '../../protocol/sandbox.ts';

export interface SavedElsewhere {
  readonly item: number;
  /** How many milliseconds the item had been computed for. */
  readonly step: number;
  /** A whole state, and what has changed since, in order. */
  readonly objects: readonly ObjectId[];
  /** Who has computed it so far, for its log. */
  readonly journey: string;
  readonly receipts?: readonly Checkpoint[] | undefined;
}

export interface SavedHere {
  readonly item: number;
  readonly step: number;
  /** A whole state, and what has changed since, in order. */
  readonly pieces: readonly Uint8Array[];
  /** How many pieces this run had before these: so whoever has seen some of them knows which are new. */
  readonly before: number;
  /** The objects that the first pieces were read from. They need not be stored again. */
  readonly inherited: readonly ObjectId[];
}

export class States {
  /** By item: the receipts of the work that it went on from. */
  readonly receipts = new Map<number, readonly Checkpoint[]>();
  readonly #elsewhere: SavedElsewhere[];
  #latest: SavedHere | undefined;
  /** What the item that runs has gone on from. */
  #from: SavedHere | undefined;
  /** When that item began here, or went on. */
  #since = 0;
  #savedAt = -Infinity;
  #count = 0;
  /** What comes next may be only what has changed: this sandbox has given the latest state, or began with it. */
  #grows = false;

  constructor(
    /** Of each item the furthest first. */
    elsewhere: readonly SavedElsewhere[],
    private readonly fetch: (object: ObjectId) => Promise<Uint8Array>,
    private readonly now: () => number,
    /** What happens to an item is told in its log. */
    private readonly tell: (item: number, text: string) => void,
  ) {
    this.#elsewhere = [...elsewhere];
  }

  get latest(): SavedHere | undefined {
    return this.#latest;
  }

  /** When an item last saved its state here: only what came after that can be lost. */
  get savedAt(): number {
    return this.#savedAt;
  }

  /** Brings the state that `item` can go on from. Never rejects: what cannot be had is left out. */
  async ready(item: number): Promise<SavedHere | undefined> {
    while (this.#latest?.item !== item) {
      const place = this.#elsewhere.findIndex((one) => one.item === item);
      if (place < 0) return undefined;
      const [{ step, objects, journey, receipts = [] }] = this.#elsewhere.splice(place, 1) as [SavedElsewhere];
      const pieces = await Promise.all(objects.map((object) => this.fetch(object))).catch(() => undefined);
      if (pieces === undefined) continue;
      this.#set({ item, step, pieces, inherited: objects });
      this.receipts.set(item, receipts);
      this.tell(item, `It goes on from here, after ${journey}.`);
    }
    return this.#latest;
  }

  /** Where a span that begins at `item` has to end, so that the next one with a state begins a span of its own. */
  endFrom(item: number, end: number): number {
    const own = this.#latest?.item;
    if (own === item) return item + 1;
    return [own ?? end, ...this.#elsewhere.map((one) => one.item)].reduce((least, one) => (one > item && one < least ? one : least), end);
  }

  begin(span: SandboxSpan): void {
    this.#from = span.restored === undefined ? undefined : this.#latest;
    this.#since = this.now();
    this.#grows = this.#from !== undefined;
  }

  /** A state that was asked for has not come. The increments after it would be applied to the wrong one. */
  missed(): void {
    this.#grows = false;
  }

  /** An item has saved its state. What follows a state that never came is of no use. */
  save({ index: item, state, follows }: SavedPiece): void {
    if (follows && !(this.#grows && this.#latest?.item === item)) return;
    const now = this.now();
    const before = this.#from?.item === item ? this.#from.step : 0;
    const last = this.#latest?.item === item ? this.#latest.step : 0;
    const step = Math.max(last + 1, Math.round(before + now - this.#since));
    if (follows) {
      this.#latest = { ...this.#latest!, step, pieces: [...this.#latest!.pieces, state] };
      this.#count++;
    } else this.#set({ item, step, pieces: [state], inherited: [] });
    this.#grows = true;
    this.#savedAt = now;
  }

  /** The items before `next` have their results. */
  done(next: number): void {
    if (this.#latest !== undefined && this.#latest.item < next) this.#latest = undefined;
    this.#from = undefined;
    this.#since = this.now();
  }

  /** The item has failed. True if it had gone on from a state, which is not used again. */
  blames(item: number): boolean {
    const blamed = this.#from?.item === item;
    if (blamed) this.receipts.delete(item);
    if (this.#latest?.item === item) this.#latest = undefined;
    this.#from = undefined;
    return blamed;
  }

  #set(state: Omit<SavedHere, 'before'>): void {
    this.#latest = { ...state, before: this.#count };
    this.#count += state.pieces.length;
  }
}
