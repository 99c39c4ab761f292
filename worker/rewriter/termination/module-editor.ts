// Copies a module while it is being read, with insertions and replacements.
import { InstructionDecoder } from '../instruction-decoder.ts';
import { Undecodable, WasmWriter } from '../wasm-bytes.ts';

export class ModuleEditor {
  readonly read: InstructionDecoder;
  readonly write = new WasmWriter();
  /** The bytes from here to the reader's position have been read, but not yet written. */
  #copied = 0;

  constructor(bytes: Uint8Array) {
    this.read = new InstructionDecoder(bytes);
  }

  /** Writes what has been read, so that an insertion can follow. */
  flush(to = this.read.at): void {
    this.write.copyRange(this.read.bytes, this.#copied, to);
    this.#copied = to;
  }

  /** Omits what has been read since the last flush. */
  omit(): void {
    this.#copied = this.read.at;
  }

  /** Reads a number, and adds `by` to its copy if it is at least `from`. Returns the original. */
  shift(from: number, by: number): number {
    this.flush();
    const value = this.read.leb();
    if (value >= 2 ** 31) throw new Undecodable('an index that is out of range');
    this.omit();
    this.write.leb(value < from ? value : value + by);
    return value;
  }

  /** Reads a size and that many bytes, which `edit` must consume. Their copy gets its own size. */
  resize(edit: (end: number) => void): void {
    this.flush();
    const end = this.read.count() + this.read.at;
    this.omit();
    this.write.sized(() => {
      edit(end);
      if (this.read.at !== end) throw new Undecodable('a section or function of the wrong size');
      this.flush();
    });
  }
}
