// The operators of default integer scalars, which NumPy computes without ufuncs. Explicit int32
// scalars share them, because they are also asked when the default is their right operand.
import { compute, fits, Operation } from './arithmetic';
import {
  PyIndex_Check,
  PyLong_AsLongLongAndOverflow,
  PyObject_Vectorcall,
  PyType_IsSubtype,
} from './env';
import { noteLowestNegated } from './integer-loops';
import { getSlot, scratch, Slot, typeOf, word } from './memory';

// The numbers are positions in CPython's `PyNumberMethods`, as in `_SCALAR_OPERATORS` of overflow.py.

export function scalarAdd(a: usize, b: usize): usize {
  return binary(0, Operation.Add, a, b);
}

export function scalarSubtract(a: usize, b: usize): usize {
  return binary(1, Operation.Subtract, a, b);
}

export function scalarMultiply(a: usize, b: usize): usize {
  return binary(2, Operation.Multiply, a, b);
}

export function scalarRemainder(a: usize, b: usize): usize {
  return binary(3, Operation.Bounded, a, b);
}

export function scalarDivmod(a: usize, b: usize): usize {
  return binary(4, Operation.Quotient, a, b);
}

export function scalarNegative(a: usize): usize {
  return unary(6, a);
}

export function scalarAbsolute(a: usize): usize {
  return unary(8, a);
}

export function scalarLeftShift(a: usize, b: usize): usize {
  return binary(11, Operation.LeftShift, a, b);
}

export function scalarAnd(a: usize, b: usize): usize {
  return binary(13, Operation.Bounded, a, b);
}

export function scalarXor(a: usize, b: usize): usize {
  return binary(14, Operation.Bounded, a, b);
}

export function scalarOr(a: usize, b: usize): usize {
  return binary(15, Operation.Bounded, a, b);
}

export function scalarFloorDivide(a: usize, b: usize): usize {
  return binary(29, Operation.Quotient, a, b);
}

export function scalarPower(a: usize, b: usize, modulus: usize): usize {
  if (overflows(Operation.Power, a, b)) return recover(5, a, b);
  return call_indirect<usize>(original(5, a, b), a, b, modulus);
}

function unary(position: i32, a: usize): usize {
  if (overflows(Operation.Negative, a, a)) return recover(position, a, a);
  return call_indirect<usize>(original(position, a, a), a);
}

function binary(position: i32, operation: Operation, a: usize, b: usize): usize {
  if (overflows(operation, a, b)) return recover(position, a, b);
  return call_indirect<usize>(original(position, a, b), a, b);
}

function original(position: i32, a: usize, b: usize): u32 {
  const methods = isDefault(a) || isDefault(b) ? Slot.DefaultMethods : Slot.Int32Methods;
  return word(getSlot(methods), position) as u32;
}

/** `RecoverScalars` is a C array of Python functions, by the same positions. */
function recover(position: i32, a: usize, b: usize): usize {
  store<usize>(scratch(), a);
  store<usize>(scratch(), b, 4);
  return PyObject_Vectorcall(word(getSlot(Slot.RecoverScalars), position), scratch(), 2, 0);
}

function overflows(operation: Operation, a: usize, b: usize): bool {
  if (!(isDefault(a) ? isInteger(b) : isDefault(b) && isInteger(a))) return false;
  const x = valueOf(a);
  const y = valueOf(b);
  if (!fits(x) || !fits(y)) return true;
  if (fits(compute(operation, x, y))) return false;
  if (operation === Operation.Quotient || operation === Operation.Negative) noteLowestNegated();
  return true;
}

function isDefault(object: usize): bool {
  const type = getSlot(Slot.DefaultType);
  return typeOf(object) === type || PyType_IsSubtype(typeOf(object), type);
}

function isInteger(object: usize): bool {
  if (typeOf(object) === getSlot(Slot.PythonInt)) return true;
  // A timedelta is also a `np.integer`, but no index.
  return PyType_IsSubtype(typeOf(object), getSlot(Slot.NumpyInteger)) && PyIndex_Check(object);
}

function valueOf(integer: usize): i64 {
  if (typeOf(integer) === getSlot(Slot.DefaultType)) return word(integer, 2) as i32 as i64;
  // Beyond 64 bits this is -1, and NumPy raises as on any machine.
  return PyLong_AsLongLongAndOverflow(integer, scratch());
}
