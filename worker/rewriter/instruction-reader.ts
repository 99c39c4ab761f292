// Decodes a program's instructions. Unsupported features are refused here, by name, because
// asyncify would abort without a message.
import { WasmReader } from './wasm-bytes.ts';

/**
 * Why a program cannot be made stoppable. The message continues a sentence that starts with the
 * program's name.
 */
export class NotStoppable extends Error {
  override readonly name = 'NotStoppable';
}

/**
 * The opcodes that the rewriter handles. A prefixed opcode is the prefix followed by its number.
 */
export const op = {
  ...{
    block: 0x02,
    loop: 0x03,
    if: 0x04,
    end: 0x0b,
    call: 0x10,
    callIndirect: 0x11,
    returnCall: 0x12,
    drop: 0x1a,
    select: 0x1b,
  },
  ...{ br: 0x0c, brIf: 0x0d, brTable: 0x0e },
  ...{ localGet: 0x20, localSet: 0x21, localTee: 0x22, globalGet: 0x23, globalSet: 0x24 },
  ...{ memorySize: 0x3f, memoryGrow: 0x40, i32Const: 0x41, f32Const: 0x43, f64Const: 0x44 },
  ...{
    i32Eq: 0x46,
    i32LessSigned: 0x48,
    f32Equal: 0x5b,
    f64Equal: 0x61,
    i32Add: 0x6a,
    i32Sub: 0x6b,
    refNull: 0xd0,
    refFunc: 0xd2,
  },
  ...{ notify: 0xfe00, wait32: 0xfe01, wait64: 0xfe02 },
} as const;

export const unsupportedFeatures = {
  tailCalls: 'uses tail calls. Build it without them: for clang, without -mtail-call.',
  exceptions:
    'catches exceptions. Build it without them: for clang, with -fno-exceptions; for Rust, with panic=abort.',
  references: 'uses reference types (funcref or externref).',
  collected: "uses the browser's garbage collector (WasmGC), as Kotlin, Dart and Java do.",
  tables: 'changes its function table at run time.',
  relaxed:
    'uses relaxed SIMD, whose results differ between machines. Build it without -mrelaxed-simd.',
  memories: 'has several memories.',
} as const;

const unsupportedOpcodes: readonly (readonly [from: number, to: number, why: string])[] = [
  [0x06, 0x0a, unsupportedFeatures.exceptions],
  [0x12, 0x13, unsupportedFeatures.tailCalls],
  [0x14, 0x14, unsupportedFeatures.references],
  [0x15, 0x15, unsupportedFeatures.tailCalls],
  [0x18, 0x19, unsupportedFeatures.exceptions],
  [0x1f, 0x1f, unsupportedFeatures.exceptions],
  [0x25, 0x26, unsupportedFeatures.tables],
  [0xd0, 0xd6, unsupportedFeatures.references],
  [0xfc0c, 0xfc11, unsupportedFeatures.tables],
  [0xfd100, 0xfdfff, unsupportedFeatures.relaxed],
];

/** The memarg flag that announces a memory index. */
const otherMemory = 64;

export class InstructionReader extends WasmReader {
  /** The last instruction's offset, opcode and first immediate. */
  from = 0;
  code = 0;
  index = 0;
  /** The static offset of a load or store. */
  offset = 0;
  /** True in a constant expression, where a function reference is harmless. */
  initial = false;
  /** True in the rewriter's own output, which has tail calls. */
  rewritten = false;

  next(): void {
    this.from = this.at;
    let code = this.byte();
    if (code > 0xfb && code < 0xff) {
      const more = this.leb();
      code = code * (more < 256 ? 2 ** 8 : 2 ** 12) + more;
    }
    this.code = code;
    if (code < 0x100) this.plain(code);
    else if (code < 0xfd00) this.bulk(code - 0xfc00);
    else if (code < 0xfe00) this.vector(code - 0xfd00);
    else if (code >= 0xfe00 && code < 0xfe4f) {
      if (code === 0xfe03) this.at++;
      else this.access();
    } else this.refuse();
  }

  private plain(code: number): void {
    if (code >= 0x45 && code <= 0xc4) return;
    if (code >= 0x28 && code <= 0x3e) return this.access();
    if (code >= 0x20 && code <= 0x24) return this.number();
    switch (code) {
      case 0x00:
      case 0x01:
      case 0x05:
      case 0x0b:
      case 0x0f:
      case op.drop:
      case op.select:
        return;
      case op.block:
      case op.loop:
      case op.if:
      case op.i32Const:
      case 0x42:
      case op.br:
      case op.brIf:
      case op.call:
        return this.number();
      case op.brTable:
        for (let left = this.leb(); left >= 0; left--) this.skipLeb();
        return;
      case op.callIndirect:
        this.number();
        return this.skipLeb();
      // A typed select. Reference operands are refused where they are created.
      case 0x1c:
        for (let left = this.leb(); left > 0; left--) this.skipLeb();
        return;
      case op.memorySize:
      case op.memoryGrow:
        return this.skipLeb();
      case op.f32Const:
        this.at += 4;
        return;
      case op.f64Const:
        this.at += 8;
        return;
      case op.refNull:
      case op.refFunc:
        return this.initial ? this.number() : this.refuse();
      case op.returnCall:
        return this.rewritten ? this.number() : this.refuse();
      default:
        this.refuse();
    }
  }

  private bulk(more: number): void {
    if (more <= 7) return;
    if (more > 11) this.refuse();
    this.skipLeb();
    if (more === 8 || more === 10) this.skipLeb();
  }

  private vector(more: number): void {
    if (more > 255) this.refuse();
    const lanes = more >= 0x54 && more <= 0x5b;
    if (more <= 11 || lanes || more === 0x5c || more === 0x5d) this.access();
    if (more === 12 || more === 13) this.at += 16;
    else if ((more >= 0x15 && more <= 0x22) || lanes) this.at++;
  }

  private access(): void {
    if ((this.leb() & otherMemory) !== 0) throw new NotStoppable(unsupportedFeatures.memories);
    this.offset = this.leb();
  }

  private number(): void {
    const from = this.at;
    this.index = this.leb();
    if (this.at - from > 10) this.refuse();
  }

  private refuse(): never {
    const { code } = this;
    if (code === 0xfb) throw new NotStoppable(unsupportedFeatures.collected);
    const reason = unsupportedOpcodes.find(([from, to]) => code >= from && code <= to)?.[2];
    throw new NotStoppable(reason ?? `uses an unsupported instruction (0x${code.toString(16)}).`);
  }
}

/** Moves from the start of a function body to its first instruction. */
export function skipLocals(read: WasmReader): void {
  for (let left = read.leb(); left > 0; left--) {
    read.skipLeb();
    read.at++;
  }
}

export function ifDecodable<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (error instanceof NotStoppable) return undefined;
    throw error;
  }
}
