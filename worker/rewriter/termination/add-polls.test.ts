import { expect, test } from 'vitest';
import { testRandom } from '../../../e2e/harness/seed.ts';
import { sized } from '../../../e2e/harness/soak-size.ts';
import { assembleAny } from '../testing/assemble-any.ts';
import { Undecodable } from '../wasm-bytes.ts';
import { pollModule, withTerminationPolls } from './add-polls.ts';
import { randomProgram, stepsMax } from './testing/random-program.ts';
import { unpolledCycles } from './testing/unpolled-cycles.ts';

/** Runs a random program to its trap. With a budget of 0, every poll calls `refill`. */
function run(bytes: Uint8Array<ArrayBuffer>, budget: number) {
  let [polledAt, stepsBetweenPolls] = [0, 0];
  const refill = () => {
    stepsBetweenPolls = Math.max(stepsBetweenPolls, valueOf('steps') - polledAt);
    polledAt = valueOf('steps');
    return budget;
  };
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(bytes), {
    host: { seed: 7, start: () => undefined },
    [pollModule]: { r: refill, c: new WebAssembly.Global({ value: 'i32', mutable: true }, -1) },
  });
  const valueOf = (name: string) => (exports[name] as WebAssembly.Global).value as number;
  expect(exports['run']).toThrow('unreachable');
  refill();
  return { hash: valueOf('hash'), steps: valueOf('steps'), stepsBetweenPolls };
}

test('random programs take the same path with polls, and never go far without one', () => {
  const { below } = testRandom();
  for (let left = sized({ ci: 25, soak: 1_000 }); left > 0; left--) {
    const plain = assembleAny(randomProgram(below));
    const polled = withTerminationPolls(plain);
    const { hash } = run(plain, 0);
    expect(run(polled, 100)).toMatchObject({ hash, steps: stepsMax });
    // A step has 15 instructions, and a leaf loop may run 4 096 after a path of 512.
    expect(run(polled, 0).stepsBetweenPolls).toBeLessThanOrEqual((4_096 + 512) / 15);
    expect(unpolledCycles(polled)).toEqual([]);
    expect(unpolledCycles(plain)).toContainEqual(expect.any(String));
  }
});

/** How much of the budget the function's body uses. */
function costOf(body: string, rest = ''): number {
  const text = `(module (memory 100) ${rest} (func (export "run") (local $x i32) ${body}))`;
  const counter = new WebAssembly.Global({ value: 'i32', mutable: true }, 1e9);
  const module = new WebAssembly.Module(withTerminationPolls(assembleAny(text)));
  const { exports } = new WebAssembly.Instance(module, {
    [pollModule]: { r: () => 0, c: counter },
  });
  (exports['run'] as () => void)();
  return 1e9 - (counter.value as number);
}

test('an instruction that takes long pays for that', () => {
  const increment = '(local.set $x (i32.add (local.get $x) (i32.const 1)))';
  expect(costOf(increment)).toBe(0);
  expect(costOf(increment.repeat(1_280))).toBe(10);
  expect(costOf('(memory.fill (i32.const 0) (i32.const 0) (i32.const 1048576))')).toBe(1_025);
  expect(costOf('(drop (memory.grow (i32.const 1)))')).toBeGreaterThan(8_192);
  expect(costOf('(call $f)'.repeat(100), '(func $f)')).toBeGreaterThanOrEqual(10);
  expect(costOf('(call $f)', `(func $f (local ${'i64 '.repeat(600)}))`)).toBeGreaterThan(500);
});

const header = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0];
const withBody = (...code: number[]) =>
  Uint8Array.of(
    ...header,
    1,
    4,
    1,
    0x60,
    0,
    0,
    3,
    2,
    1,
    0,
    10,
    code.length + 4,
    1,
    code.length + 2,
    0,
    ...code,
    0x0b,
  );

test.each([
  ['the name of the added imports', assembleAny('(module (import "\\7f" "c" (global (mut i32))))')],
  ['another version', Uint8Array.from(header.with(4, 13))],
  ['a 64-bit memory', Uint8Array.of(...header, 5, 3, 1, 4, 1)],
  [
    'an array type',
    assembleAny('(module (global (ref null $a) (ref.null none)) (type $a (array i8)))'),
  ],
  ['an unknown section', Uint8Array.of(...header, 14, 0)],
  ['an unknown instruction', withBody(0xe1)],
  ['an unknown heap type', withBody(0xd0, 0x62, 0, 0x1a)],
  ['an unknown flag of a load', withBody(0x41, 0, 0x28, 0x22, 0, 0x1a)],
  ['the added local', withBody(0x41, 0, 0x21, 0)],
  ['code after the end of a function', withBody(0x0b, 0x03, 0x40, 0x0c, 0)],
])('a module with %s is refused', (_, bytes) => {
  expect(() => withTerminationPolls(bytes)).toThrow(Undecodable);
});

test('unreachable code never reaches the browser', () => {
  const loop = [0x03, 0x40, 0x0c, 0, 0x0b];
  expect(withTerminationPolls(withBody(0x0f, ...loop))).toEqual(
    withTerminationPolls(withBody(0x0f)),
  );
});

test('a damaged module is refused, stays invalid, or has all its polls', () => {
  const { below } = testRandom();
  const outcomes = { refused: 0, invalid: 0, polled: 0 };
  const originals = Array.from({ length: 20 }, () => assembleAny(randomProgram(below)))
    .toSorted((a, b) => a.length - b.length)
    .slice(0, 3);
  for (let left = sized({ ci: 600, soak: 30_000 }); left > 0; left--) {
    const original = originals[below(originals.length)]!;
    const bytes = original.slice(0, below(20) === 0 ? below(original.length) : undefined);
    // The sections before the code are short, so they get a share of their own.
    for (let flips = 1 + below(2); flips > 0; flips--)
      bytes[8 + below(below(3) === 0 ? 150 : bytes.length)] = below(below(2) === 0 ? 32 : 256);
    let polled: Uint8Array<ArrayBuffer>;
    try {
      polled = withTerminationPolls(bytes);
    } catch (error) {
      if (!(error instanceof Undecodable)) throw error;
      outcomes.refused++;
      continue;
    }
    const isValid = WebAssembly.validate(polled);
    expect(isValid || !WebAssembly.validate(bytes)).toBe(true);
    expect(isValid ? unpolledCycles(polled) : []).toEqual([]);
    outcomes[isValid ? 'polled' : 'invalid']++;
  }
  expect(Math.min(...Object.values(outcomes))).toBeGreaterThan(20);
});
