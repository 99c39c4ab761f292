// Streams, devices and clocks as whole programs see them.
import { beforeAll, expect, test } from 'vitest';
import { concatBytes } from '../../web/lib/bytes/bytes.ts';
import { rewrite } from '../rewriter/rewrite.ts';
import { pythonBytes } from '../machine/testing/programs.ts';
import { assemble } from '../machine/testing/wat.ts';
import type { Program, EngineContext } from './engine.ts';
import { openCommand } from './testing/open-command.ts';
import type { CommandResult } from './wasi.ts';

let python: Program;
beforeAll(async () => {
  python = await openCommand(await pythonBytes(), {
    version: 3,
    code: 'tool -S -u -c {} > /dev/stdout',
  });
});
const run = async (script: string, index = 0) =>
  (await python.run(`import os, sys, time\n${script}`, { index })) as CommandResult;

test.each([
  [
    'reopening standard output keeps what was printed',
    'print("a")\nfor p in "stdout", "fd/1": open("/dev/" + p, "w").write("b\\n")',
    'a\nb\nb',
  ],
  [
    'standard output is a pipe',
    'print(sys.stdout.seekable(), sys.stderr.seekable(), os.isatty(1))',
    'False False False',
  ],
  [
    '/dev/zero is endless and no terminal',
    'f = open("/dev/zero", "rb"); print(f.read(99999).count(0), f.isatty())',
    '99999 False',
  ],
  [
    'a sleep shows on the clocks and in timestamps',
    `open("a", "w"); t = time.monotonic(); time.sleep(3600); open("b", "w")
print((time.monotonic() - t) // 60, (os.stat("b").st_mtime - os.stat("a").st_mtime + 1) // 60)`,
    '60.0 60.0',
  ],
])('%s', async (_, script, expected) => {
  expect((await run(script)).stdout).toBe(`${expected}\n`);
});

test('/dev/urandom and the time differ between items', async () => {
  const words = async (index: number) =>
    String(
      (await run('print(open("/dev/urandom", "rb").read(8).hex(), int(time.time()))', index))
        .stdout,
    ).split(' ');
  expect(new Set([...(await words(0)), ...(await words(1))]).size).toBe(4);
});

test('a link in out returns its target, or fails the item', async () => {
  const { files } = await run(
    'open("tmp/a", "w").write("data"); os.symlink("../tmp/a", "out/soft"); os.link("tmp/a", "out/hard")',
  );
  expect([await files['soft']!.text(), await files['hard']!.text()]).toEqual(['data', 'data']);
  await expect(run('os.symlink(".", "out/loop")')).rejects.toThrow('"out/loop" cannot be returned');
});

/**
 * Spins until a second thread, after a timeout of `ms`, raises a flag. Then prints the monotonic
 * clock from before and after.
 */
const watchdog = (ms: number) =>
  rewrite(
    assemble(`(module
  (import "env" "memory" (memory 1 10 shared))
  (import "wasi" "thread-spawn" (func $spawn (param i32) (result i32)))
  (import "wasi_snapshot_preview1" "clock_time_get" (func $clock (param i32 i64 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
  (func (export "wasi_thread_start") (param i32 i32)
    (drop (memory.atomic.wait32 (i32.const 0) (i32.const 0) (i64.const ${ms * 1e6})))
    (i32.atomic.store (i32.const 0) (i32.const 1)))
  (func (export "_start")
    (drop (call $clock (i32.const 1) (i64.const 1) (i32.const 32)))
    (drop (call $spawn (i32.const 0)))
    (loop $spin (br_if $spin (i32.eqz (i32.atomic.load (i32.const 0)))))
    (drop (call $clock (i32.const 1) (i64.const 1) (i32.const 40)))
    (i32.store8 (i32.const 48) (i32.const 255)) ;; not UTF-8, so the output stays bytes
    (i32.store (i32.const 8) (i32.const 32))
    (i32.store (i32.const 12) (i32.const 17))
    (drop (call $write (i32.const 1) (i32.const 8) (i32.const 1) (i32.const 16)))))`),
  );

/** On a donor whose clock advances `stepMs` per reading, with a checkpoint at every pause. */
async function timed(
  bytes: Uint8Array,
  job: Partial<EngineContext>,
  stepMs: number,
  from?: Uint8Array[],
) {
  const states = [from ?? []];
  let now = 0;
  const nextTurn = async (): Promise<void> => {
    const chunk = await program.save!(false);
    if (chunk) states.push([...(chunk.follows ? states.at(-1)! : []), concatBytes(chunk.parts)]);
  };
  const program = await openCommand(
    bytes,
    { version: 3, ...job, elapsed: () => (now += stepMs), nextTurn },
    'stoppable',
  );
  const { stdout } = (await program.run('', { index: 0 }, from)) as CommandResult;
  const [start, end] = new BigUint64Array((stdout as Uint8Array).buffer, 0, 2);
  return { program, states, measuredMs: Number(end! - start!) / 1e6, realMs: now };
}

test('a timeout fires after real time while another thread computes, also across a move', async () => {
  const bytes = watchdog(1_000);
  const whole = await timed(bytes, {}, 3);
  const moved = await timed(bytes, {}, 4, whole.states[whole.states.length >> 1]);
  for (const ms of [whole.realMs, whole.measuredMs, moved.measuredMs])
    expect(Math.floor(ms / 100)).toBe(10);
  expect(moved.realMs).toBeLessThan(700);
});

test('in a checked job it fires at the same instant on every donor, and every interval can be verified', async () => {
  const bytes = watchdog(20);
  const [fast, slow] = [
    await timed(bytes, { checked: true }, 0),
    await timed(bytes, { checked: true }, 15),
  ];
  expect(slow.measuredMs).toBe(fast.measuredMs);
  expect(slow.states.length).toBeGreaterThan(4);
  for (const [i, state] of slow.states.slice(1).entries())
    expect(await fast.program.reaches!('', { index: 0 }, slow.states[i]!, state)).toBe(true);
});
