// Generated sequences of file calls give the same results as on the real file system, with
// snapshots in between.
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { done, errors, fileTypes } from './syscall-types.ts';
import { rights } from './wasi-rights.ts';
import { buffer, result, Syscalls } from './testing/syscalls.ts';

const { O_RDONLY, O_WRONLY, O_RDWR, O_CREAT, O_DIRECTORY, O_EXCL, O_TRUNC, O_APPEND, O_NOFOLLOW } =
  fs.constants;
const errnos: Readonly<Record<string, number>> = {
  EBADF: errors.badFile,
  EEXIST: errors.exists,
  EINVAL: errors.invalid,
  EISDIR: errors.isFolder,
  ELOOP: errors.loop,
  ENOENT: errors.noEntry,
  ENOTDIR: errors.notFolder,
  ENOTEMPTY: errors.notEmpty,
  EPERM: errors.notPermitted,
};
/**
 * Other systems disagree with Linux on error numbers, trailing slashes, hard links to symbolic
 * links, and pwrite in append mode.
 */
const isLinux = process.platform === 'linux';

// Every path ends in a name below its starting point, so none leaves the temporary directory.
const paths = fc.oneof(
  { weight: 2, arbitrary: fc.constantFrom('a', 'b', 'é') },
  {
    weight: 1,
    arbitrary: fc.constantFrom(
      'a/a',
      'a/b',
      'b//a',
      'a/b/a',
      './b',
      'a/../b',
      'b/./a',
      ...(isLinux ? ['a/', 'b/', 'a/b/'] : []),
    ),
  },
);
const steps = fc.record({
  op: fc.constantFrom(
    'open',
    'open',
    'mkdir',
    'rmdir',
    'unlink',
    'rename',
    'symlink',
    'readlink',
    'stat',
    'lstat',
    'read',
    'write',
    'pread',
    'truncate',
    'fstat',
    'close',
    ...(isLinux ? (['link', 'pwrite'] as const) : []),
  ),
  path: paths,
  other: paths,
  access: fc.constantFrom(O_RDONLY, O_WRONLY, O_RDWR),
  flags: fc.constantFrom(
    0,
    O_CREAT,
    O_CREAT | O_TRUNC,
    O_CREAT | O_APPEND,
    O_CREAT | O_EXCL,
    O_DIRECTORY,
    O_NOFOLLOW,
  ),
  n: fc.nat(20),
});
type Step = typeof steps extends fc.Arbitrary<infer T> ? T : never;
/** The error number of the WASI call, the same call on disk, and what the WASI call returned. */
type Pair = readonly [errno: number, native: () => unknown, value?: () => unknown];

function perform(
  sys: Syscalls,
  directory: string,
  open: [number, number][],
  { op, path, other, access, flags, n }: Step,
): Pair | undefined {
  const [real, realOther] = [`${directory}/${path}`, `${directory}/${other}`];
  const text = () => sys.bytes.toString('utf8', buffer, buffer + sys.value);
  const stat = () =>
    sys.bytes[16] === fileTypes.folder
      ? 'folder'
      : [16, 24, 32].map((at) => sys.bytes.readUInt32LE(at));
  const nativeStat = (stats: fs.Stats) =>
    stats.isDirectory()
      ? 'folder'
      : [fileTypes[stats.isFile() ? 'file' : 'symlink'], stats.nlink, stats.size];
  const has = (flag: number) => Number((flags & flag) !== 0);
  const onFile = (pair: (fd: number, nativeFd: number) => Pair) =>
    open.length > 0 ? pair(...open[n % open.length]!) : undefined;
  const data = String(n).repeat(3);
  const nativeRead = (fd: number, at: number | null) => {
    const bytes = Buffer.alloc(data.length);
    return bytes.toString('utf8', 0, fs.readSync(fd, bytes, 0, bytes.length, at));
  };
  switch (op) {
    case 'open': {
      const how = has(O_CREAT) + 2 * has(O_DIRECTORY) + 4 * has(O_EXCL) + 8 * has(O_TRUNC);
      const requested = BigInt(
        (access === O_WRONLY ? 0 : rights.read) | (access === O_RDONLY ? 0 : rights.write),
      );
      return [
        sys.call(
          'path_open',
          3,
          1 - has(O_NOFOLLOW),
          path,
          how,
          requested,
          0n,
          has(O_APPEND),
          result,
        ),
        () => open.push([sys.value, fs.openSync(real, access | flags)]),
      ];
    }
    case 'mkdir':
      return [sys.call('path_create_directory', 3, path), () => fs.mkdirSync(real)];
    case 'rmdir':
      return [sys.call('path_remove_directory', 3, path), () => fs.rmdirSync(real)];
    case 'unlink':
      return [sys.call('path_unlink_file', 3, path), () => fs.unlinkSync(real)];
    case 'rename':
      return [sys.call('path_rename', 3, path, 3, other), () => fs.renameSync(real, realOther)];
    case 'link':
      return [sys.call('path_link', 3, 0, path, 3, other), () => fs.linkSync(real, realOther)];
    case 'symlink':
      return [sys.call('path_symlink', other, 3, path), () => fs.symlinkSync(other, real)];
    case 'readlink':
      return [
        sys.call('path_readlink', 3, path, buffer, 100, result),
        () => fs.readlinkSync(real),
        text,
      ];
    case 'stat':
      return [
        sys.call('path_filestat_get', 3, 1, path, result),
        () => nativeStat(fs.statSync(real)),
        stat,
      ];
    case 'lstat':
      return [
        sys.call('path_filestat_get', 3, 0, path, result),
        () => nativeStat(fs.lstatSync(real)),
        stat,
      ];
    case 'fstat':
      return onFile((fd, native) => [
        sys.call('fd_filestat_get', fd, result),
        () => nativeStat(fs.fstatSync(native)),
        stat,
      ]);
    case 'read':
      return onFile((fd, native) => [
        sys.call('fd_read', fd, ...sys.io(data), result),
        () => nativeRead(native, null),
        text,
      ]);
    case 'pread':
      return onFile((fd, native) => [
        sys.call('fd_pread', fd, ...sys.io(data), BigInt(n), result),
        () => nativeRead(native, n),
        text,
      ]);
    case 'write':
      return onFile((fd, native) => [
        sys.call('fd_write', fd, ...sys.io(data), result),
        () => fs.writeSync(native, data),
      ]);
    case 'pwrite':
      return onFile((fd, native) => [
        sys.call('fd_pwrite', fd, ...sys.io(data), BigInt(n), result),
        () => fs.writeSync(native, data, n),
      ]);
    case 'truncate':
      return onFile((fd, native) => [
        sys.call('fd_filestat_set_size', fd, BigInt(n)),
        () => fs.ftruncateSync(native, n),
      ]);
    case 'close':
      return onFile((fd, native) => {
        open.splice(n % open.length, 1);
        return [sys.call('fd_close', fd), () => fs.closeSync(native)];
      });
  }
}

function attempt(native: () => unknown): {
  readonly errno: number | undefined;
  readonly value?: unknown;
} {
  try {
    return { errno: done, value: native() };
  } catch (error) {
    return { errno: errnos[(error as NodeJS.ErrnoException).code!] };
  }
}

test('file calls behave as on the real file system', () => {
  const property = fc.property(fc.array(steps, { maxLength: 120, size: 'max' }), (sequence) => {
    const [sys, directory] = [new Syscalls(), fs.mkdtempSync(`${tmpdir()}/lull-files-`)];
    const open: [number, number][] = [];
    try {
      for (const step of sequence) {
        if (step.n === 20) sys.migrate();
        const pair = perform(sys, directory, open, step);
        if (pair === undefined) continue;
        const [errno, native, value] = pair;
        const expected = attempt(native);
        // POSIX does not say which error wins when several apply.
        const ambiguous =
          (step.op === 'open' &&
            (step.flags & O_CREAT) !== 0 &&
            expected.errno === errors.isFolder) ||
          ((step.op === 'rename' || step.op === 'link') &&
            `${step.path}${step.other}`.includes('/'));
        const outcome = isLinux && !ambiguous ? Number : (code: unknown) => code === done;
        expect(outcome(errno)).toBe(outcome(expected.errno));
        expect(errno === done ? value?.() : undefined).toEqual(value && expected.value);
      }
    } finally {
      for (const [, fd] of open) fs.closeSync(fd);
      fs.rmSync(directory, { recursive: true });
    }
  });
  fc.assert(property, { seed: 1, numRuns: 200 });
});
