// Stands before `np.array`, `np.dtype` and the like, and comparisons of dtypes. They are too frequent
// for a Python wrapper, which gets only the calls that may concern it.
import { PyObject_Vectorcall, PyTuple_GetItem, PyTuple_Size } from './env';
import { dtypeOf, getSlot, Slot, TypeNumber, typeNumberOf, typeOf, word } from './memory';

/** Fields of `PyTypeObject`, in words. */
const basicSize = 4;
const flags = 21;
/** The flags of `list`, `tuple`, `str` and `dict`, in which a dtype can be spelt. */
const spellingFlags = (1 << 25) | (1 << 26) | (1 << 28) | (1 << 29);

/**
 * CPython's `PyCFunctionFastWithKeywords`. `module` ends with two functions. The second gets the
 * calls that may spell a dtype or convert 32-bit integers, and the original gets all others.
 */
export function divertDtypes(module: usize, args: usize, count: i32, names: usize): usize {
  const total = count + (names === 0 ? 0 : PyTuple_Size(names));
  let isDiverted = total > 1 && isArrayOf32Bits(word(args, 0));
  for (let i = 1; i < total; i++) if (isSpelling(word(args, i))) isDiverted = true;
  const end = module + word(typeOf(module), basicSize);
  return PyObject_Vectorcall(word(end, isDiverted ? -1 : -2), args, count, names);
}

/** CPython's `ternaryfunc`, for calls of `np.dtype`. */
export function callDtype(type: usize, args: usize, named: usize): usize {
  const isSpelt = PyTuple_Size(args) > 0 && isSpelling(PyTuple_GetItem(args, 0));
  const call = getSlot(isSpelt ? Slot.CallInPython : Slot.CallType);
  return call_indirect<usize>(call as u32, type, args, named);
}

/** CPython's `richcmpfunc`, for the dtypes of the default integer and of int64. */
export function compareDtypes(dtype: usize, other: usize, operator: i32): usize {
  const isInt64 = other === getSlot(Slot.Int64Type) || other === getSlot(Slot.Int64Dtype);
  const mayDiffer =
    isSpelling(other) ||
    (typeNumberOf(dtype) === TypeNumber.Long ? isInt64 : other === getSlot(Slot.PythonInt));
  const compare = getSlot(mayDiffer ? Slot.CompareInPython : Slot.CompareDtypes);
  return call_indirect<usize>(compare as u32, dtype, other, operator);
}

function isSpelling(object: usize): bool {
  return (word(typeOf(object), flags) & spellingFlags) !== 0;
}

function isArrayOf32Bits(object: usize): bool {
  if (typeOf(object) !== getSlot(Slot.ArrayType)) return false;
  const type = typeNumberOf(dtypeOf(object));
  return type === TypeNumber.Int || type === TypeNumber.Long;
}
