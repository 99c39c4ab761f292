import { beforeAll, expect, test } from 'vitest';
import { runInNodeWasi } from './testing/node-run.ts';
import { compiled, pythonBytes } from './testing/programs.ts';
import { runInMachine } from './testing/ran.ts';

let python: WebAssembly.Module;
beforeAll(async () => {
  python = await WebAssembly.compile(await pythonBytes());
});

/** Exercises every file operation, and prints each error. */
const withFiles = `
import errno, io, os, shutil, sys
def tried(name, do):
    try: print(name, do())
    except OSError as error: print(name, errno.errorcode[error.errno])
print(sys.argv[1:], os.environ['NAME'], sys.stdin.readline(), repr(sys.stdin.read()), os.getcwd())
with open('out/letters', 'w') as file:
    file.write('abcdef')
    tried('tell', file.tell)
with open('out/letters', 'r+b') as file:
    file.seek(-2, io.SEEK_END); file.write(b'EFGH'); file.seek(1); print(file.read(2), os.fstat(file.fileno()).st_size)
    tried('before the start', lambda: file.seek(-20, io.SEEK_END))
    file.truncate(3); file.seek(6); file.write(b'!')
with open('/out/letters', 'ab') as file: file.write(b'end')
print(open('./out/../out/letters', 'rb').read())
fd = os.open('out/places', os.O_RDWR | os.O_CREAT | os.O_EXCL)
print(os.pwrite(fd, b'12345', 3), os.pread(fd, 4, 2), os.read(fd, 2)); os.posix_fallocate(fd, 0, 10); os.close(fd)
tried('closed', lambda: os.read(fd, 1))
os.makedirs('tmp/a/b'); os.rename('tmp/a', 'out/moved'); open('out/moved/b/c', 'w').close()
for n in range(300): open(f'tmp/{n:03}', 'w').close()
print(len(os.listdir('tmp')), sorted(os.listdir('out')), os.stat('out/places').st_size, os.path.isdir('out'), os.path.exists('nowhere'))
for entry in list(os.scandir('tmp')): os.remove(entry.path)
print(os.listdir('tmp'), sorted((path, sorted(names)) for path, _, names in os.walk('out')))
tried('missing', lambda: open('nowhere'))
tried('through a file', lambda: open('out/letters/x'))
tried('folder to write', lambda: open('out', 'w'))
tried('again', lambda: os.open('out/places', os.O_RDWR | os.O_CREAT | os.O_EXCL))
tried('mkdir', lambda: os.mkdir('out'))
tried('mkdir in nothing', lambda: os.mkdir('no/where'))
tried('rmdir', lambda: os.rmdir('out/moved'))
tried('rmdir of a file', lambda: os.rmdir('out/letters'))
tried('rename nothing', lambda: os.rename('nowhere', 'tmp/x'))
tried('rename into itself', lambda: os.rename('out', 'out/moved/x'))
tried('rename over a full folder', lambda: os.rename('tmp', 'out/moved'))
tried('readlink', lambda: os.readlink('out/letters'))
with open('tmp/gone', 'w+') as file:
    os.remove('tmp/gone'); file.write('still'); file.seek(0); print(file.read(), os.path.exists('tmp/gone'))
os.replace('out/places', 'out/letters'); shutil.copy('data.txt', 'out/copy'); shutil.rmtree('out/moved')
sys.stdout.flush(); os.write(1, b'straight\\n'); print('bye', file=sys.stderr)
sys.exit(7)
`;

test('a program sees the same files, errors and exit code as on a real disk', async () => {
  const args = ['python', '-c', withFiles, 'one', 'zwei drei', ''];
  const input = 'first\nsecond ä\n';
  const files = { 'data.txt': 'shared' };
  const here = runInMachine(python, args, { input, files, environment: ['NAME=value'] });
  expect(here).toMatchObject({ exitCode: 7, stderr: 'bye\n' });
  const there = await runInNodeWasi(python, args, { stdin: input, files, env: { NAME: 'value' } });
  expect(here).toMatchObject(there);
  expect(Object.keys(there.files).toSorted()).toEqual(['copy', 'letters']);
});

test('time and randomness are deterministic, and sleeping skips ahead', () => {
  const script =
    'import time, random, os; a = time.time(); time.sleep(3600); print(a, time.time() - a >= 3600, random.random(), os.urandom(3))';
  const first = runInMachine(python, ['python', '-c', script]);
  expect(first.stdout).toMatch(/^1700000000\.\d+ True /);
  expect(runInMachine(python, ['python', '-c', script])).toEqual(first);
});

test('shared files are read-only, and exceeding a limit stops the program with a reason', () => {
  const run = (script: string) =>
    runInMachine(python, ['python', '-c', script], { files: { 'data.txt': 'shared' } });
  expect(run('open("data.txt", "a")')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('Permission denied') as string,
  });
  expect(run('while True: print("more" * 1000)').reason).toContain(
    'The program printed more than 1 MiB',
  );
  expect(run('f = open("/tmp/x", "w")\nwhile True: f.write("more" * 1000)').reason).toContain(
    'exceed 1 MiB',
  );
  expect(run('open("/tmp/x", "w").truncate(10 ** 12)').reason).toContain('exceed 1 MiB');
  // Freed quota can be used again.
  expect(
    run(
      'import os\nfor n in range(5):\n  open("/tmp/x", "w").write("x" * 800_000); os.remove("/tmp/x")\nprint("done")',
    ).stdout,
  ).toBe('done\n');
  expect(
    run(
      'open("/dev/null", "w").write("x" * 5_000_000); print(open("/dev/null").read(), open("/dev/stdin").read())',
    ).stdout,
  ).toBe(' \n');
});

test.each([
  ['unreachable();', '', 'crashed'],
  ['store<u32>(0xfffffff0, 1);', '', 'outside of its memory'],
  ['deep(1);', 'function deep(n: i32): i32 { return deep(n + 1) + n; }', 'Stack overflow'],
  [
    'proc_exit(1 / zero);',
    'let zero: i32 = 0;\nexport function set(n: i32): void { zero = n; }',
    'by zero',
  ],
  [
    'proc_exit(call_indirect<i32>(place, 1));',
    'let place: i32 = 77;\nexport function set(n: i32): void { place = n; }',
    'invalid pointer',
  ],
  ['sock_accept(3, 0, piece);', '', 'uses the network'],
])('explains a trap: %s', async (body, before, meaning) => {
  const module = await WebAssembly.compile(await compiled(body, before));
  expect(runInMachine(module, ['broken']).reason).toContain(meaning);
});

test('many small writes take linear time', async () => {
  const module = await WebAssembly.compile(
    await compiled(
      'for (let i = 0; i < 1_000_000; i++) fd_write(1, piece, 1, piece + 8);',
      'store<usize>(piece, 16); store<u32>(piece + 4, 4);',
    ),
  );
  expect(
    runInMachine(module, ['small'], { outputMax: 2 ** 23, filesMax: 2 ** 23 }).stdout,
  ).toHaveLength(4_000_000);
});
