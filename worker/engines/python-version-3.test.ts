// What manifest version 3 changes in the Python engine. Functions and values sent by lull.py are
// tested in web/python.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { pack, unpack } from '../../web/lib/bytes/packed-list.ts';
import { parseJsonForPython } from '../../web/data/text/json/python-json.ts';
import { roundValues } from '../../web/protocol/verification/rounded-values.ts';
import { encodeRow } from '../../web/data/values/table-row-codec.ts';
import { encodeValue } from '../../web/lib/encoding/value-codec.ts';
import { decodeForPython, decodeValue } from '../../web/data/values/decode-value.ts';
import { pythonAssets } from '../../web/dev/build/python-assets.ts';
import { EngineInNode, unpacked, type TestEngineJob } from './testing/node-worker.ts';

let assets: TestEngineJob['assets'];
let python: EngineInNode;
beforeAll(async () => {
  [assets, python] = await Promise.all([
    pythonAssets().then(unpacked),
    EngineInNode.start('engines/python.ts'),
  ]);
});
afterAll(() => python.end());

const open = (code: string, semantics: TestEngineJob['semantics'] = {}) =>
  python.open({
    code,
    shared: [],
    assets,
    semantics: { version: 3, epochMs: Date.UTC(2026, 0), ...semantics },
  });
const evaluating = `
from array import array
from collections import *
from dataclasses import dataclass
from datetime import *
from enum import IntEnum
import js
class Color(IntEnum): RED = 1
@dataclass
class Point:
    x: int
def run(item, task):
    return eval(item) if isinstance(item, str) else repr(item)`;
const fakeNumpy = `
import random, types
mtrand = types.SimpleNamespace(_rand=random.Random())
Generator = RandomState = type('Unused', (), {})
seed, set_state = mtrand._rand.seed, mtrand._rand.setstate`;
const encoded = (expression: string) => python.runEncoded(encodeValue(expression));

test('strftime knows the GNU directives, and raises for one that it lacks', async () => {
  await open(evaluating);
  const formatted = (pattern: string) =>
    python.run(`datetime(2020, 1, 5, 15).strftime(${JSON.stringify(pattern)})`);
  expect(await formatted('é %-d %e %P %k %l %%k %f%z')).toBe('é 5  5 pm 15  3 %k 000000');
  await expect(formatted('%Y %^a')).rejects.toThrow("does not support '%^a'");
});

test('the standard library is imported without compiling, and tracebacks show its source', async () => {
  await open(`
import sys
compiled = []
sys.addaudithook(lambda event, args: event == "compile" and compiled.append(args[1]))
import colorsys
def run(item):
    return colorsys.rgb_to_hsv(item, 0, 0) if item else compiled`);
  expect(await python.run(0)).toEqual([]);
  await expect(python.run('red')).rejects.toMatchObject({
    stack: expect.stringContaining('maxc = max(r, g, b)'),
  });
});

test('a reduce step and table rows get exact types', async () => {
  await open(evaluating);
  const expressions = ['2.0', '1000000000000000000', '(1,)', "'a'", 'None', 'Point(x=1)'];
  const results = [];
  for (const expression of expressions) results.push(decodeForPython(await encoded(expression)));
  expect(await python.run(results)).toBe(`[${expressions.join(', ')}]`);
  const row = encodeRow([
    { column: 'dose', value: 2, text: '2.0', float: true },
    { column: '1', value: 2, text: '2', float: false },
  ]);
  expect(decodeValue(await python.runEncoded(row))).toBe("{'dose': 2.0, '1': 2}");
});

test('JSON input arrives as json.loads reads it, and pages still read it', async () => {
  await open(evaluating);
  for (const text of [
    '2.0',
    '1e+16',
    '1000000000000000000',
    '{"2": 1, "1": "é"}',
    `[${'0.5, '.repeat(99)}-0.0]`,
    '[1, 2.5]',
  ]) {
    const item = encodeValue(parseJsonForPython(text));
    expect(decodeValue(await python.runEncoded(item))).toBe(text.replaceAll('"', "'"));
    expect(decodeValue(item)).toEqual(JSON.parse(text));
  }
});

test('checks with a tolerance round the floats inside Python values', async () => {
  await open(evaluating);
  const near = async (x: string) =>
    roundValues(unpack(pack([await encoded(`(${x}, [${x}] * 20, ${x}j)`)]))!, 1e-9).bytes;
  expect(await near('3.0000000000000004')).toEqual(await near('3.0'));
  expect(await near('3.001')).not.toEqual(await near('3.0'));
});

test('a job with an unknown NumPy is warned of its 32-bit integers', async () => {
  const shared = ['numpy/__init__.py', 'numpy/random.py'].map((path) => ({
    path,
    role: 'data' as const,
    content: new TextEncoder().encode(fakeNumpy),
  }));
  await python.open({ code: evaluating, shared, assets, semantics: { version: 3 } });
  await python.run('1');
  expect(python.logs).toEqual([expect.stringContaining('32 bits')]);
});

const searching = `
import time
def run(item, task):
    start, rounds = time.time(), 0
    while time.time() - start < 0.2:
        rounds += 1
    return [start * 1000, rounds]`;

test('an unchecked job has the real date and real elapsed time', async () => {
  await open(searching);
  const before = Date.now();
  const [start, rounds] = (await python.run(0)) as [number, number];
  expect(start).toBeGreaterThanOrEqual(before - 1);
  expect(start + 199).toBeLessThanOrEqual(Date.now() + 1);
  expect(rounds).toBeGreaterThan(250);
  expect(python.logs).toEqual([]);
});

test('a checked job has a repeatable clock', async () => {
  await open(searching, { checked: true });
  const readings = async (index: number) => (await python.run(0, index)) as number[];
  const first = await readings(1);
  expect((await readings(2))[0]).not.toBe(first[0]);
  expect(await readings(1)).toEqual(first);
});

test('a job has its date, and the time zone that it names', async () => {
  const code = `
import time
from datetime import datetime
def run(item, task):
    summer = datetime(2024, 7, 1).astimezone()
    return [time.time(), f"{summer:%F %R %Z %z}", summer.timestamp(), *time.tzname, time.timezone]`;
  await open(code, { version: 5, checked: true, seeded: true, timeZone: 'America/New_York' });
  const [now, ...local] = (await python.run(0, 99_999)) as [number];
  expect(Math.floor(now)).toBe(Date.UTC(2026, 0) / 1_000);
  expect(local).toEqual(['2024-07-01 00:00 EDT -0400', 1_719_806_400, 'EST', 'EDT', 18_000]);
});

test('a checkpoint restores types, generators and the virtual clock', async () => {
  const code = `
import random, time
from dataclasses import dataclass
@dataclass
class State:
    at: tuple
    own: random.Random
shared = random.Random()
def run(item, task):
    random.seed(item)
    setup = shared.random()
    state = task.restored or State((2.0, shared.random(), random.random(), time.time()), random.Random())
    task.checkpoint(state)
    return [bool(task.restored), setup, repr(state.at), state.own.random(), shared.random(), random.random(), time.time()]`;
  await open(code, { checked: true });
  const [, ...uninterrupted] = (await python.run(0)) as unknown[];
  expect(await python.run(0)).toEqual([true, ...uninterrupted]);
});

test.each([
  { generator: 'left out', step: 'total += rng.random()', saved: 'None', resumes: false },
  {
    generator: 'left out, in an object',
    step: 'total += model.rng.random()',
    saved: 'rng',
    resumes: false,
  },
  { generator: 'saved', step: 'total += rng.random()', saved: 'rng', resumes: true },
  {
    generator: 'pickled',
    step: 'total += rng.random()',
    saved: 'pickle.dumps(rng)',
    resumes: true,
  },
  { generator: 'used only for the setup', step: 'total += setup', saved: 'None', resumes: true },
  {
    generator: 'created for each step',
    step: 'rng = random.Random(at); total += rng.random()',
    saved: 'None',
    resumes: true,
  },
])(
  'a move does not change the result if a local generator is $generator',
  async ({ step, saved, resumes }) => {
    await open(`
import pickle, random, types
def save(task, *state): task.checkpoint(state)
def run(item, task):
    rng, model = random.Random(1), types.SimpleNamespace(rng=random.Random(2))
    setup = rng.random()
    first, total, saved = task.restored or (0, 0, None)
    rng = pickle.loads(saved) if isinstance(saved, bytes) else saved or rng
    for at in range(first, 6):
        ${step}
        if at < 3: save(task, at + 1, total, ${saved})
    return [first, total]`);
    const [, total] = (await python.run(0)) as number[];
    expect(python.logs.join()).toMatch(
      resumes ? /^$/ : /lack the random generator in '(rng|model)' of run/,
    );
    expect(await python.run(0)).toEqual([resumes ? 3 : 0, total]);
  },
);
