// Old and new donors compare results and snapshots of version 2 jobs and of apps, so these must not
// change by a byte. The hashes were recorded by running this file at commit f0c8a37. Record new
// ones only there.
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { totalLength } from '../../web/lib/bytes/buffer-list.ts';
import { concatBytes } from '../../web/lib/bytes/bytes.ts';
import { encodeValue } from '../../web/lib/encoding/value-codec.ts';
import { rewrite } from '../rewriter/rewrite.ts';
import { itemRandom } from '../item/random.ts';
import { assemble } from '../machine/testing/wat.ts';
import { openCommand } from './testing/open-command.ts';

const paths = [
  'a',
  'b',
  'a/b',
  'a/',
  'x/../b',
  '.',
  '',
  'tmp',
  'dev',
  'dev/null',
  'dev/stdout',
  'dev/urandom',
];
/**
 * Arguments are constants, or generated: `out` is a fresh address, `small` and `big` are integers
 * of 32 and 64 bits.
 */
const calls = [
  'path_open 3 1 path 1 big big 0 out',
  'path_open fd 1 path small big big small out',
  'path_create_directory 3 path',
  'path_remove_directory 3 path',
  'path_unlink_file 3 path',
  'path_rename 3 path 3 path',
  'path_filestat_get fd 1 path out',
  'path_symlink path 3 path',
  'path_link 3 0 path 3 path',
  'fd_write fd 0 1 out',
  'fd_pread fd 0 1 big out',
  'fd_seek fd big 0 out',
  'fd_filestat_set_size fd big',
  'fd_filestat_get fd out',
  'fd_fdstat_get fd out',
  'fd_fdstat_set_flags fd small',
  'fd_readdir 3 out 120 cookie out',
  'fd_close 5',
  'clock_time_get small big out',
  'random_get out small',
  'poll_oneoff 16 out 1 out',
];

/** Makes random calls, prints all that they returned, and reads its input. */
function generatedProgram(): Uint8Array {
  const random = itemRandom('7'.repeat(64), 0);
  const below = (limit: number) => Math.floor(random() * limit);
  let end = 1_024;
  const generators: Record<string, () => (number | bigint)[]> = {
    fd: () => [below(9)],
    small: () => [below(16)],
    big: () => [BigInt(below(128))],
    cookie: () => [BigInt(below(3))],
    out: () => [(end += 128)],
    path: (i = below(paths.length)) => [256 + 16 * i, paths[i]!.length],
  };
  const imports = new Set<string>();
  const call = (line: string) => {
    const [name, ...words] = line.split(' ');
    const args = words.flatMap((word) => generators[word]?.() ?? Number(word));
    const types = args.map((arg) => (typeof arg === 'bigint' ? 'i64' : 'i32'));
    imports.add(
      `(import "wasi_snapshot_preview1" "${name}" (func $${name} (param ${types.join(' ')}) (result i32)))`,
    );
    return `(i32.store (i32.const ${(end += 128)}) (call $${name} ${args.map((arg, i) => `(${types[i]}.const ${arg})`).join(' ')}))`;
  };
  const body = Array.from({ length: 800 }, () => call(calls[below(calls.length)]!));
  body.push(
    `(i32.store (i32.const 12) (i32.const ${end}))`,
    call('fd_write 1 8 1 out'),
    call('fd_read 0 0 1 out'),
    call('fd_read 0 0 1 out'),
  );
  return assemble(`(module ${[...imports].join('\n')}
    (memory (export "memory") 4)
    (data (i32.const 0) "\\80\\00\\00\\00\\05") ;; an I/O vector of five bytes
    (data (i32.const 43) "\\10") ;; a timeout of 268 ms
    (data (i32.const 128) "hello")
    (data (i32.const 256) "${paths.map((path) => path.padEnd(16)).join('')}")
    (func (export "_start") ${body.join('\n')}))`);
}

const plain = generatedProgram();
const prepared = rewrite(plain);
const sha256 = (value: unknown) => createHash('sha256').update(encodeValue(value)).digest('hex');

test('the result and the system call count of a version 2 job are unchanged', async () => {
  const program = await openCommand(plain);
  expect(
    sha256([await program.run('input', { index: 3 }), program.meter!.systemCalls]),
  ).toMatchInlineSnapshot(`"36138d9cd88889e4bb4943d9b633aacabe9b51ae6b8eac67efe4a67c03428f82"`);
});

test('its checkpoints are unchanged, and resume', async () => {
  const chunks: Uint8Array[] = [];
  let now = 0;
  let fullAt = 0;
  const nextTurn = async (): Promise<void> => {
    // Full states are requested where the recorded run took them.
    const increments = chunks.slice(fullAt + 1);
    const isFull = totalLength(increments) >= (chunks[fullAt]?.length ?? 0);
    if (isFull) fullAt = chunks.length;
    const saved = await program.save!(false, { incrementBytesMax: isFull ? 0 : Infinity });
    chunks.push(concatBytes(saved!.parts));
  };
  const program = await openCommand(
    prepared,
    { elapsed: () => (now += 100), nextTurn },
    'stoppable',
  );
  const result = sha256(await program.run('input', { index: 3 }));
  expect(chunks.length).toBeGreaterThan(20);
  expect(sha256([result, chunks])).toMatchInlineSnapshot(
    `"1bfcd561ac8012a0595a9cd73d38f5ab1d559fea3f9962a26c4a2ac9bf0115bb"`,
  );
  const next = await openCommand(prepared, {}, 'stoppable');
  expect(sha256(await next.run('input', { index: 3 }, chunks.slice(0, 20)))).toBe(result);
});

test('the state of an app is unchanged', async () => {
  const app = await openCommand(prepared, { app: true }, 'stoppable');
  await app.run(
    { kind: 'call', call: encodeValue('hi'), at: 1.8e12, chance: '9'.repeat(64), place: 1 },
    {},
  );
  expect(sha256(await app.run({ kind: 'save' }, {}))).toMatchInlineSnapshot(
    `"fdf61f97ae20718b64f3e4e8d5c7410b44ada20ee9f6d6e7417d871f80f8ccd4"`,
  );
});
