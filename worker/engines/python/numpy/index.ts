// The compiled half of web/python/lull_worker/numerics, which installs these functions in NumPy.
// Written in AssemblyScript, and loaded as a shared library (web/dev/build/numpy-library.ts). It
// runs in the interpreter's memory, so it must have no strings, arrays or objects of its own.
// The build adds the elementwise loops of web/dev/build/numpy-loop-table.ts.
export * from './casts';
export * from './complex-products';
export * from './copies';
export * from './dtype-arguments';
export * from './indexing';
export * from './integer-loops';
export * from './products';
export * from './random';
export * from './scalars';
export * from './sorting';
export * from './ufuncs';
export { slotAddress } from './memory';
