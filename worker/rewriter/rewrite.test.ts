import binaryen from 'binaryen';
import { expect, test } from 'vitest';
import { compiled } from '../machine/testing/programs.ts';
import {
  readStoppableMetadata,
  hiddenPages,
  stoppableSection,
} from '../../web/data/values/wasi/stoppable-format.ts';
import { NotStoppable } from './instruction-reader.ts';
import { rewrite } from './rewrite.ts';
import { runWithStops } from './testing/run-with-stops.ts';

const fromText = (text: string): Uint8Array<ArrayBuffer> => {
  const module = binaryen.parseText(text);
  module.setFeatures(binaryen.Features.All);
  const bytes = Uint8Array.from(module.emitBinary());
  module.dispose();
  return bytes;
};
const factsOf = (bytes: Uint8Array<ArrayBuffer>) =>
  readStoppableMetadata(
    WebAssembly.Module.customSections(new WebAssembly.Module(bytes), stoppableSection),
  )!;

test('a program resumes in a new instance after every stop, with the same result', async () => {
  const program = rewrite(
    await compiled(
      `for (let round = 0; round < 20; round++) {
         const list = new Array<i32>();
         for (let i = 0; i < 3_000; i++) list.push((i * 7919 + round) % 3_001);
         list.sort((a, b) => a - b);
         write(1, list[17].toString() + ' ' + depth(round * 10).toString() + ' ' + memory.size().toString() + '\\n');
       }`,
      'function depth(left: i32): i32 { return left == 0 ? memory.size() : depth(left - 1) + 1; }',
    ),
  );
  const whole = runWithStops(program);
  const inChunks = runWithStops(program, 20_011);
  expect(whole.output.split('\n')).toHaveLength(21);
  expect(inChunks.stops).toBeGreaterThan(50);
  expect(inChunks.output).toBe(whole.output);
  expect(Buffer.compare(inChunks.memory, whole.memory)).toBe(0);
});

test('nested loops resume at every poll, and branch to the right labels afterwards', () => {
  const program = rewrite(
    fromText(`(module
      (memory (export "memory") 1)
      (func $note (param $n i32) (i32.store (i32.const 0) (i32.add (i32.mul (i32.load (i32.const 0)) (i32.const 31)) (local.get $n))))
      (func $walk (param $i i32) (result i32)
        (block $done
          (loop $outer
            (call $note (i32.const 1))
            (block $after
              (loop $middle
                (call $note (i32.const 2))
                (loop $inner
                  (call $note (local.tee $i (i32.add (local.get $i) (i32.const 1))))
                  (br_if $done (i32.eq (local.get $i) (i32.const 40)))
                  (if (i32.eq (local.get $i) (i32.const 90)) (then (return (i32.const 5))))
                  (block $through (br_table $inner $inner $middle $through $outer $after $inner (i32.rem_u (local.get $i) (i32.const 7)))))
                (call $note (i32.const 3))
                (br_if $middle (i32.and (local.get $i) (i32.const 1))))
              (call $note (i32.const 4)))
            (br $outer)))
        (i32.const 6))
      (func (export "_start") (call $note (call $walk (i32.const 0))) (call $note (call $walk (i32.const 50)))))`),
  );
  // Without a stop, only the bodies without peeled loops run.
  const hashOf = (every?: number) => runWithStops(program, every).memory.slice(0, 4);
  for (const every of [1, 2, 3, 5, 11, 50]) expect(hashOf(every)).toEqual(hashOf());
});

test('a loop without calls computes what the original does, and polls once per iteration', () => {
  const original = fromText(`(module
    (memory (export "memory") 1)
    (func $walk (param $i i32) (result i32)
      (block $done (result i32)
        (loop $outer
          (block $after
            (loop $leaf
              (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1)))
              (local.set $i (i32.add (local.get $i) (i32.const 1)))
              (drop (br_if $done (i32.const 7) (i32.eq (local.get $i) (i32.const 40))))
              (if (i32.eq (local.get $i) (i32.const 90)) (then (br $done (i32.const 5))))
              (if (i32.eq (local.get $i) (i32.const 130)) (then (return (i32.const 3))))
              (block $through (br_table $leaf $leaf $through $after $leaf (i32.rem_u (local.get $i) (i32.const 5)))))
            (i32.store (i32.const 4) (i32.add (i32.load (i32.const 4)) (local.get $i))))
          (i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1)))
          (br $outer))
        (unreachable)))
    (func (export "_start")
      (i32.store (i32.const 8) (call $walk (i32.const 0)))
      (i32.store (i32.const 12) (call $walk (i32.const 50)))
      (i32.store (i32.const 16) (call $walk (i32.const 100)))))`);
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(original));
  (exports['_start'] as () => void)();
  const expected = new Uint8Array((exports['memory'] as WebAssembly.Memory).buffer).slice(0, 20);
  // The program counts all iterations but the first of each outer loop.
  const iterations = expected[0]! + 3;
  const program = rewrite(original);
  for (const every of [1, 2, 3, 11, Infinity]) {
    const { memory, stops } = runWithStops(program, every);
    expect(memory.slice(0, 20)).toEqual(expected);
    expect(stops).toBe(Math.floor(iterations / every));
  }
});

test("hints that polls are unlikely, and leaves the program's own branches alone", () => {
  const program = rewrite(
    fromText(`(module
      (memory (export "memory") 1)
      (func (export "_start") (loop $again (br_if $again (i32.load (i32.const 0))))))`),
  );
  const module = binaryen.readBinary(program);
  const text = module.emitText().replaceAll(/\s+/g, ' ');
  module.dispose();
  const hinted = text.split('(@metadata.code.branch_hint "\\00") ').slice(1);
  const conditions = hinted.map((code) => /i32\.(?!const)\w+/.exec(code)![0]);
  expect(new Set(conditions)).toEqual(new Set(['i32.eq', 'i32.lt_s']));
});

test('NaNs are canonical on every processor', async () => {
  // The unmodified program shows the NaN that this processor produces.
  const program = await compiled(
    `const zero = f64(memory.size() * 0);
     const none = zero / zero;
     write(1, reinterpret<u64>(none).toString(16) + ' ' + reinterpret<u32>(f32(zero) / f32(zero)).toString(16) + ' ' + Math.sqrt(zero - 1).toString()
       + ' ' + copysign<f64>(1, zero / zero).toString() + ' ' + reinterpret<u64>(none + 1).toString(16));`,
  );
  expect(runWithStops(rewrite(program)).output).toBe(
    '7ff8000000000000 7fc00000 NaN 1.0 7ff8000000000000',
  );
});

test('threads share a private memory, and wait for each other in the machine', () => {
  const program = rewrite(
    fromText(`(module
      (import "env" "memory" (memory 2 100 shared))
      (import "wasi" "thread-spawn" (func $spawn (param i32) (result i32)))
      (global $stack (mut i32) (i32.const 1024))
      (func (export "wasi_thread_start") (param i32 i32)
        (drop (memory.atomic.notify offset=8 (i32.const 16) (i32.const 1))))
      (func (export "_start")
        (drop (call $spawn (i32.const 0)))
        (global.set $stack (i32.const 512))
        (drop (memory.atomic.wait32 offset=8 (i32.const 16) (i32.const 0) (i64.const -1)))
        (drop (memory.atomic.wait64 (i32.const 32) (i64.const 0) (i64.const -1))))
      (export "memory" (memory 0)))`),
  );
  const { memory, globals } = factsOf(program);
  expect(memory).toEqual({ min: 2 + hiddenPages, max: 100 + hiddenPages });
  const asked: unknown[] = [];
  const note =
    (name: string) =>
    (...args: unknown[]) => {
      asked.push([name, ...args]);
      return 0;
    };
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(program), {
    env: { memory: new WebAssembly.Memory({ initial: memory!.min, maximum: memory!.max }) },
    wasi: { 'thread-spawn': note('spawn') },
    lull: {
      poll: note('poll'),
      wait32: note('wait32'),
      wait64: note('wait64'),
      notify: note('notify'),
    },
  }) as { exports: Record<string, (...args: number[]) => void> };
  exports['_start']!();
  exports['wasi_thread_start']!(1, 0);
  expect(asked).toEqual([
    ['spawn', 0],
    ['wait32', 24, 0, -1n],
    ['wait64', 32, 0n, -1n],
    ['notify', 24, 1],
  ]);
  expect((exports[globals[0]!] as unknown as WebAssembly.Global).value).toBe(512);
});

const start = (code: string, more = '') =>
  `(module (memory (export "memory") 1) ${more} (func $start (export "_start") ${code}))`;
test.each([
  ['uses tail calls', start('(return_call $start)')],
  [
    'changes its function table',
    start('(table.set $t (i32.const 0) (table.get $t (i32.const 1)))', '(table $t 2 funcref)'),
  ],
  ['uses reference types', start('(local funcref) (drop (ref.is_null (local.get 0)))')],
  ['uses reference types', start('(drop (ref.is_null (ref.null extern)))')],
  [
    'garbage collector',
    start('(drop (struct.new $s (i32.const 1)))', '(type $s (struct (field i32)))'),
  ],
  ['catches exceptions', start('(block $b (try_table (catch_all $b) (call $start)))')],
  [
    'relaxed SIMD',
    start('(drop (i8x16.relaxed_swizzle (v128.const i64x2 1 1) (v128.const i64x2 0 0)))'),
  ],
  ['several memories', start('(drop (i32.load $m (i32.const 0)))', '(memory $m 1)')],
  ['64-bit addresses', '(module (memory (export "memory") i64 1) (func (export "_start")))'],
  [
    'unsupported instruction (0xfc13)',
    start(
      '(drop (tuple.extract 2 0 (i64.add128 (i64.const 1) (i64.const 1) (i64.const 1) (i64.const 1))))',
    ),
  ],
])('names the unsupported feature: %s', (reason, text) => {
  const error = (() => {
    try {
      return rewrite(fromText(text));
    } catch (thrown) {
      return thrown;
    }
  })();
  expect(error).toBeInstanceOf(NotStoppable);
  expect((error as NotStoppable).message).toContain(reason);
});
