// Tests termination polls in Python's interpreter and wheels, and in the random modules of
// Binaryen's fuzzer, which use every kind of instruction.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { unzipSync } from 'fflate';
import { expect, test } from 'vitest';
import { wheelsOf } from '../../../e2e/harness/python-wheels.ts';
import { testRandom } from '../../../e2e/harness/seed.ts';
import { sized } from '../../../e2e/harness/soak-size.ts';
import { pollModule, withTerminationPolls } from './add-polls.ts';
import { unpolledCycles } from './testing/unpolled-cycles.ts';

const minutes = 60_000;

async function pythonModules(): Promise<[string, Uint8Array][]> {
  const packages = sized({ ci: ['numpy'], soak: ['pandas', 'scikit-learn', 'matplotlib'] });
  const libraries = (await wheelsOf(...packages)).flatMap(({ content }) =>
    Object.entries(unzipSync(content, { filter: ({ name }) => /\.so(\.\d+)*$/.test(name) })),
  );
  const interpreter = createRequire(import.meta.url).resolve('pyodide/pyodide.asm.wasm');
  return sized({
    ci: libraries.filter(([, bytes]) => bytes.length < 100_000),
    soak: [['the interpreter', readFileSync(interpreter)], ...libraries],
  });
}

test(
  "Python's modules stay valid, and poll on every cycle",
  { timeout: 30 * minutes },
  async () => {
    const modules = await pythonModules();
    expect(modules.length).toBeGreaterThan(2);
    for (const [name, bytes] of modules) {
      const polled = withTerminationPolls(bytes);
      const found = { name, isValid: WebAssembly.validate(polled), cycles: unpolledCycles(polled) };
      expect(found).toEqual({ name, isValid: true, cycles: [] });
    }
  },
);

/** Calls every export, and returns all that the module has logged, returned or thrown. */
function traceOf(bytes: Uint8Array<ArrayBuffer>): unknown[] {
  const trace: unknown[] = [];
  const log = (value: unknown) => void trace.push(value);
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(bytes), {
    'fuzzing-support': new Proxy({}, { get: () => log }),
    [pollModule]: { r: () => 3, c: new WebAssembly.Global({ value: 'i32', mutable: true }, 0) },
  });
  for (const exported of Object.values(exports))
    try {
      if (typeof exported === 'function') log(exported());
    } catch (error) {
      log((error as Error).name);
    }
  return trace;
}

test("Binaryen's random modules behave the same with polls", { timeout: 30 * minutes }, () => {
  const random = testRandom();
  const features = ['simd', 'bulk-memory', 'sign-ext', 'nontrapping-float-to-int', 'multivalue'];
  const flags = ['--translate-to-fuzz', '--denan', ...features.map((name) => `--enable-${name}`)];
  for (let left = sized({ ci: 20, soak: 300 }); left > 0; left--) {
    const input = random.bytes(20_000);
    const plain = Uint8Array.from(
      execFileSync('/usr/bin/wasm-opt', ['-', ...flags, '-o', '-'], { input, stdio: 'pipe' }),
    );
    const polled = withTerminationPolls(plain);
    expect(traceOf(polled)).toEqual(traceOf(plain));
    expect(unpolledCycles(polled)).toEqual([]);
  }
});
