;; A compiled extension of Python, as small as it may be: `fast.pi(terms)` adds up Leibniz' series. It is what a C compiler makes of
;;   static PyObject *pi(PyObject *self, PyObject *terms);
;;   PyObject *PyInit_fast(void) { return PyModule_Create2(&module, PYTHON_API_VERSION); }
(module
  (import "env" "memory" (memory 1))
  (import "env" "__indirect_function_table" (table 1 funcref))
  (import "env" "__memory_base" (global $data i32))
  (import "env" "__table_base" (global $functions i32))
  (import "env" "PyModule_Create2" (func $create (param i32 i32) (result i32)))
  (import "env" "PyLong_AsLong" (func $long (param i32) (result i32)))
  (import "env" "PyFloat_FromDouble" (func $float (param f64) (result i32)))
  ;; 0: the module's name, 5: the function's; 16: PyModuleDef, 44 bytes long; 80: its PyMethodDefs, of which the last is empty
  (data (global.get $data) "fast\00pi\00")
  (elem (global.get $functions) $pi)
  (export "PyInit_fast" (func $init))
  (export "__wasm_apply_data_relocs" (func $place))

  ;; Addresses are known only once the module has its place in memory.
  (func $place
    (i32.store offset=16 (global.get $data) (i32.const 1))                                   ;; references
    (i32.store offset=36 (global.get $data) (global.get $data))                              ;; name
    (i32.store offset=44 (global.get $data) (i32.const -1))                                  ;; size of its state
    (i32.store offset=48 (global.get $data) (i32.add (global.get $data) (i32.const 80)))     ;; methods
    (i32.store offset=80 (global.get $data) (i32.add (global.get $data) (i32.const 5)))
    (i32.store offset=84 (global.get $data) (global.get $functions))
    (i32.store offset=88 (global.get $data) (i32.const 8)))                                  ;; METH_O: one argument

  (func $init (result i32)
    (call $create (i32.add (global.get $data) (i32.const 16)) (i32.const 1013)))

  (func $pi (param $self i32) (param $terms i32) (result i32)
    (local $k i32)
    (local $sum f64)
    (local $sign f64)
    (local.set $terms (call $long (local.get $terms)))
    (local.set $sign (f64.const 4))
    (block $done
      (loop $next
        (br_if $done (i32.ge_s (local.get $k) (local.get $terms)))
        (local.set $sum
          (f64.add
            (local.get $sum)
            (f64.div (local.get $sign) (f64.convert_i32_s (i32.add (i32.shl (local.get $k) (i32.const 1)) (i32.const 1))))))
        (local.set $sign (f64.neg (local.get $sign)))
        (local.set $k (i32.add (local.get $k) (i32.const 1)))
        (br $next)))
    (call $float (local.get $sum))))
