// Sends the slices of one slot of a new object to one holder. If that holder fails, the next
// candidate replaces it and gets the earlier slices too.
import type { Outcome } from '../../../../lib/outcome.ts';
import type { HashedSlice } from './slice-placer.ts';
import type { StoreMember } from '../placement-order.ts';
import type { StragglerTimeout } from './straggler-timeout.ts';

export interface SlotSenderHost {
  send(to: StoreMember, slice: HashedSlice): Promise<Outcome<unknown>>;
  /** The next candidate holder; undefined if there is none. */
  next(): StoreMember | undefined;
  /**
   * Recomputes this slot's slice of an earlier segment; undefined if the segment is no longer
   * stored locally.
   */
  recomputeSlice(segment: number, index: number): Promise<HashedSlice | undefined>;
}

export class SlotSender {
  #holder: StoreMember | undefined;
  /** Segments whose slice the holder has acknowledged. */
  #done = new Set<number>();
  #replacing: Promise<void> | undefined;

  constructor(
    private readonly host: SlotSenderHost,
    readonly index: number,
  ) {
    this.#holder = host.next();
  }

  /** The store that has everything sent so far; undefined if no candidate is left. */
  get holder(): StoreMember | undefined {
    return this.#holder;
  }

  /** Resolves when this slot's holder has stored the slice, or no candidate is left. */
  async deliver(segment: number, slice: HashedSlice, stragglers: StragglerTimeout): Promise<void> {
    for (let first = true; ; first = false) {
      await this.#replacing;
      const holder = this.#holder;
      if (holder === undefined) return;
      const sending = this.host.send(holder, slice);
      const sent = await (first ? stragglers.race(sending) : sending);
      if (this.#holder !== holder) continue;
      if (sent.ok) {
        this.#done.add(segment);
        return;
      }
      this.#holder = undefined;
      this.#replacing = this.#replace().finally(() => (this.#replacing = undefined));
    }
  }

  async #replace(): Promise<void> {
    for (let next = this.host.next(); next !== undefined; next = this.host.next()) {
      if (!(await this.#catchUp(next))) continue;
      this.#holder = next;
      return;
    }
  }

  async #catchUp(to: StoreMember): Promise<boolean> {
    for (const segment of this.#done) {
      const slice = await this.host.recomputeSlice(segment, this.index);
      if (slice === undefined || !(await this.host.send(to, slice)).ok) return false;
    }
    return true;
  }
}
