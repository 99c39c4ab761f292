// Test programs that reply to lines of input. They are not rewritten to be stoppable.
import binaryen from 'binaryen';
import { compiled } from '../../machine/testing/programs.ts';

const imports = `
  @external("wasi_snapshot_preview1", "path_open") declare function path_open(fd: i32, follow: i32, path: usize, length: i32, how: i32, rights: i64, inherited: i64, flags: i32, made: usize): i32;
  @external("wasi_snapshot_preview1", "random_get") declare function random_get(at: usize, length: i32): i32;
  @external("wasi_snapshot_preview1", "clock_time_get") declare function clock_time_get(clock: i32, precision: i64, at: usize): i32;
  const buffer = memory.data(4096);
  function line(fd: i32): string {
    let length = 0;
    do {
      store<usize>(piece, buffer + length);
      store<u32>(piece + 4, 1);
      fd_read(fd, piece, 1, piece + 8);
    } while (load<u32>(piece + 8) == 1 && load<u8>(buffer + length++) != 10);
    return String.UTF8.decodeUnsafe(buffer, length);
  }`;

/** Each line is a path. Logs it, and prints the first line of that file. Ignores all errors. */
export const headProgram = (): Promise<Uint8Array<ArrayBuffer>> =>
  compiled(
    `for (let path = line(0); path != ''; path = line(0)) {
       write(2, path);
       path_open(3, 0, changetype<usize>(String.UTF8.encode(path)), path.trimEnd().length, 0, 2, 0, 0, buffer);
       write(1, line(load<i32>(buffer)));
     }`,
    imports,
  );

/**
 * Appends each line to the file `notes`, and replies with the file's line count. "session" returns
 * the number added since start-up, "chance" the time and a random number, and "crash" fails. The
 * program fills `ballastMiB` of memory.
 */
export const notesProgram = (ballastMiB = 0): Promise<Uint8Array<ArrayBuffer>> =>
  compiled(
    `memory.fill(heap.alloc(${ballastMiB} << 20), 7, ${ballastMiB} << 20);
     path_open(3, 0, changetype<usize>(String.UTF8.encode('notes')), 5, 1, 66, 0, 0, buffer);
     const file = load<i32>(buffer);
     let before = 0, added = 0;
     while (line(file) != '') before++;
     write(1, 'Welcome.\\n');
     for (let text = line(0); text != ''; text = line(0)) {
       if (text == 'crash\\n') { write(2, 'As you wish.\\n'); proc_exit(3); }
       clock_time_get(0, 0, buffer);
       random_get(buffer + 8, 4);
       if (text == 'chance\\n') write(1, (load<u64>(buffer) / 1000000).toString() + ' ' + load<u32>(buffer + 8).toString() + '\\n');
       else if (text == 'session\\n') write(1, added.toString() + '\\n');
       else { write(file, text); write(1, (before + ++added).toString() + '\\n'); }
     }`,
    imports,
  );

/**
 * For each line two threads contend for a lock; the reply is four letters that depend on the order
 * in which they acquired it. A third thread wakes ten times a second, forever.
 */
export function contendersProgram(): Uint8Array<ArrayBuffer> {
  const module = binaryen.parseText(`(module
    (import "env" "memory" (memory 1 10 shared))
    (import "wasi" "thread-spawn" (func $spawn (param i32) (result i32)))
    (import "wasi_snapshot_preview1" "fd_read" (func $read (param i32 i32 i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
    (export "memory" (memory 0))
    (func (export "wasi_thread_start") (param $id i32) (param $who i32) (local $n i32) (local $spin i32)
      (if (i32.eqz (local.get $who))
        (then (loop $tick (drop (memory.atomic.wait32 (i32.const 12) (i32.const 0) (i64.const 100000000))) (br $tick))))
      (loop $more
        (loop $lock
          (if (i32.atomic.rmw.cmpxchg (i32.const 0) (i32.const 0) (i32.const 1))
            (then (drop (memory.atomic.wait32 (i32.const 0) (i32.const 1) (i64.const -1))) (br $lock))))
        (loop $hold
          (i32.store (i32.const 4) (i32.add (i32.mul (i32.load (i32.const 4)) (i32.const 31)) (i32.add (local.get $who) (i32.load (i32.const 300)))))
          (br_if $hold (i32.rem_u (local.tee $spin (i32.add (local.get $spin) (i32.const 1))) (i32.const 3))))
        (i32.atomic.store (i32.const 0) (i32.const 0))
        (drop (memory.atomic.notify (i32.const 0) (i32.const 1)))
        (br_if $more (i32.lt_u (local.tee $n (i32.add (local.get $n) (i32.const 1))) (i32.const 9001))))
      (drop (i32.atomic.rmw.add (i32.const 8) (i32.const 1)))
      (drop (memory.atomic.notify (i32.const 8) (i32.const 1))))
    (func (export "_start") (local $done i32)
      (drop (call $spawn (i32.const 0)))
      (loop $lines
        (i32.store (i32.const 16) (i32.const 300))
        (i32.store (i32.const 20) (i32.const 1000))
        (drop (call $read (i32.const 0) (i32.const 16) (i32.const 1) (i32.const 24)))
        (if (i32.eqz (i32.load (i32.const 24))) (then (return)))
        (i32.atomic.store (i32.const 8) (i32.const 0))
        (drop (call $spawn (i32.const 1)))
        (drop (call $spawn (i32.const 2)))
        (loop $join
          (if (i32.lt_u (local.tee $done (i32.atomic.load (i32.const 8))) (i32.const 2))
            (then (drop (memory.atomic.wait32 (i32.const 8) (local.get $done) (i64.const -1))) (br $join))))
        (i32.store (i32.const 200) (i32.add (i32.and (i32.load (i32.const 4)) (i32.const 0x0f0f0f0f)) (i32.const 0x61616161)))
        (i32.store8 (i32.const 204) (i32.const 10))
        (i32.store (i32.const 16) (i32.const 200))
        (i32.store (i32.const 20) (i32.const 5))
        (drop (call $write (i32.const 1) (i32.const 16) (i32.const 1) (i32.const 24)))
        (br $lines))))`);
  module.setFeatures(binaryen.Features.All);
  return Uint8Array.from(module.emitBinary());
}
