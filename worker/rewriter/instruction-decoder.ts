// Decodes the instructions of WebAssembly 3.0 and of its threads and legacy exceptions, except for
// arrays and branches on casts. It refuses every encoding that it does not know, because a later
// standard may give that further immediates. Like wasm-bytes.ts, it calls no built-in.
import { emptyBlockType, op } from './opcodes.ts';
import { Undecodable, WasmReader } from './wasm-bytes.ts';

/** The memarg flag that announces a memory index. */
const otherMemory = 64;
const alignmentLog2Max = 4;

const isNumberType = (byte: number) => byte >= 0x7b && byte <= 0x7f;
const isAbstractHeapType = (byte: number) => byte >= 0x69 && byte <= 0x74;
const isReferencePrefix = (byte: number) => byte === 0x63 || byte === 0x64;

export class InstructionDecoder extends WasmReader {
  /** The last instruction's offset, opcode and first index. */
  from = 0;
  code = 0;
  index = 0;
  /** The static offset of a load or store. */
  offset = 0;
  /** Whether any load or store so far has named its memory. */
  namesMemory = false;

  // The implicit constructor of older engines spreads its arguments through a replaceable iterator.
  // oxlint-disable-next-line no-useless-constructor
  constructor(bytes: Uint8Array, at = 0) {
    super(bytes, at);
  }

  next(): void {
    this.from = this.at;
    const first = (this.code = this.bytes[this.at++] ?? this.refuse());
    if (first < 0xfb) return this.#plain(first);
    const more = this.leb();
    if (more > 0xfff) this.refuse();
    this.code = first * (more < 256 ? 2 ** 8 : 2 ** 12) + more;
    if (first === 0xfb) this.#collected(more);
    else if (first === 0xfc) this.#bulk(more);
    else if (first === 0xfd) this.#vector(more);
    else if (first === 0xfe) this.#atomic(more);
    else this.refuse();
  }

  /**
   * Skips a flag or a lane. A larger byte would begin a longer number for an engine that reads one.
   */
  skipSmallByte(): void {
    if (this.byte() > 127) this.refuse();
  }

  skipValueType(): void {
    const type = this.byte();
    if (isReferencePrefix(type)) this.#heapType();
    else if (!isNumberType(type) && !isAbstractHeapType(type)) this.refuse();
  }

  /** Reads a `try_table` up to its handlers, and reports the label of each. */
  forEachHandler(visit: (label: number) => void): void {
    this.at = this.from + 1;
    this.#blockType();
    for (let left = this.count(); left > 0; left--) {
      const kind = this.byte();
      if (kind > 3) this.refuse();
      const hasTag = kind < 2;
      if (hasTag) this.skipLeb();
      visit(this.leb());
    }
  }

  protected refuse(): never {
    throw new Undecodable(`an unknown instruction or type before byte ${this.at}`);
  }

  #plain(code: number): void {
    if (code >= op.i32IsZero && code <= 0xc4) return;
    if (code >= 0x28 && code <= 0x3e) return this.#access();
    if (code >= op.localGet && code <= op.tableSet) return this.#number();
    switch (code) {
      case op.unreachable:
      case op.nop:
      case op.else:
      case op.end:
      case op.catchAll:
      case op.throwRef:
      case op.return:
      case op.drop:
      case op.select:
      case op.refIsNull:
      case op.refEq:
      case op.refAsNonNull:
        return;
      case op.i32Const:
      case op.i64Const:
      case op.br:
      case op.brIf:
      case op.brOnNull:
      case op.brOnNonNull:
      case op.call:
      case op.callRef:
      case op.returnCall:
      case op.returnCallRef:
      case op.refFunc:
      case op.catch:
      case op.delegate:
      case op.throw:
      case op.rethrow:
      case op.memorySize:
      case op.memoryGrow:
        return this.#number();
      case op.block:
      case op.loop:
      case op.if:
      case op.try:
        return this.#blockType();
      case op.tryTable:
        return this.forEachHandler(() => undefined);
      case op.brTable:
        for (let left = this.count(); left >= 0; left--) this.skipLeb();
        return;
      case op.callIndirect:
      case op.returnCallIndirect:
        this.#number();
        return this.skipLeb();
      case op.selectTyped:
        if (this.leb() !== 1) this.refuse();
        return this.skipValueType();
      case op.f32Const:
        this.at += 4;
        return;
      case op.f64Const:
        this.at += 8;
        return;
      case op.refNull:
        return this.#heapType();
      default:
        this.refuse();
    }
  }

  /**
   * Decodes the GC instructions: structs (0 to 5), casts (20 to 23), conversions and 31-bit
   * integers (26 to 30).
   */
  #collected(more: number): void {
    if (more <= 5) {
      this.skipLeb();
      if (more >= 2) this.skipLeb();
    } else if (more >= 20 && more <= 23) this.#heapType();
    else if (more < 26 || more > 30) this.refuse();
  }

  #bulk(more: number): void {
    if (more <= 7) return;
    if (more > 17) this.refuse();
    this.skipLeb();
    if (more === 8 || more === 10 || more === 12 || more === 14) this.skipLeb();
  }

  #vector(more: number): void {
    if (more > 0x113) this.refuse();
    const lanes = more >= 0x54 && more <= 0x5b;
    if (more <= 11 || lanes || more === 0x5c || more === 0x5d) this.#access();
    if (more === 12 || more === 13) this.at += 16;
    else if ((more >= 0x15 && more <= 0x22) || lanes) this.skipSmallByte();
  }

  #atomic(more: number): void {
    if (more <= 2 || (more >= 0x10 && more <= 0x4e)) this.#access();
    else if (this.code !== op.fence || this.byte() !== 0) this.refuse();
  }

  #access(): void {
    let alignment = this.leb();
    if (alignment >= otherMemory) {
      alignment -= otherMemory;
      this.namesMemory = true;
      this.skipLeb();
    }
    if (alignment > alignmentLog2Max) this.refuse();
    this.offset = this.leb();
  }

  #blockType(): void {
    const first = this.bytes[this.at] ?? 0;
    if (first === emptyBlockType) this.at++;
    else if (first > emptyBlockType && first < 128) this.skipValueType();
    else this.#typeIndex();
  }

  #heapType(): void {
    if (isAbstractHeapType(this.bytes[this.at] ?? 0)) this.at++;
    else this.#typeIndex();
  }

  /** Skips a type index. It is a signed number, because negative ones stand for built-in types. */
  #typeIndex(): void {
    this.skipLeb();
    if ((this.bytes[this.at - 1] ?? 0) >= 64) this.refuse();
  }

  #number(): void {
    const from = this.at;
    this.index = this.leb();
    if (this.at - from > 10) this.refuse();
  }
}
