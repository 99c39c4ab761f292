// This library's own memory: slots that it shares with Python, then room for a loop's own use.
import { __memory_base } from './env';

/** `_SLOTS` in native.py lists these in the same order. */
export enum Slot {
  /** Set by a loop in which a default integer has wrapped. */
  Overflowed,
  OverflowError,
  RecoverUfunc,
  RecoverScalars,
  RefuseAssignment,
  RefuseCast,
  CheckIndexes,
  AssignItems,
  UfuncVectorcall,
  UniformResolver,
  PythonInt,
  NumpyInteger,
  DefaultType,
  DefaultMethods,
  Int32Methods,
  ArrayType,
  Int64Type,
  Int64Dtype,
  CompareDtypes,
  CompareInPython,
  CallType,
  CallInPython,
  IndexedType,
  NewArray,
  FromAny,
  GetItems,
  PythonFloat,
  PythonNone,
  TwisterDouble,
  PcgDouble,
  DrawDoubles,
  DrawContinuous,
  FillUniform,
  LatestSampler,
  LegacyRandom,
  GeneratorRandom,
  LegacyUniform,
  GeneratorUniform,
  Sorts,
  Count,
}

export function slotAddress(slot: Slot): usize {
  return __memory_base + 4 * slot;
}

export function getSlot(slot: Slot): usize {
  return load<usize>(slotAddress(slot));
}

/** Room for the arguments and results of a call. */
export function scratch(): usize {
  return slotAddress(Slot.Count);
}

/** Aligned for SIMD. Its size is `memoryBytes` in numpy-library.ts, less this offset. */
export function workspace(): usize {
  return __memory_base + 256;
}

/** An element of a C array of pointers or sizes. */
export function word(array: usize, index: i32): usize {
  return load<usize>(array + 4 * index);
}

export function typeOf(object: usize): usize {
  return word(object, 1);
}

/** NumPy's numbers for the C types. On donors, `Long` is the default integer. */
export enum TypeNumber {
  Bool = 0,

  Int = 5,
  UnsignedInt,
  Long,
  UnsignedLong,
  LongLong,

  Float = 11,
  Double,

  ComplexDouble = 15,
}

export function dataOf(array: usize): usize {
  return word(array, 2);
}

export function sizeOf(array: usize): usize {
  let size: usize = 1;
  for (let axis = 0; axis < (word(array, 3) as i32); axis++) size *= word(word(array, 4), axis);
  return size;
}

export function itemBytesOf(dtype: usize): usize {
  return word(dtype, 8);
}

export function dtypeOf(array: usize): usize {
  return word(array, 7);
}

export function typeNumberOf(dtype: usize): TypeNumber {
  return word(dtype, 4) as TypeNumber;
}
