// Edits source code so that what remains keeps its offset, line and column.

const lineBreak = /[\n\r\u2028\u2029]/;
export const hasLineBreak = (text: string): boolean => lineBreak.test(text);

export class InPlaceEditor {
  /** The text that now stands at each offset of the source. */
  readonly #cells: string[];
  readonly #isErased: Uint8Array;

  constructor(source: string) {
    this.#cells = source.split('');
    this.#isErased = new Uint8Array(source.length);
  }

  /** Overwrites the range with spaces, except for its line breaks. */
  erase(from: number, to: number): void {
    for (let at = from; at < to; at++) {
      if (hasLineBreak(this.#cells[at]!)) continue;
      this.#cells[at] = ' ';
      this.#isErased[at] = 1;
    }
  }

  isErased(at: number): boolean {
    return this.#isErased[at] === 1;
  }

  /** Replaces one character. A longer text moves the rest of the line. */
  replace(at: number, text: string): void {
    this.#cells[at] = text;
    this.#isErased[at] = 0;
  }

  insertBefore(at: number, text: string): void {
    this.replace(at, text + this.#cells[at]!);
  }

  /**
   * Inserts text after a character. It makes room by closing the gaps that erasing has left on the
   * line, back to the offset `from`.
   */
  insertAfter(at: number, text: string, from = at): void {
    this.replace(at, this.#cells[at]! + text);
    let lacking = text.length;
    for (let gap = at; gap > from && lacking > 0 && !hasLineBreak(this.#cells[gap]!); gap--) {
      // One space stays after each word, so that no two are joined.
      if (!this.isErased(gap) || /\w/.test(this.#cells[gap - 1]!)) continue;
      this.replace(gap, '');
      lacking--;
    }
  }

  /** The last character before the offset that is not white space; '' if there is none. */
  characterBefore(offset: number): string {
    let at = offset - 1;
    while (at >= 0 && this.#cells[at]!.trim() === '') at--;
    return this.#cells[at]?.trim().at(-1) ?? '';
  }

  toString(): string {
    return this.#cells.join('');
  }
}
