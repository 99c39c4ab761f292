// NaN canonicalisation. The bit pattern of a NaN depends on the processor, and a program can
// observe it in memory or by its sign. So a floating-point result is canonicalised wherever it goes
// anywhere but into the next floating-point operation.
import { op } from './opcodes.ts';
import type { WasmWriter } from './wasm-bytes.ts';

export type FloatType = 'f32' | 'f64' | 'f32x4' | 'f64x2';

const f32 = { first: 0x8b, last: 0x98 };
const f64 = { first: 0x99, last: 0xa6 };
/**
 * Offsets within a type's opcodes. abs and neg only change the sign, and copysign is not
 * arithmetic.
 */
const unary = 7;
const copysign = 13;

const vectors = new Map<number, readonly [operands: number, FloatType]>([
  ...[0x5e, 0x67, 0x68, 0x69, 0x6a, 0xe0, 0xe1, 0xe3].map(
    (code) => [0xfd00 + code, [1, 'f32x4']] as const,
  ),
  ...[0x5f, 0x74, 0x75, 0x7a, 0x94, 0xec, 0xed, 0xef].map(
    (code) => [0xfd00 + code, [1, 'f64x2']] as const,
  ),
  ...[0xe4, 0xe5, 0xe6, 0xe7, 0xe8, 0xe9].map((code) => [0xfd00 + code, [2, 'f32x4']] as const),
  ...[0xf0, 0xf1, 0xf2, 0xf3, 0xf4, 0xf5].map((code) => [0xfd00 + code, [2, 'f64x2']] as const),
]);

/**
 * Tracks the operand stack through straight-line code, to find the values that need canonicalising.
 */
export class NanFinder {
  /** Keyed by the end offset of the instruction that produced the value. */
  readonly found = new Map<number, FloatType>();
  /** Results whose use is not known yet; undefined for values that are certainly canonical. */
  private stack: (readonly [at: number, FloatType] | undefined)[] = [];

  visit(code: number, end: number): void {
    const { stack } = this;
    const [operands, type] = computation(code);
    if (type !== undefined) {
      const inputs = operands === 0 ? [] : stack.splice(-operands);
      // Lanes of another width would expose the bit pattern.
      for (const value of inputs)
        if (value !== undefined && value[1] !== type && code >= 0xfd00) this.found.set(...value);
      stack.push(
        isSign(code) && inputs.every((value) => value === undefined) ? undefined : [end, type],
      );
    } else if (
      code === op.localGet ||
      code === op.globalGet ||
      (code >= op.i32Const && code <= op.f64Const)
    )
      stack.push(undefined);
    // Comparisons, integer operations and conversions do not expose the bit pattern.
    else if (isUnaryWithoutNan(code)) this.drop(1, true);
    else if (isBinaryWithoutNan(code)) this.drop(2, true);
    else if (code >= 0x28 && code <= 0x35) this.drop(1, true);
    else if (code === op.localSet || code === op.globalSet) this.markTop();
    else if (code === op.localTee) {
      this.markTop();
      stack.push(undefined);
    } else if (code >= 0x36 && code <= 0x3e) {
      this.markTop();
      this.drop(1, false);
    } else while (stack.length > 0) this.markTop();
  }

  private drop(operands: number, gives: boolean): void {
    this.stack.length = Math.max(0, this.stack.length - operands);
    if (gives) this.stack.push(undefined);
  }
  private markTop(): void {
    const value = this.stack.pop();
    if (value !== undefined) this.found.set(...value);
  }
}

function computation(code: number): readonly [operands: number, type?: FloatType] {
  if (code >= f32.first && code <= f32.last) return ofScalar(code - f32.first, 'f32');
  if (code >= f64.first && code <= f64.last) return ofScalar(code - f64.first, 'f64');
  if (code === 0xb6) return [1, 'f32'];
  if (code === 0xbb) return [1, 'f64'];
  return vectors.get(code) ?? [0];
}
const ofScalar = (opcodeOffset: number, type: FloatType): readonly [number, FloatType?] =>
  opcodeOffset === copysign ? [0] : [opcodeOffset < unary ? 1 : 2, type];
const isSign = (code: number) =>
  [0x8b, 0x8c, 0x99, 0x9a, 0xfde0, 0xfde1, 0xfdec, 0xfded].includes(code);

const isUnaryWithoutNan = (code: number) =>
  code === 0x45 ||
  code === 0x50 ||
  (code >= 0x67 && code <= 0x69) ||
  (code >= 0x79 && code <= 0x7b) ||
  isConversion(code);
/** Excludes the reinterpret instructions. */
const isConversion = (code: number) =>
  (code >= 0xa7 && code <= 0xba && code !== 0xb6) ||
  (code >= 0xc0 && code <= 0xc4) ||
  (code >= 0xfc00 && code <= 0xfc07);
const isBinaryWithoutNan = (code: number) =>
  (code >= 0x46 && code <= 0x66 && code !== 0x50) ||
  (code >= 0x6a && code <= 0x78) ||
  (code >= 0x7c && code <= 0x8a);

const canonical: Readonly<Record<FloatType, readonly number[]>> = {
  f32: [op.f32Const, 0, 0, 0xc0, 0x7f],
  f64: [op.f64Const, 0, 0, 0, 0, 0, 0, 0xf8, 0x7f],
  f32x4: [0xfd, 0x0c, ...[0, 1, 2, 3].flatMap(() => [0, 0, 0xc0, 0x7f])],
  f64x2: [0xfd, 0x0c, ...[0, 1].flatMap(() => [0, 0, 0, 0, 0, 0, 0xf8, 0x7f])],
};
const isEqual: Readonly<Record<FloatType, readonly number[]>> = {
  f32: [op.f32Equal, op.select],
  f64: [op.f64Equal, op.select],
  f32x4: [0xfd, 0x41, 0xfd, 0x52],
  f64x2: [0xfd, 0x47, 0xfd, 0x52],
};

/**
 * Replaces the top of the stack with the canonical NaN if it is a NaN. `local` is a scratch local
 * of the same type.
 */
export function writeCanonical(write: WasmWriter, type: FloatType, local: number): void {
  write.put(op.localTee);
  write.leb(local);
  write.put(...canonical[type]);
  for (let time = 0; time < 2; time++) {
    write.put(op.localGet);
    write.leb(local);
  }
  write.put(...isEqual[type]);
}
