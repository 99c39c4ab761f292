// A hash index over the rows of a table, with four bytes for each slot (open addressing with linear
// probing).

const loadMax = 0.7;

export class RowIndex {
  /** Row + 1, or 0 for an empty slot. The length is a power of two. */
  #slots = new Uint32Array(8);
  #count = 0;

  /** `hashOf` returns the hash of a row as an unsigned 32-bit number. */
  constructor(private readonly hashOf: (row: number) => number) {}

  /** Several rows may have the same hash, but many of them make it slow. */
  add(row: number): void {
    if (++this.#count > loadMax * this.#slots.length) this.#grow();
    this.#put(row);
  }

  /** The first row with that hash that satisfies `matches`. */
  find(hash: number, matches: (row: number) => boolean): number | undefined {
    const mask = this.#slots.length - 1;
    for (let at = hash & mask; ; at = (at + 1) & mask) {
      const row = this.#slots[at]! - 1;
      if (row < 0) return undefined;
      if (matches(row)) return row;
    }
  }

  #put(row: number): void {
    const mask = this.#slots.length - 1;
    let at = this.hashOf(row) & mask;
    while (this.#slots[at] !== 0) at = (at + 1) & mask;
    this.#slots[at] = row + 1;
  }

  #grow(): void {
    const before = this.#slots;
    this.#slots = new Uint32Array(before.length * 2);
    for (const slot of before) if (slot !== 0) this.#put(slot - 1);
  }
}
