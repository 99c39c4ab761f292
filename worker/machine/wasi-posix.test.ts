import { expect, test } from 'vitest';
import { done, errors } from './syscall-types.ts';
import { rights } from './wasi-rights.ts';
import { buffer, result, Syscalls } from './testing/syscalls.ts';

const open = (sys: Syscalls, path: string, { from = 3, create = false } = {}) =>
  sys.call(
    'path_open',
    from,
    1,
    path,
    Number(create),
    BigInt(create ? rights.read | rights.write : rights.read),
    0n,
    0,
    result,
  );

test('a directory can be reopened with the rights that it reports', () => {
  const sys = new Syscalls();
  sys.call('fd_fdstat_get', 3, result);
  expect(
    sys.call(
      'path_open',
      3,
      0,
      '.',
      2,
      sys.bytes.readBigUInt64LE(8),
      sys.bytes.readBigUInt64LE(16),
      0,
      result,
    ),
  ).toBe(done);
});

test('dropped rights and timestamps survive a snapshot', () => {
  const sys = new Syscalls();
  open(sys, 'file', { create: true });
  sys.call('fd_filestat_set_times', 4, 0n, 2n ** 62n + 1n, 4);
  sys.call('fd_fdstat_set_rights', 4, BigInt(rights.stat), 0n);
  sys.migrate();
  expect(sys.call('fd_write', 4, ...sys.io('x'), result)).toBe(errors.badFile);
  expect(sys.call('fd_fdstat_set_rights', 4, BigInt(rights.write), 0n)).toBe(errors.notCapable);
  sys.call('fd_filestat_get', 4, result);
  expect(sys.bytes.readBigUInt64LE(48)).toBe(2n ** 62n + 1n);
});

test('an open directory follows a rename, confines its paths, and is not replaced by a namesake', () => {
  const sys = new Syscalls();
  open(sys, 'tmp');
  sys.call('path_rename', 3, 'tmp', 3, 'moved');
  open(sys, 'file', { from: 4, create: true });
  expect(sys.call('path_unlink_file', 3, 'moved/file')).toBe(done);
  expect(open(sys, '../dev', { from: 4 })).toBe(errors.notCapable);
  sys.call('path_remove_directory', 3, 'moved');
  sys.call('path_create_directory', 3, 'moved');
  expect(open(sys, 'file', { from: 4, create: true })).toBe(errors.noEntry);
});

test('a listing has the dot entries, and skips files removed meanwhile', () => {
  const sys = new Syscalls();
  open(sys, 'tmp');
  for (const name of 'abc') open(sys, name, { from: 4, create: true });
  const names = [];
  for (
    let cookie = 0n;
    sys.call('fd_readdir', 4, buffer, 26, cookie, result) === done && sys.value > 0;
  ) {
    names.push(sys.bytes.toString('utf8', buffer + 24, buffer + 24 + sys.bytes[buffer + 16]!));
    cookie = sys.bytes.readBigUInt64LE(buffer);
    for (const name of 'ab') sys.call('path_unlink_file', 4, name);
  }
  expect(names).toEqual(['.', '..', 'c']);
});

test('links do not lead around a layer', () => {
  const sys = new Syscalls();
  open(sys, 'tmp/secret', { create: true });
  sys.machine.layers = [
    { kind: 'deny', path: 'tmp/secret' },
    { kind: 'map', path: '/usr/share/db', to: '/dev' },
  ];
  sys.call('path_symlink', 'tmp', 3, 'alias');
  expect(open(sys, 'alias/secret')).toBe(errors.access);
  expect(sys.call('path_link', 3, 1, 'alias/secret', 3, 'hard')).toBe(errors.access);
  sys.call('path_symlink', 'usr/share', 3, 'share');
  expect(open(sys, 'share/db/null')).toBe(done);
});

test('symbolic links that expand exponentially fail with ELOOP', () => {
  const sys = new Syscalls();
  for (let i = 0; i < 30; i++)
    sys.call('path_symlink', i === 0 ? '.' : `${i - 1}/`.repeat(100), 3, String(i));
  expect(open(sys, '29')).toBe(errors.loop);
});

test.each<[string, (sys: Syscalls, name: string) => number]>([
  ['symbolic links', (sys, name) => sys.call('path_symlink', 'x'.repeat(4_000), 3, name)],
  ['hard links', (sys, name) => sys.call('path_link', 3, 0, 'dev/null', 3, name)],
  ['empty files', (sys, name) => open(sys, name, { create: true })],
])('%s count against the quota until they are removed', (_, create) => {
  const sys = new Syscalls();
  const { held } = sys.machine.room;
  create(sys, 'a');
  sys.call('path_rename', 3, 'a', 3, 'longer');
  sys.call('path_unlink_file', 3, 'longer');
  expect(sys.machine.room.held).toBe(held);
  expect(() => {
    for (let i = 0; i < 5_000; i++) create(sys, String(i));
  }).toThrow('exceed 1 MiB');
});

test('open descriptors are limited', () => {
  const sys = new Syscalls();
  expect(Array.from({ length: 16_384 }, () => open(sys, 'tmp')).at(-1)).toBe(
    errors.tooManyOpenFiles,
  );
});

test('a poll timeout advances the wall and monotonic clocks, but not the CPU clocks', () => {
  const sys = new Syscalls();
  const read = () =>
    [0, 1, 2, 3].map(
      (clock) => (sys.call('clock_time_get', clock, 0n, result), sys.bytes.readBigUInt64LE(result)),
    );
  const before = read();
  sys.bytes.writeBigUInt64LE(5_000_000_000n, buffer + 24);
  sys.call('poll_oneoff', buffer, buffer + 48, 1, result);
  expect(read().map((time, clock) => (time - before[clock]!) / 1_000_000n)).toEqual([
    5_000n,
    5_000n,
    0n,
    0n,
  ]);
});
