// Stands before functions such as `np.array`, which are called too often for a Python wrapper.
import { PyObject_Vectorcall, PyTuple_Size } from './env';
import { getSlot, Slot, typeOf, word } from './memory';

/** A field of `PyTypeObject`, in words. */
const basicSize = 4;

/**
 * CPython's `PyCFunctionFastWithKeywords`. `module` ends with two functions. The second gets the
 * calls in which an argument after the first is a string, and the original gets all others.
 */
export function divertStrings(module: usize, args: usize, count: i32, names: usize): usize {
  const total = count + (names === 0 ? 0 : PyTuple_Size(names));
  let hasString = false;
  for (let i = 1; i < total; i++)
    if (typeOf(word(args, i)) === getSlot(Slot.PythonStr)) hasString = true;
  const end = module + word(typeOf(module), basicSize);
  return PyObject_Vectorcall(word(end, hasString ? -1 : -2), args, count, names);
}
