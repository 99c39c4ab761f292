// Runs the engine's script in a Node Worker, with the same Pyodide, snapshot and shims as in a
// browser.
import { makeFile } from '../../web/lib/encoding/file-values.ts';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { pythonAssets } from '../../web/dev/build/python-assets.ts';
import { compiledWheel, fakeWheel } from '../../web/client/sdk/testing/fake-wheel.ts';
import { readFiles } from '../../web/lib/encoding/file-values.ts';
import { ticksPerCall } from './python/reenter-eval-loop.ts';
import { EngineInNode, unpacked, type TestEngineJob } from './testing/node-worker.ts';
import { packOf } from './testing/packed-job.ts';

let assets: TestEngineJob['assets'];
let python: EngineInNode;
beforeAll(async () => {
  [assets, python] = await Promise.all([
    pythonAssets().then(unpacked),
    EngineInNode.start('engines/python.ts'),
  ]);
});
afterAll(() => python.end());

const bytes = (text: string) => new TextEncoder().encode(text);
const open = (code: string, more: Partial<Parameters<EngineInNode['open']>[0]> = {}) =>
  python.open({ code, shared: [], assets, ...more });
const read = async (file: File) => {
  await readFiles([file]);
  return file;
};
/** What `run` returns for an item, where `run` is an expression. */
async function valuesOf(expressions: readonly string[], before = ''): Promise<unknown[]> {
  await open(
    `${before}\ndef run(item, task):\n    return [lambda: ${expressions.join(', lambda: ')}][item]()`,
  );
  const values: unknown[] = [];
  for (const index of expressions.keys())
    values.push(await python.run(index).catch((error: Error) => `${error.name}: ${error.message}`));
  return values;
}

test('one operation on large integers polls for a pause, but not at every digit', async () => {
  const before = `import pyodide_js
from pyodide.ffi import create_proxy, to_js
def polls(x):
    seen = []
    counter = to_js([])
    counter.__defineGetter__(0, create_proxy(lambda: seen.append(1)))
    pyodide_js.setInterruptBuffer(counter)
    x % (2**90 - 1)
    pyodide_js.setInterruptBuffer(None)
    return len(seen)`;
  const [polls] = await valuesOf(['polls(1 << 30 * 5000)'], before);
  expect(polls).toBeGreaterThan(50);
  expect(polls).toBeLessThan(200);
});

describe('a long call of the eval loop', () => {
  const long = 3 * ticksPerCall;

  test('continues in another call, which is never nested further', async () => {
    const before = `import js
js.Error.stackTraceLimit = 1_000
def depth():
    return js.Error.new().stack.count("wasm-function[3793]")
def looping(n):
    for _ in range(n): pass
    return depth()
def tree(n):
    return n and tree(n - 1) + tree(n - 1)
def recursing(n):
    return tree(n) + depth()`;
    const calls = ['looping(0)', `looping(${long})`, 'recursing(0)', 'recursing(17)'];
    const [short, ...others] = (await valuesOf(calls, before)) as number[];
    expect(others.map((depth) => depth - short!)).toEqual([1, 0, 1]);
  });

  test('keeps its values, handlers, generators and remaining depth', async () => {
    const before = `def room():
    try: return 1 + room()
    except RecursionError: return 0
def numbers(n):
    for i in range(n):
        try: yield 1 // (i % 2)
        except ZeroDivisionError: yield 0
def wide(n):
    x = 0
    for _ in range(n): ${'x += 1; '.repeat(50)}
    return x
def failing(n):
    for i in range(n, -1, -1): 1 / i`;
    const calls = [
      `[room()] == [room() for i in range(${long}) if i == ${long - 1}]`,
      `sum([i for i in numbers(${long})])`,
      `[7, wide(${long}), 8]`,
      `sum(wide(${ticksPerCall + 1}) for _ in "ab")`,
      `failing(${long})`,
    ];
    expect(await valuesOf(calls, before)).toEqual([
      true,
      long / 2,
      [7, 50 * long, 8],
      100 * (ticksPerCall + 1),
      'ZeroDivisionError: division by zero',
    ]);
  });
});

describe('values', () => {
  test('JavaScript values survive a round trip', async () => {
    await open('def run(item, task):\n    return item');
    const key = fc.string().filter((name) => name !== '__proto__');
    const typed = [
      fc.uint8Array(),
      fc.int8Array(),
      fc.uint16Array(),
      fc.int32Array(),
      fc.uint32Array(),
      fc.float32Array(),
      fc.float64Array(),
    ];
    const { value } = fc.letrec((tie) => ({
      value: fc.oneof(
        { depthSize: 'small', withCrossShrink: true },
        fc.constantFrom(null, true, false),
        fc.double().map((number) => number + 0),
        fc.integer(),
        fc.bigInt(),
        fc.string({ unit: 'grapheme' }),
        fc.date({ min: new Date('0001-01-02'), max: new Date('9999-12-30'), noInvalidDate: true }),
        ...typed,
        fc.bigInt64Array(),
        fc.array(tie('value')),
        fc.dictionary(key, tie('value'), { noNullPrototype: true }),
        fc
          .array(fc.tuple(fc.integer(), tie('value')), { minLength: 1 })
          .map((entries) => new Map(entries)),
        fc.array(fc.oneof(fc.integer(), fc.string())).map((values) => new Set(values)),
      ),
    }));
    await fc.assert(
      fc.asyncProperty(value, async (sent) => {
        expect(await python.run(sent)).toEqual(sent);
      }),
      { seed: 27 },
    );
  });

  test('Python values arrive as their JavaScript equivalents', async () => {
    const given: readonly (readonly [python: string, value: unknown])[] = [
      ['None', null],
      ['2**53 + 1', 2n ** 53n + 1n],
      ['float("inf"), -float("inf")', [Infinity, -Infinity]],
      ['b"ab"', bytes('ab')],
      ['bytearray(b"ab")', bytes('ab')],
      ['(1, (2, None))', [1, [2, null]]],
      ['{"a": None, "b": (1,)}', { a: null, b: [1] }],
      [
        '{1: "x", (1, 2): None}',
        new Map<unknown, unknown>([
          [1, 'x'],
          [[1, 2], null],
        ]),
      ],
      [
        '{"10": 1, "9": 2}',
        new Map([
          ['10', 1],
          ['9', 2],
        ]),
      ],
      ['{"9": 1, "10": 2, "a": 3}', { 9: 1, 10: 2, a: 3 }],
      ['frozenset((1,))', new Set([1])],
      ['Counter("aab")', { a: 2, b: 1 }],
      ['range(3)', [0, 1, 2]],
      ['datetime(2026, 1, 2)', new Date('2026-01-02')],
      ['datetime(2026, 1, 2, tzinfo=timezone(timedelta(hours=1)))', new Date('2026-01-01T23:00Z')],
      ['date(2026, 1, 2)', new Date('2026-01-02')],
      ['array("d", [1.5])', new Float64Array([1.5])],
      ['Color.RED', 1],
      ['Point(1, [2])', { x: 1, y: [2] }],
      ['namedtuple("P", "x")(1)', [1]],
      ['memoryview(b"a")', bytes('a')],
      ['1j', { real: 0, imag: 1 }],
      [
        '[0, {"a": (x for x in ())}]',
        "ResultError: The result cannot be sent: result[1]['a'] is a generator (make it a list).",
      ],
    ];
    const before = `
from array import array
from collections import Counter, namedtuple
from dataclasses import dataclass
from datetime import *
from enum import IntEnum
class Color(IntEnum): RED = 1
@dataclass
class Point:
    x: int
    y: list
`;
    const values = await valuesOf(
      given.map(([python]) => `(${python})`),
      before,
    );
    expect(values).toEqual(given.map(([, value]) => value));
  });
});

describe('a job', () => {
  test('provides task, files and log, and supports async functions', async () => {
    const code = `
import asyncio, helper
async def run(item, task):
    print("one\\ntwo", end="")
    await asyncio.sleep(0)
    task.log("three", 3)
    print("\\r10 %\\r20 %")
    return [task.index, task.args, open("data/cities.csv").read(), task.text("data/cities.csv"), task.read("helper.py")[:3], helper.twice(item)]
`;
    const shared = [
      { role: 'data' as const, path: 'data/cities.csv', content: bytes('a,b') },
      { role: 'data' as const, path: 'helper.py', content: bytes('def twice(x): return 2 * x') },
    ];
    await open(code, { shared, args: { a: [1] } });
    expect(await python.run(21, 7)).toEqual([7, { a: [1] }, 'a,b', 'a,b', bytes('def'), 42]);
    expect(python.logs).toEqual(['one', 'three 3', '20 %']);
  });

  test('an object that a JavaScript item holds twice is one object, also in a cycle', async () => {
    await open(`def run(item, task):
    first, second, table = item["parts"]
    return [a is b for a, b in zip(first, second)] + [table["item"] is item, table[1] is table, [*item]]`);
    const shared = [{ at: new Date(0) }, new Set([1]), Float64Array.of(1)];
    const table = new Map<unknown, unknown>();
    const item = { parts: [shared, [...shared], table], none: undefined };
    table.set('item', item).set(1, table);
    expect(await python.run(item)).toEqual([true, true, true, true, true, ['parts']]);
  });

  test('gives each item its own args', async () => {
    const code = `
earlier = []
def run(item, task):
    for left in earlier:
        left.args["list"].append(0)
    earlier.append(task)
    task.args["list"].append(item)
    task.args["numbers"][0] += item
    return [task.args["list"], task.args["numbers"][0], task.args["file"].name]
`;
    await open(code, {
      args: {
        list: [9],
        numbers: Float64Array.of(1),
        file: makeFile(bytes('x'), 'a', { type: '' }),
      },
    });
    expect([await python.run(1, 0), await python.run(2, 1)]).toEqual([
      [[9, 1], 2, 'a'],
      [[9, 2], 3, 'a'],
    ]);
  });

  test('imports its wheels, compiled ones too', async () => {
    const wheels = [
      compiledWheel(),
      fakeWheel('pure-1.0-py3-none-any.whl', { 'pure/__init__.py': 'def twice(x): return 2 * x' }),
    ];
    const shared = await Promise.all(
      wheels.map(async (wheel) => ({
        role: 'package' as const,
        path: wheel.name,
        content: new Uint8Array(await wheel.arrayBuffer()),
      })),
    );
    await open(
      'import fast, os, pure\ndef run(item, task):\n    return [pure.twice(fast.pi(item)), os.listdir()]',
      { shared },
    );
    expect(await python.run(10_000)).toEqual([expect.closeTo(2 * Math.PI, 3), []]);
  });

  test('draws with a headless backend, and starts a new figure after `plt.show()`', async () => {
    // What the backend uses of Matplotlib, whose wheel needs a download.
    const wheel = fakeWheel('matplotlib-3.10-py3-none-any.whl', {
      'matplotlib/_pylab_helpers.py':
        'figures = []\nclass Gcf: get_active, destroy_all = lambda: figures[-1], figures.clear',
      'matplotlib/backend_bases.py': 'class FigureManagerBase: pass',
      'matplotlib/backends/backend_agg.py': 'class FigureCanvasAgg: pass',
    });
    const code = `import importlib, os
from matplotlib._pylab_helpers import figures
manager = importlib.import_module(os.environ["MPLBACKEND"].removeprefix("module://")).FigureCanvas.manager_class
def run(block):
    figures.append(manager())
    manager.pyplot_show(block=block)
    return len(figures)`;
    await open(code, {
      shared: [
        { role: 'package', path: wheel.name, content: new Uint8Array(await wheel.arrayBuffer()) },
      ],
    });
    expect([await python.run(false), await python.run(null)]).toEqual([1, 0]);
    expect(python.logs).toEqual([expect.stringContaining('donors have no screen')]);
  });

  test('receives files', async () => {
    await open(
      'def run(item, task):\n    return [item.name, item.size, item.text(), item.bytes(), item]',
    );
    const file = new File(['ab'], 'a.txt', { type: 'text/plain' });
    const [name, size, text, content, same] = (await python.run(await read(file))) as [
      string,
      number,
      string,
      Uint8Array,
      File,
    ];
    expect([name, size, text, content]).toEqual(['a.txt', 2, 'ab', bytes('ab')]);
    expect([same.name, same.type, await same.text()]).toEqual(['a.txt', 'text/plain', 'ab']);
  });

  test('draws the same numbers and sees the same time for the same item, and others for another', async () => {
    await open(
      'import os, random, time\ndef run(item, task):\n    return [random.random(), os.urandom(4), time.time(), task.random(), task.now()]',
    );
    const first = await python.run(0, 1);
    expect(await python.run(0, 2)).not.toEqual(first);
    expect(await python.run(0, 1)).toEqual(first);
  });
});

test('the items of a job with former integers fail, and say how to compute them', async () => {
  await open('def run(item):\n    return item', { semantics: { formerIntegers: true } });
  await expect(python.run(1)).rejects.toThrow('Edit and rerun the failed items');
});

describe('errors', () => {
  const thrown = (work: Promise<unknown>) =>
    work.then(
      () => expect.unreachable(),
      ({ name, message, stack }: Error) => ({ name, message, stack }),
    );

  test('have a Python traceback, without the frames of the engine', async () => {
    await open('def inner(x):\n    return 1 / x\n\ndef run(item, task):\n    return inner(item)');
    expect(await thrown(python.run(0))).toEqual({
      name: 'ZeroDivisionError',
      message: 'division by zero',
      stack: `Traceback (most recent call last):
  File "job.py", line 5, in run
    return inner(item)
  File "job.py", line 2, in inner
    return 1 / x
           ~~^~~
ZeroDivisionError: division by zero`,
    });
    expect(await python.run(2)).toBe(0.5);
  });

  test.each([
    [
      'def run(item, task):\n  return (1',
      'SyntaxError',
      "'(' was never closed (line 2)\n    return (1\n           ^",
    ],
    ['import nump', 'ModuleNotFoundError', "No module named 'nump'"],
    ['x = 1', 'LoadError', 'The code has no function called run: it needs `def run(item, task):`.'],
    [
      'def run(): pass',
      'LoadError',
      'The function must take the item and the task: `def run(item, task):`.',
    ],
  ])('are reported when loading %j', async (code, name, message) => {
    expect(await thrown(open(code))).toMatchObject({ name, message });
  });

  test('an item that exits or crashes Python does not affect the others', async () => {
    await open(
      'import ctypes, sys\ndef run(item, task):\n    if item == 1: sys.exit(3)\n    if item == 2: ctypes.CFUNCTYPE(None)(123456789)()\n    return item',
    );
    expect(await thrown(python.run(1))).toMatchObject({
      name: 'SystemExit',
      message: 'The code called sys.exit(3) instead of returning a result.',
    });
    expect(await thrown(python.run(2))).toMatchObject({
      name: 'PythonCrash',
      message: expect.stringContaining('Python itself crashed'),
    });
    expect(await python.run(3)).toBe(3);
  });
});

test('an item resumes from its checkpoint with the same random numbers', async () => {
  await open(`
import random
def run(item, task):
    first, drawn = task.restored or (0, [])
    for i in range(first, 6):
        drawn.append(random.random())
        if i == 2:
            task.checkpoint((i + 1, drawn))
    return {"first": first, "drawn": drawn}`);
  const whole = (await python.run(0)) as { drawn: number[] };
  expect(whole).toMatchObject({ first: 0 });
  expect(await python.run(0)).toEqual({ first: 3, drawn: whole.drawn });
  await open(
    'async def run(item, task):\n    await task.checkpoint(item)\n    task.checkpoint({"open": open})',
  );
  await expect(python.run(0)).rejects.toThrow(
    "The state cannot be saved: state['open'] is a builtin_function_or_method.",
  );
});

describe('packed files', () => {
  // Too large to be read ahead.
  const gap = ' '.repeat(30_000_000);

  test('a swallowed error reaches neither a global, a checkpoint nor the random numbers', async () => {
    const code = `
import functools, helper, random
@functools.cache
def load(path):
    try:
        return open(path).read()
    except BaseException:
        return "default"
def run(path, task):
    drawn = [random.random(), task.random(), task.now()]
    if (text := load(path)) == "default":
        task.checkpoint("wrong")
    return [helper.name, text, task.restored is None, *drawn]`;
    await open(code, { shared: packOf({ 'helper.py': 'name = "helper"', gap, 'd/a': 'real' }) });
    const [cold, warm] = [await python.run('d/a'), await python.run('d/a')];
    expect((cold as unknown[]).slice(0, 3)).toEqual(['helper', 'real', true]);
    expect(cold).toEqual(warm);
  });

  test('a file named __proto__ is listed', async () => {
    await open('import os\ndef run(item):\n    return os.listdir("d")', {
      shared: packOf({ 'd/__proto__': 'one', 'd/b': 'two' }),
    });
    expect(await python.run(0)).toEqual(['__proto__', 'b']);
  });

  test('they can be listed, mapped, appended to and replaced', async () => {
    const code = `
import mmap, os
def run(item):
    with open("d/a", "a") as a, open("d/b", "w") as b, open("d/c") as c:
        a.write("+"), b.write("new")
        mapped = mmap.mmap(c.fileno(), 0, access=mmap.ACCESS_READ)[:].decode()
    return [os.listdir("d"), os.path.getsize("d/c"), open("d/a").read(), open("d/b").read(), mapped]`;
    await open(code, { shared: packOf({ 'd/a': 'one', 'd/b': 'two', 'd/c': 'three' }) });
    expect(await python.run(0)).toEqual([['a', 'b', 'c'], 5, 'one+', 'new', 'three']);
  });
});

test('an interpreter that the browser refuses is an error, and no endless wait', async () => {
  const fresh = await EngineInNode.start('engines/python.ts');
  onTestFinished(() => fresh.end());
  const refused = { ...assets, 'python.wasm': new Uint8Array(8) };
  await expect(fresh.open({ code: '', shared: [], assets: refused })).rejects.toThrow(
    'WebAssembly',
  );
});
