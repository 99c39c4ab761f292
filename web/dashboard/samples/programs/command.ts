// What a command line tool does with the system it runs on: arguments, one input, output, an end
// with a reason.
import {
  args_get,
  args_sizes_get,
  fd_read,
  fd_write,
  path_open,
  proc_exit,
} from './wasi_snapshot_preview1';

const standardInput = 0;
const standardOutput = 1;
const standardError = 2;
/** The first folder that a program is given. */
const folder = 3;
const mayRead: i64 = 1 << 1;
const readAtOnce = 65_536;

/** A number that a call writes, and a buffer as calls take it: where it is, how long it is. */
const answer = memory.data(8);
const buffer = memory.data(8);

/** Without the name of the program. */
export function commandArguments(): string[] {
  args_sizes_get(answer, answer + 4);
  const places = new StaticArray<usize>(load<u32>(answer));
  const text = new ArrayBuffer(load<u32>(answer + 4));
  args_get(changetype<usize>(places), changetype<usize>(text));
  // Each ends with a zero.
  return String.UTF8.decode(text).split('\0').slice(1, -1);
}

/** The whole of a file, or of standard input where `path` is ''. */
export function readText(path: string): string {
  let file = standardInput;
  if (path !== '') {
    // Folders are opened by WASI's callers: a path begins in one, also where it is written from the
    // root.
    const name = String.UTF8.encode(path.startsWith('/') ? path.slice(1) : path);
    if (
      path_open(folder, 1, changetype<usize>(name), name.byteLength, 0, mayRead, 0, 0, answer) !== 0
    )
      fail(`${path} could not be opened`);
    file = load<i32>(answer);
  }
  let all = new ArrayBuffer(readAtOnce);
  let length = 0;
  while (true) {
    if (length === all.byteLength) {
      const larger = new ArrayBuffer(2 * length);
      memory.copy(changetype<usize>(larger), changetype<usize>(all), length);
      all = larger;
    }
    store<u32>(buffer, changetype<usize>(all) + length);
    store<u32>(buffer + 4, all.byteLength - length);
    if (fd_read(file, buffer, 1, answer) !== 0) fail('the input could not be read');
    const read = load<u32>(answer);
    if (read === 0) return String.UTF8.decodeUnsafe(changetype<usize>(all), length);
    length += read;
  }
}

export const print = (text: string): void => write(standardOutput, text);

/** Ends the program with what was wrong. */
export function fail(reason: string): void {
  write(standardError, `nj: ${reason}\n`);
  proc_exit(1);
}

function write(file: i32, text: string): void {
  const bytes = String.UTF8.encode(text);
  let done = 0;
  while (done < bytes.byteLength) {
    store<u32>(buffer, changetype<usize>(bytes) + done);
    store<u32>(buffer + 4, bytes.byteLength - done);
    if (fd_write(file, buffer, 1, answer) !== 0) proc_exit(1);
    done += load<u32>(answer);
  }
}

/**
 * The compiler calls this where the program itself is wrong: out of memory, a place beyond an
 * array.
 */
export function abort(message: string | null, file: string | null, line: u32, column: u32): void {
  fail(
    `${message === null ? 'stopped' : message} at ${file === null ? '' : file}:${line}:${column}`,
  );
}
