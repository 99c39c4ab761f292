// Hierarchical fair queueing. An item's path names its flow at each level, and sibling flows are
// served in turns of equal size. So a flow gains nothing from larger items or more subflows.

export interface QueuedItem {
  /** The memory that it holds while it waits. */
  readonly heldBytes: number;
  /** The service that it still needs before it leaves. */
  unservedBytes: number;
}

/** All paths must have the same length. Items with the same path leave in order. */
export class FairQueue<Item extends QueuedItem> {
  /** In the order of their next turns. None is empty. */
  readonly #flows = new Map<string, FairQueue<Item>>();
  readonly #items: Item[] = [];
  #heldBytes = 0;

  get heldBytes(): number {
    return this.#heldBytes;
  }

  has([key, ...rest]: readonly string[]): boolean {
    return key === undefined || this.#flows.get(key)?.has(rest) === true;
  }

  /**
   * Returns false if the item does not fit. A flow may hold only as much as its parent has free (a
   * dynamic threshold), so long queues leave space for new ones.
   */
  push([key, ...rest]: readonly string[], item: Item, heldBytesMax: number): boolean {
    const freeBytes = heldBytesMax - this.#heldBytes;
    if (item.heldBytes > freeBytes) return false;
    if (key === undefined) this.#items.push(item);
    else {
      const flow = this.#flows.get(key) ?? new FairQueue();
      if (!flow.push(rest, item, freeBytes)) return false;
      this.#flows.set(key, flow);
    }
    this.#heldBytes += item.heldBytes;
    return true;
  }

  /** Gives the next flow a turn of up to `bytes`. */
  serve(bytes: number): { servedBytes: number; finished: Item[] } {
    const [next] = this.#flows;
    const turn = next === undefined ? this.#serveItems(bytes) : next[1].serve(bytes);
    for (const item of turn.finished) this.#heldBytes -= item.heldBytes;
    if (next !== undefined) {
      const [key, flow] = next;
      this.#flows.delete(key);
      if (flow.heldBytes > 0) this.#flows.set(key, flow);
    }
    return turn;
  }

  /** Discards a flow's items, and returns the memory that they held. */
  delete([key = '', ...rest]: readonly string[]): number {
    const flow = this.#flows.get(key);
    if (flow === undefined) return 0;
    const { heldBytes } = flow;
    const freedBytes = rest.length === 0 ? heldBytes : flow.delete(rest);
    if (freedBytes === heldBytes) this.#flows.delete(key);
    this.#heldBytes -= freedBytes;
    return freedBytes;
  }

  #serveItems(bytes: number): { servedBytes: number; finished: Item[] } {
    const finished: Item[] = [];
    let servedBytes = 0;
    for (let item = this.#items[0]; item && servedBytes < bytes; item = this.#items[0]) {
      const share = Math.min(item.unservedBytes, bytes - servedBytes);
      servedBytes += share;
      item.unservedBytes -= share;
      if (item.unservedBytes === 0) finished.push(...this.#items.splice(0, 1));
    }
    return { servedBytes, finished };
  }
}
