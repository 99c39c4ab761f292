// Hostile or badly broken programs: whatever they request, they get an error number or are stopped
// with a reason.
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { posixFunctions } from './wasi-posix.ts';
import { wasiFunctionNames } from '../../web/data/values/wasi/program-check.ts';
import { done, errors, Exit, Stopped } from './syscall-types.ts';
import { kernel } from './syscall-kernel.ts';
import {
  addEntry,
  addProcess,
  filesBelow,
  makeMachine,
  newFile,
  openEntry,
  type Machine,
} from './machine-state.ts';
import { wasiFunctions } from './wasi.ts';

const outside = { now: () => 0, random: () => 0.5, told: () => undefined, shared: () => undefined };
const filesMax = 2 ** 20;
const makeOne = (posix: boolean) => {
  const machine = makeMachine({ posix, outputMax: filesMax, filesMax, sideBySide: false });
  addEntry(machine, '/given', newFile(machine, new Uint8Array(100), true));
  const stdout = openEntry(machine.output, '/dev/stdout', { writes: true });
  const stdin = openEntry(newFile(machine, new Uint8Array(0), true), '/dev/stdin');
  addProcess(machine, { program: 'x', args: ['x'], environment: [], stdin, stdout });
  return machine;
};
const functionsOf = (machine: Machine, memory: WebAssembly.Memory) => {
  const [process, thread] = [machine.processes[0]!, [...machine.threads.values()][0]!];
  const args = [process, thread, kernel(machine, process, thread, outside), () => memory] as const;
  return machine.posix ? posixFunctions(machine, ...args) : wasiFunctions(...args);
};

test.each([false, true])(
  'no call, whatever its arguments, escapes its memory and files or takes long (posix: %s)',
  (posix) => {
    const edges = [0, 1, 3, 4, 8, 65_535, 65_536, 2 ** 31 - 1, -1, -(2 ** 31), 2 ** 30];
    const number = fc.oneof(fc.constantFrom(...edges), fc.integer({ min: 0, max: 65_535 }));
    const call = fc.tuple(
      fc.constantFrom(...wasiFunctionNames),
      fc.array(number, { minLength: 9, maxLength: 9 }),
    );
    fc.assert(
      fc.property(
        fc.array(call, { minLength: 1, maxLength: 12 }),
        fc.uint8Array({ minLength: 64, maxLength: 64 }),
        (calls, noise) => {
          const machine = makeOne(posix);
          const memory = new WebAssembly.Memory({ initial: 1, maximum: 1 });
          for (let at = 0; at < 65_536; at += 64) new Uint8Array(memory.buffer).set(noise, at);
          const functions = functionsOf(machine, memory);
          for (const [name, args] of calls) {
            const run = functions[name] as (...args: unknown[]) => number;
            // 64-bit offsets and lengths arrive as BigInts.
            const asked = args.map((value, at) =>
              bigPlaces[name]?.includes(at) === true ? BigInt(value) * 2n ** 31n : value,
            );
            try {
              expect(run(...asked)).toBeTypeOf('number');
            } catch (error) {
              if (
                !(error instanceof Exit || error instanceof Stopped || error instanceof RangeError)
              )
                throw error;
            }
          }
          const held = filesBelow(machine.root).reduce(
            (sum, [, { bytes }]) => sum + bytes.length,
            0,
          );
          expect(held).toBeLessThanOrEqual(2 * filesMax + 100);
        },
      ),
      { numRuns: 1_000 },
    );
  },
);
const bigPlaces: Readonly<Partial<Record<string, readonly number[]>>> = {
  clock_time_get: [1],
  fd_advise: [1, 2],
  fd_allocate: [1, 2],
  fd_filestat_set_size: [1],
  fd_fdstat_set_rights: [1, 2],
  fd_filestat_set_times: [1, 2],
  path_filestat_set_times: [4, 5],
  fd_pread: [3],
  fd_pwrite: [3],
  fd_readdir: [3],
  fd_seek: [1],
  path_open: [5, 6],
};

test.each([false, true])(
  'no path escapes the file system, and only the root is preopened (posix: %s)',
  (posix) => {
    const machine = makeOne(posix);
    const memory = new WebAssembly.Memory({ initial: 1 });
    const functions = functionsOf(machine, memory);
    const opened = (path: string, folder = 3) => {
      const { written } = new TextEncoder().encodeInto(path, new Uint8Array(memory.buffer));
      return functions.path_open(folder, 0, 0, written, 0, 0n, 0n, 0, 1024);
    };
    for (const path of [
      '/etc/passwd',
      '../etc/passwd',
      '../../../../../etc/passwd',
      'tmp/../../etc/passwd',
      '/proc/self/environ',
      'C:\\Windows',
      '__proto__',
    ])
      expect([path, opened(path)]).toEqual([path, errors.noEntry]);
    // The parent of the root is the root, as on any file system.
    expect(opened('../../given')).toBe(done);
    for (const fd of [0, 1, 2, 4, 5, 99, -1])
      expect(functions.fd_prestat_get(fd, 0)).toBe(errors.badFile);
  },
);
