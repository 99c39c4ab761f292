// What every call of an integer ufunc passes through. Python code runs only after an overflow.
import {
  Py_DecRef,
  PyErr_ExceptionMatches,
  PyErr_GetRaisedException,
  PyMethod_New,
  PyObject_Vectorcall,
} from './env';
import { dtypeOf, getSlot, Slot, slotAddress, TypeNumber, typeNumberOf, word } from './memory';

/** Fields of `PyUFuncObject`, in words. */
const inputCount = 2;
const originalResolver = 25;

/** CPython's `vectorcallfunc`. It may call `RecoverUfunc(ufunc, result or error, *arguments)`. */
export function callUfunc(ufunc: usize, args: usize, count: usize, names: usize): usize {
  store<usize>(slotAddress(Slot.Overflowed), 0);
  let outcome = call_indirect<usize>(
    getSlot(Slot.UfuncVectorcall) as u32,
    ufunc,
    args,
    count,
    names,
  );
  if (outcome !== 0 && getSlot(Slot.Overflowed) === 0) return outcome;
  if (outcome === 0) {
    if (!PyErr_ExceptionMatches(getSlot(Slot.OverflowError))) return 0;
    outcome = PyErr_GetRaisedException();
  }
  const withUfunc = PyMethod_New(getSlot(Slot.RecoverUfunc), ufunc);
  const withOutcome: usize = withUfunc === 0 ? 0 : PyMethod_New(withUfunc, outcome);
  const result: usize =
    withOutcome === 0 ? 0 : PyObject_Vectorcall(withOutcome, args, count, names);
  Py_DecRef(withOutcome);
  Py_DecRef(withUfunc);
  Py_DecRef(outcome);
  return result;
}

/**
 * NumPy's `PyUFunc_TypeResolutionFunc`. Some ufuncs take the first loop that is wide enough, so
 * `default // 2` would become an explicit int32. This gives them the rule that `add` follows.
 */
export function resolveTypes(
  ufunc: usize,
  casting: i32,
  operands: usize,
  signature: usize,
  dtypes: usize,
): i32 {
  let widest = 0;
  for (let i = 0; i < (word(ufunc, inputCount) as i32); i++)
    widest = max(widest, typeNumberOf(dtypeOf(word(operands, i))));
  const isDefault = widest === TypeNumber.Long && signature === 0;
  const resolver = isDefault ? getSlot(Slot.UniformResolver) : word(ufunc, originalResolver);
  return call_indirect<i32>(resolver as u32, ufunc, casting, operands, signature, dtypes);
}
