// A program whose two threads contend for a lock. On every hundredth acquisition a thread prints
// its name, a letter that depends on the order of all acquisitions so far, and the next byte of
// their common input.
import { assemble } from './wat.ts';

const text = `(module
  (import "env" "memory" (memory 1 10 shared))
  (import "wasi" "thread-spawn" (func $spawn (param i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_read" (func $read (param i32 i32 i32 i32) (result i32)))
  (func $lock
    (loop $again
      (if (i32.atomic.rmw.cmpxchg (i32.const 0) (i32.const 0) (i32.const 1))
        (then (drop (memory.atomic.wait32 (i32.const 0) (i32.const 1) (i64.const -1))) (br $again)))))
  (func $unlock
    (i32.atomic.store (i32.const 0) (i32.const 0))
    (drop (memory.atomic.notify (i32.const 0) (i32.const 1))))
  (func (export "wasi_thread_start") (param $id i32) (param $letter i32) (local $n i32)
    (loop $more
      (call $lock)
      (i32.store (i32.const 4) (i32.add (i32.mul (i32.load (i32.const 4)) (i32.const 31)) (local.get $letter)))
      (if (i32.eqz (i32.rem_u (local.get $n) (i32.const 100)))
        (then
          (i32.store8 (i32.const 200) (local.get $letter))
          (i32.store8 (i32.const 201) (i32.add (i32.rem_u (i32.load (i32.const 4)) (i32.const 26)) (i32.const 97)))
          (i32.store (i32.const 16) (i32.const 202))
          (i32.store (i32.const 20) (i32.const 1))
          (drop (call $read (i32.const 0) (i32.const 16) (i32.const 1) (i32.const 24)))
          (i32.store (i32.const 16) (i32.const 200))
          (i32.store (i32.const 20) (i32.const 3))
          (drop (call $write (i32.const 1) (i32.const 16) (i32.const 1) (i32.const 24)))))
      (call $unlock)
      (br_if $more (i32.lt_u (local.tee $n (i32.add (local.get $n) (i32.const 1))) (i32.const 20000))))
    (drop (i32.atomic.rmw.add (i32.const 8) (i32.const 1)))
    (drop (memory.atomic.notify (i32.const 8) (i32.const 1))))
  (func (export "_start")
    (drop (call $spawn (i32.const 65)))
    (drop (call $spawn (i32.const 66)))
    (loop $wait
      (if (i32.lt_u (i32.atomic.load (i32.const 8)) (i32.const 2))
        (then (drop (memory.atomic.wait32 (i32.const 8) (i32.atomic.load (i32.const 8)) (i64.const -1))) (br $wait))))))`;

export const twoThreads = (): Uint8Array<ArrayBuffer> => assemble(text);
