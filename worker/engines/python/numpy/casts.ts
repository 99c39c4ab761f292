// Checks a conversion to the default integer before NumPy's own loop performs it.
import { fits } from './arithmetic';
import {
  Py_DecRef,
  PyErr_ExceptionMatches,
  PyErr_GetRaisedException,
  PyObject_Vectorcall,
  PyErr_Occurred,
  PyErr_SetRaisedException,
  PyGILState_Ensure,
  PyGILState_Release,
  PyObject_CallNoArgs,
} from './env';
import { selectItems, setItems } from './indexing';
import { getSlot, scratch, Slot, TypeNumber, typeNumberOf, word } from './memory';

/** Where overflow.py keeps the original loop, in a `PyArrayMethodObject`. */
const staticData = 7;

/** NumPy's `PyArrayMethod_StridedLoop`. */
export function checkedCast(
  context: usize,
  args: usize,
  sizes: usize,
  steps: usize,
  data: usize,
): i32 {
  const source = typeNumberOf(word(word(context, 2), 0));
  if (!anyOverflows(source, word(args, 0), word(steps, 0), word(sizes, 0)))
    return call_indirect<i32>(
      word(word(context, 1), staticData) as u32,
      context,
      args,
      sizes,
      steps,
      data,
    );
  const state = PyGILState_Ensure();
  // NumPy may have overlooked an earlier refusal, and Python code must not run with one pending.
  if (PyErr_Occurred() === 0) PyObject_CallNoArgs(getSlot(Slot.RefuseCast));
  PyGILState_Release(state);
  return -1;
}

/** CPython's `binaryfunc`. After an error it calls `CheckIndexes(array, key)`, which may raise. */
export function getItems(array: usize, key: usize): usize {
  const items = selectItems(array, key);
  // NumPy overlooks a failed cast of the indexes, and goes on with whatever its buffer holds.
  if (PyErr_Occurred() === 0) return items;
  const error = PyErr_GetRaisedException();
  Py_DecRef(items);
  store<usize>(scratch(), array);
  store<usize>(scratch(), key, 4);
  Py_DecRef(PyObject_Vectorcall(getSlot(Slot.CheckIndexes), scratch(), 2, 0));
  if (PyErr_Occurred() === 0) PyErr_SetRaisedException(error);
  else Py_DecRef(error);
  return 0;
}

/** CPython's `objobjargproc`. It may call `RefuseAssignment(array, values, error)`, which raises. */
export function assignItems(array: usize, key: usize, values: usize): i32 {
  const status = setItems(array, key, values);
  // The status overlooks a failed cast in `array[indexes] = values`.
  if (PyErr_Occurred() === 0) return status;
  if (values === 0 || !PyErr_ExceptionMatches(getSlot(Slot.OverflowError))) return -1;
  const error = PyErr_GetRaisedException();
  store<usize>(scratch(), array);
  store<usize>(scratch(), values, 4);
  store<usize>(scratch(), error, 8);
  PyObject_Vectorcall(getSlot(Slot.RefuseAssignment), scratch(), 3, 0);
  Py_DecRef(error);
  return -1;
}

function anyOverflows(type: TypeNumber, at: usize, step: usize, count: usize): bool {
  if (type === TypeNumber.Double) return anyFloatOverflows<f64>(at, step, count);
  if (type === TypeNumber.Float) return anyFloatOverflows<f32>(at, step, count);
  if (type === TypeNumber.UnsignedInt || type === TypeNumber.UnsignedLong)
    return anyIntegerOverflows<u32>(at, step, count);
  // Also dates, and uint64, which wraps to the same int64 on other machines.
  return anyIntegerOverflows<i64>(at, step, count);
}

function anyIntegerOverflows<T extends number>(at: usize, step: usize, count: usize): bool {
  for (; count > 0; count--, at += step) if (!fits(load<T>(at) as i64)) return true;
  return false;
}

/** NaN and what exceeds 64 bits have no defined result on any machine, and libraries mask them. */
function anyFloatOverflows<T extends number>(at: usize, step: usize, count: usize): bool {
  for (; count > 0; count--, at += step) {
    const value = load<T>(at) as f64;
    if ((value >= 2147483648 || value <= -2147483649) && abs(value) < 9223372036854775808.0)
      return true;
  }
  return false;
}
