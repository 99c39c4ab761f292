// `array[mask]`, `array[mask] = values` and `array[indexes]` for contiguous arrays of numbers.
// NumPy's own code calls a function for each run of a mask. It also gets all that is an error.
import { Py_DecRef, Py_IncRef, PyType_IsSubtype } from './env';
import {
  dataOf,
  dtypeOf,
  getSlot,
  itemBytesOf,
  scratch,
  sizeOf,
  Slot,
  typeOf,
  TypeNumber,
  typeNumberOf,
  word,
} from './memory';
import { areDisjoint } from './operands';

/** NumPy's flags of arrays. */
const contiguous: usize = 0x1;
const forceCast: usize = 0x10;
const writeable: usize = 0x400;
const warnsOnWrite: usize = 0x80000000;

/** CPython's `binaryfunc`. */
export function selectItems(array: usize, key: usize): usize {
  if (typeOf(key) === getSlot(Slot.IndexedType) && isPlain(array) && isPlain(key)) {
    if (isMaskOf(array, key)) return selectMasked(array, key);
    if (dimensionsOf(array) === 1) {
      const type = isNative(dtypeOf(key)) ? typeNumberOf(dtypeOf(key)) : TypeNumber.Bool;
      if ((type === TypeNumber.Int || type === TypeNumber.Long) && areInside<u32>(array, key))
        return take(array, key);
      if (type === TypeNumber.LongLong && areInside<u64>(array, key)) return take(array, key);
    }
  }
  return call_indirect<usize>(getSlot(Slot.GetItems) as u32, array, key);
}

/** CPython's `objobjargproc`. */
export function setItems(array: usize, key: usize, values: usize): i32 {
  const isMasked =
    typeOf(key) === getSlot(Slot.IndexedType) && values !== 0 && isWriteableByMask(array, key);
  if (!isMasked) return inline.always(setInNumpy(array, key, values));
  if (PyType_IsSubtype(typeOf(values), typeOf(array))) Py_IncRef(values);
  else {
    // NumPy converts the values in the same way.
    Py_IncRef(dtypeOf(array));
    values = call_indirect<usize>(
      getSlot(Slot.FromAny) as u32,
      values,
      dtypeOf(array),
      0,
      0,
      forceCast,
      0,
    );
    if (values === 0) return -1;
  }
  // The conversion may have run Python code that has changed the arrays.
  const isDone = isWriteableByMask(array, key) && assignMasked(array, key, values);
  const status = isDone ? 0 : setInNumpy(array, key, values);
  Py_DecRef(values);
  return status;
}

function setInNumpy(array: usize, key: usize, values: usize): i32 {
  return call_indirect<i32>(getSlot(Slot.AssignItems) as u32, array, key, values);
}

function dimensionsOf(array: usize): i32 {
  return word(array, 3) as i32;
}

function flagsOf(array: usize): usize {
  return word(array, 8);
}

function bytesOf(array: usize): usize {
  return sizeOf(array) * itemBytesOf(dtypeOf(array));
}

function isNative(dtype: usize): bool {
  const byteOrder = load<u8>(dtype, 14);
  return byteOrder !== 0x3e; // ">"
}

function isPlain(array: usize): bool {
  return (
    typeOf(array) === getSlot(Slot.IndexedType) &&
    dimensionsOf(array) > 0 &&
    (flagsOf(array) & contiguous) !== 0 &&
    (typeNumberOf(dtypeOf(array)) as u32) <= (TypeNumber.ComplexDouble as u32)
  );
}

function isMaskOf(array: usize, key: usize): bool {
  if (typeNumberOf(dtypeOf(key)) !== TypeNumber.Bool) return false;
  if (dimensionsOf(key) !== dimensionsOf(array)) return false;
  for (let axis = 0; axis < dimensionsOf(key); axis++)
    if (word(word(key, 4), axis) !== word(word(array, 4), axis)) return false;
  return true;
}

function isWriteableByMask(array: usize, key: usize): bool {
  if (!isPlain(array) || !isPlain(key) || !isMaskOf(array, key)) return false;
  return (flagsOf(array) & (writeable | warnsOnWrite)) === writeable && areApart(array, key);
}

function areApart(a: usize, b: usize): bool {
  return areDisjoint(dataOf(a), bytesOf(a), dataOf(b), bytesOf(b));
}

/** Returns 0 if there is no memory for it. */
function newArrayLike(array: usize, dimensions: i32, shape: usize): usize {
  Py_IncRef(dtypeOf(array));
  return call_indirect<usize>(
    getSlot(Slot.NewArray) as u32,
    typeOf(array),
    dtypeOf(array),
    dimensions,
    shape,
    0,
    0,
    0,
    0,
  );
}

function selectMasked(array: usize, mask: usize): usize {
  store<usize>(scratch(), countTrue(dataOf(mask), sizeOf(mask)));
  const result = newArrayLike(array, 1, scratch());
  if (result !== 0) moveMasked(false, array, mask, dataOf(result), itemBytesOf(dtypeOf(array)));
  return result;
}

function assignMasked(array: usize, mask: usize, values: usize): bool {
  if (dtypeOf(values) !== dtypeOf(array) || (flagsOf(values) & contiguous) === 0) return false;
  if (dimensionsOf(values) > 1 || !areApart(array, values)) return false;
  const isScalar = sizeOf(values) === 1;
  if (!isScalar && sizeOf(values) !== countTrue(dataOf(mask), sizeOf(mask))) return false;
  moveMasked(true, array, mask, dataOf(values), isScalar ? 0 : itemBytesOf(dtypeOf(array)));
  return true;
}

/** A bit for each of the next 32 elements of a mask, of which `left` remain. */
function bitsOf(at: usize, left: usize): u32 {
  if (left >= 32) {
    const low = i8x16.bitmask(i8x16.eq(v128.load(at), i8x16.splat(0)));
    return ~(low | (i8x16.bitmask(i8x16.eq(v128.load(at, 16), i8x16.splat(0))) << 16));
  }
  let bits: u32 = 0;
  while (left > 0) bits = (bits << 1) | u32(load<u8>(at + --left) !== 0);
  return bits;
}

function countTrue(mask: usize, size: usize): usize {
  let count: usize = 0;
  for (let i: usize = 0; i < size; i += 32)
    count += popcnt(inline.always(bitsOf(mask + i, size - i)));
  return count;
}

function copyItem(to: usize, from: usize, bytes: usize): void {
  if (bytes === 8) store<u64>(to, load<u64>(from));
  else if (bytes === 4) store<u32>(to, load<u32>(from));
  else if (bytes === 16) v128.store(to, v128.load(from));
  else if (bytes === 1) store<u8>(to, load<u8>(from));
  else store<u16>(to, load<u16>(from));
}

/** Copies the masked elements of the array to `packed`, or assigns them from there. */
function moveMasked(assigns: bool, array: usize, mask: usize, packed: usize, step: usize): void {
  const bytes = itemBytesOf(dtypeOf(array));
  const size = sizeOf(mask);
  for (let i: usize = 0; i < size; i += 32) {
    const first = dataOf(array) + i * bytes;
    let bits = inline.always(bitsOf(dataOf(mask) + i, size - i));
    if (bits === u32.MAX_VALUE && step !== 0) {
      const to = assigns ? first : packed;
      const from = assigns ? packed : first;
      for (let at: usize = 0; at < 32 * bytes; at += 16) v128.store(to + at, v128.load(from + at));
      packed += 32 * bytes;
    } else
      for (; bits !== 0; bits &= bits - 1, packed += step) {
        const item = first + ctz(bits) * bytes;
        if (assigns) inline.always(copyItem(item, packed, bytes));
        else inline.always(copyItem(packed, item, bytes));
      }
  }
}

/** Negative indexes, which are large when read without a sign, are left to NumPy. */
function areInside<T extends number>(array: usize, indexes: usize): bool {
  const length = sizeOf(array) as T;
  const end = dataOf(indexes) + bytesOf(indexes);
  for (let at = dataOf(indexes); at !== end; at += sizeof<T>())
    if (load<T>(at) >= length) return false;
  return end !== dataOf(indexes);
}

function take(array: usize, indexes: usize): usize {
  const result = newArrayLike(array, dimensionsOf(indexes), word(indexes, 4));
  if (result === 0) return 0;
  const bytes = itemBytesOf(dtypeOf(array));
  const step = itemBytesOf(dtypeOf(indexes));
  const items = dataOf(array);
  let out = dataOf(result);
  for (let at = dataOf(indexes), end = at + bytesOf(indexes); at !== end; at += step, out += bytes)
    inline.always(copyItem(out, items + load<usize>(at) * bytes, bytes));
  return result;
}
