// Decodes the instructions of a program that is to be made stoppable. Unsupported features are
// refused here, by name, because asyncify would abort without a message.
import { InstructionDecoder } from './instruction-decoder.ts';
import { op } from './opcodes.ts';
import type { WasmReader } from './wasm-bytes.ts';

/**
 * Why a program cannot be made stoppable. The message continues a sentence that starts with the
 * program's name.
 */
export class NotStoppable extends Error {
  override readonly name = 'NotStoppable';
}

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
  [0xfb00, 0xfbff, unsupportedFeatures.collected],
  [0xfc0c, 0xfc11, unsupportedFeatures.tables],
  [0xfd100, 0xfdfff, unsupportedFeatures.relaxed],
];

const reasons = new Map(
  unsupportedOpcodes.flatMap(([from, to, why]) =>
    Array.from({ length: to - from + 1 }, (_, at) => [from + at, why] as const),
  ),
);

export class InstructionReader extends InstructionDecoder {
  /** True in a constant expression, where a function reference is harmless. */
  initial = false;
  /** True in the rewriter's own output, which has tail calls. */
  rewritten = false;

  override next(): void {
    super.next();
    const { code } = this;
    if (this.namesMemory) throw new NotStoppable(unsupportedFeatures.memories);
    if (this.initial && (code === op.refNull || code === op.refFunc)) return;
    if (this.rewritten && code === op.returnCall) return;
    if (reasons.has(code)) this.refuse();
  }

  protected override refuse(): never {
    const { code } = this;
    throw new NotStoppable(
      reasons.get(code) ?? `uses an unsupported instruction (0x${code.toString(16)}).`,
    );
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
