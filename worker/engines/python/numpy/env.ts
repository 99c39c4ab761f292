// What the dynamic linker provides. AssemblyScript names the imported module after this file.

/** The start of this library's own memory. */
export declare const __memory_base: usize;

export declare function hypot(x: f64, y: f64): f64;

export declare function Py_DecRef(object: usize): void;
export declare function Py_IncRef(object: usize): void;
export declare function PyErr_ExceptionMatches(type: usize): bool;
export declare function PyErr_GetRaisedException(): usize;
export declare function PyErr_Occurred(): usize;
export declare function PyErr_SetRaisedException(error: usize): void;
export declare function PyGILState_Ensure(): i32;
export declare function PyGILState_Release(state: i32): void;
export declare function PyIndex_Check(object: usize): bool;
export declare function PyLong_AsLongLongAndOverflow(object: usize, overflow: usize): i64;
export declare function PyMethod_New(callable: usize, self: usize): usize;
export declare function PyObject_CallNoArgs(callable: usize): usize;
export declare function PyObject_Vectorcall(
  callable: usize,
  args: usize,
  count: usize,
  names: usize,
): usize;
export declare function PyTuple_GetItem(tuple: usize, index: i32): usize;
export declare function PyTuple_Size(tuple: usize): i32;
export declare function PyType_IsSubtype(type: usize, base: usize): bool;
