// Adds termination polls to a module, for a browser that can terminate a Worker only while it runs
// JavaScript. The polls decide nothing: they call JavaScript now and then, and the browser's own
// termination, which no handler can catch, takes effect in that call.
//
// The module is hostile. It cannot name the added imports, because all later indexes move past
// them, and whatever is not understood is refused. Its author's JavaScript shares this realm, so
// the code in this folder calls no built-in: it uses no array methods, iterators or inherited
// properties.
import { op, section } from '../opcodes.ts';
import { Undecodable } from '../wasm-bytes.ts';
import { ModuleEditor } from './module-editor.ts';
import { PollPlacement, shiftIndex } from './poll-placement.ts';

const Numbers = Int32Array;

/** The added imports come from a module of this name, which is one byte long. */
export const pollModule = '\x7f';
const pollModuleByte = 0x7f;

const kind = { function: 0, table: 1, memory: 2, global: 3, tag: 4 } as const;
const form = { function: 0x60, struct: 0x5f, group: 0x4e, final: 0x4f, open: 0x50 } as const;
const i32 = 0x7f;
const packedTypes = { i8: 0x78, i16: 0x77 } as const;
/**
 * The number of results is limited, because a branch counts as one instruction, however many
 * results it moves.
 */
const resultsMax = 16;

const bytesOf = (text: string) => new TextEncoder().encode(text);
const header = bytesOf('\0asm\x01\0\0\0');
const headerBytes = header.length;
/** These custom sections refer to the old function indexes and offsets. */
const namesSection = bytesOf('name');
const hintsSection = bytesOf('metadata.code.');

/**
 * Adds polls to a module. The result imports `r`, a function that returns `pollBudget`, and `c`, a
 * mutable i32 global.
 * @throws Undecodable
 */
export const withTerminationPolls = (module: Uint8Array): Uint8Array<ArrayBuffer> =>
  new ModuleRewriter(module).run();

class ModuleRewriter {
  readonly #edit: ModuleEditor;
  /** The numbers of imported functions and globals, which become the indexes of the added ones. */
  readonly #added = { refill: 0, counter: 0 };
  #types = 0;
  #parametersOfType = new Numbers(0);
  #typeOfBody = new Numbers(0);

  constructor(module: Uint8Array) {
    this.#edit = new ModuleEditor(module);
  }

  run(): Uint8Array<ArrayBuffer> {
    const { read, write } = this.#edit;
    if (!this.#continuesWith(header)) throw new Undecodable('an unknown version');
    read.at = headerBytes;
    this.#extend(section.type, (end) => this.#typeSection(end));
    this.#extend(section.import, () => this.#importSection());
    for (this.#customSections(); read.bytes[read.at] !== undefined; this.#customSections()) {
      const id = read.byte();
      this.#edit.resize((end) => this.#section(id, end));
    }
    this.#edit.flush();
    return write.finish();
  }

  /** Rewrites a section that gets further entries, or creates it. */
  #extend(id: number, entries: (end: number) => void): void {
    const { read, write } = this.#edit;
    const append = () => {
      this.#edit.flush();
      if (id === section.type) return write.put(form.function, 0, 1, i32);
      write.put(1, pollModuleByte, 1, 0x63, kind.global, i32, 1);
      write.put(1, pollModuleByte, 1, 0x72, kind.function);
      return write.leb(this.#types);
    };
    this.#customSections();
    if (read.bytes[read.at] === id) {
      read.at++;
      return this.#edit.resize((end) => {
        entries(end);
        append();
      });
    }
    this.#edit.flush();
    write.put(id);
    return write.sized(() => {
      write.leb(id === section.type ? 1 : 2);
      append();
    });
  }

  #customSections(): void {
    const { read } = this.#edit;
    while (read.bytes[read.at] === section.custom) {
      this.#edit.flush();
      read.at++;
      const end = read.count() + read.at;
      const nameBytes = read.leb();
      const isOutdated =
        nameBytes === 4 ? this.#continuesWith(namesSection) : this.#continuesWith(hintsSection);
      read.at = end;
      if (isOutdated) this.#edit.omit();
    }
  }

  #continuesWith(text: Uint8Array): boolean {
    const { bytes, at } = this.#edit.read;
    for (let i = 0; text[i] !== undefined; i++) if (bytes[at + i] !== text[i]) return false;
    return true;
  }

  #section(id: number, end: number): void {
    const { read } = this.#edit;
    switch (id) {
      case section.function:
        this.#typeOfBody = new Numbers(end - read.at);
        return this.#each((body) => (this.#typeOfBody[body] = read.leb()));
      case section.table:
        return this.#each(() => this.#table());
      case section.memory:
        return this.#each(() => this.#limits());
      case section.global:
        return this.#each(() => {
          this.#globalType();
          this.#constant();
        });
      case section.export:
        return this.#each(() => this.#export());
      case section.start:
        return this.#functionIndex();
      case section.element:
        return this.#each(() => this.#elementSegment());
      case section.code:
        return this.#each((body) => this.#edit.resize((bodyEnd) => this.#body(body, bodyEnd)));
      case section.data:
        return this.#each(() => this.#dataSegment());
      case section.dataCount:
      case section.tag:
        read.at = end;
        return undefined;
      default:
        throw new Undecodable('an unknown section');
    }
  }

  #each(readEntry: (index: number) => unknown): void {
    const count = this.#edit.read.count();
    for (let index = 0; index < count; index++) readEntry(index);
  }

  #typeSection(end: number): void {
    const { read } = this.#edit;
    this.#parametersOfType = new Numbers(end - read.at);
    for (let left = this.#edit.shift(0, 1); left > 0; left--) {
      if (read.bytes[read.at] === form.group) {
        read.at++;
        this.#each(() => this.#type());
      } else this.#type();
    }
  }

  #type(): void {
    const { read } = this.#edit;
    let first = read.byte();
    if (first === form.final || first === form.open) {
      this.#each(() => read.skipLeb());
      first = read.byte();
    }
    if (first === form.function) {
      this.#parametersOfType[this.#types] = this.#valueTypes();
      if (this.#valueTypes() > resultsMax) throw new Undecodable('a function with many results');
    } else if (first === form.struct) this.#each(() => this.#field());
    else throw new Undecodable('arrays of the garbage collector (WasmGC), or an unknown type');
    this.#types++;
  }

  #valueTypes(): number {
    const count = this.#edit.read.count();
    for (let left = count; left > 0; left--) this.#edit.read.skipValueType();
    return count;
  }

  #field(): void {
    const { read } = this.#edit;
    const type = read.bytes[read.at];
    if (type !== packedTypes.i8 && type !== packedTypes.i16) return this.#globalType();
    read.at++;
    read.skipSmallByte();
  }

  #importSection(): void {
    for (let left = this.#edit.shift(0, 2); left > 0; left--) this.#import();
  }

  #import(): void {
    const { read } = this.#edit;
    if (this.#skipBytes() === 1 && read.bytes[read.at - 1] === pollModuleByte)
      throw new Undecodable('a reserved import');
    this.#skipBytes();
    switch (read.byte()) {
      case kind.function:
        this.#added.refill++;
        return read.skipLeb();
      case kind.table:
        return this.#table();
      case kind.memory:
        return this.#limits();
      case kind.global:
        this.#added.counter++;
        return this.#globalType();
      case kind.tag:
        read.skipSmallByte();
        return read.skipLeb();
      default:
        throw new Undecodable('an unknown import');
    }
  }

  #table(): void {
    this.#edit.read.skipValueType();
    this.#limits();
  }

  #limits(): void {
    const { read } = this.#edit;
    const flags = read.byte();
    if (flags > 3) throw new Undecodable('64-bit addresses');
    read.skipLeb();
    if ((flags & 1) === 1) read.skipLeb();
  }

  #globalType(): void {
    this.#edit.read.skipValueType();
    this.#edit.read.skipSmallByte();
  }

  #export(): void {
    this.#skipBytes();
    const exported = this.#edit.read.byte();
    if (exported === kind.function) this.#functionIndex();
    else if (exported === kind.global) this.#edit.shift(this.#added.counter, 1);
    else if (exported <= kind.tag) this.#edit.read.skipLeb();
    else throw new Undecodable('an unknown export');
  }

  #elementSegment(): void {
    const { read } = this.#edit;
    const flags = read.leb();
    if (flags > 7) throw new Undecodable('an unknown element segment');
    const areExpressions = (flags & 4) === 4;
    if ((flags & 3) === 2) read.skipLeb();
    if ((flags & 1) === 0) this.#constant();
    if ((flags & 3) !== 0 && areExpressions) read.skipValueType();
    else if ((flags & 3) !== 0) read.skipSmallByte();
    this.#each(() => (areExpressions ? this.#constant() : this.#functionIndex()));
  }

  #dataSegment(): void {
    const flags = this.#edit.read.leb();
    if (flags > 2) throw new Undecodable('an unknown data segment');
    if (flags === 2) this.#edit.read.skipLeb();
    if (flags !== 1) this.#constant();
    this.#skipBytes();
  }

  #constant(): void {
    do {
      this.#edit.read.next();
      shiftIndex(this.#edit, this.#added);
    } while (this.#edit.read.code !== op.end);
  }

  #body(body: number, end: number): void {
    const { read, write } = this.#edit;
    let local = this.#parametersOfType[this.#typeOfBody[body] ?? -1];
    if (local === undefined) throw new Undecodable('a function without a type');
    for (let left = this.#edit.shift(0, 1); left > 0; left--) {
      local += read.leb();
      read.skipValueType();
    }
    if (local >= 2 ** 31 || read.at >= end) throw new Undecodable('malformed locals');
    this.#edit.flush();
    write.put(1, i32);
    const { refill, counter } = this.#added;
    new PollPlacement(this.#edit, { refill, counter, local }, end).run();
  }

  #functionIndex(): void {
    this.#edit.shift(this.#added.refill, 1);
  }

  #skipBytes(): number {
    const count = this.#edit.read.count();
    this.#edit.read.at += count;
    return count;
  }
}
