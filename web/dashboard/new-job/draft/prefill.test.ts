// A job goes to the form, through a saved draft, and back to a job.
import fc from 'fast-check';
import { createRequire } from 'node:module';
import { afterAll, expect, test, vi } from 'vitest';
import { jobOptions } from '../../../client/api/job-spec.ts';
import type { Inputs, JobSpec } from '../../../client/api/types.ts';
import { pythonPackages } from '../../../client/sdk/runtimes/python-packages.ts';
import { fakeWheel } from '../../../client/sdk/testing/fake-wheel.ts';
import { TestNetwork } from '../../../client/sdk/testing/test-network.ts';
import { node, partsOf } from '../../../data/text/json/python-json.ts';
import { jsonMembers } from '../../../data/text/json/json-members.ts';
import { toTypedJson } from '../../../data/text/json/typed-json.ts';
import { usesCheckpoints } from '../../../data/text/code/uses-checkpoints.ts';
import { hexOf } from '../../../lib/bytes/bytes.ts';
import { encodedPythonValue, pythonBytesOf } from '../../../lib/encoding/encoded-python-value.ts';
import {
  decodeUnconverted,
  encodeValue,
  encodeWithFiles,
} from '../../../lib/encoding/value-codec.ts';
import type { ObjectId } from '../../../lib/ids.ts';
import * as limits from '../../../protocol/limits.ts';
import type { JobHandle } from '../../../client/sdk/jobs/job-handle.ts';
import { objectSource } from '../../sources/object-source.ts';
import { fileOptionsOf, resolveDraftFiles } from '../submit/resolve-files.ts';
import { resolveInputs } from '../submit/resolve-inputs.ts';
import { specOf, validateDraft, type Draft } from './draft.ts';
import { draftFromText, draftToText } from './draft-serialization.ts';
import { clonedItemsMax, draftOfJob } from './prefill.ts';

const lock: unknown = createRequire(import.meta.url)('pyodide-packages/pyodide-lock.json');
vi.stubGlobal('fetch', async () => Response.json(lock));
afterAll(() => void vi.unstubAllGlobals());

// Virtual time would outrun the loading of the parsers.
await Promise.all([usesCheckpoints('js', 'checkpoint'), usesCheckpoints('python', 'checkpoint')]);

const text = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 6 }),
  fc.constantFrom('', ' ', 'a\n', 'a\rb', '\uFEFFa', '<stored NaN>', '007', '2.0', '"', '$date'),
);
const key = fc.oneof(text, fc.constantFrom('2', '1', 'constructor'));
const number = fc.oneof(fc.integer(), fc.double(), fc.constantFrom(-0, NaN, Infinity, 2 ** 60));

const { value: javaScriptValue } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(text, number, fc.boolean(), fc.constantFrom(null, undefined), fc.bigInt(), fc.date()),
    fc.oneof(
      fc.uint8Array(),
      fc.float32Array(),
      fc.bigInt64Array(),
      fc.constant(new ArrayBuffer(3)),
    ),
    text.map((name) => new File([name], name, { type: 'text/plain', lastModified: 5 })),
    fc.array(tie('value'), { maxLength: 3 }),
    fc.dictionary(key, tie('value'), { maxKeys: 3, noNullPrototype: true }),
    fc.array(fc.tuple(tie('value'), tie('value')), { maxLength: 2 }).map((all) => new Map(all)),
    fc.array(tie('value'), { maxLength: 2 }).map((all) => new Set(all)),
  ),
}));

/** As web/python/lull/_values encodes them. */
const [list, tuple, dict] = [0, 1, 2];
const float = (value: number) => {
  const bytes = Buffer.alloc(9, 0xcb);
  bytes.writeDoubleBE(value, 1);
  return bytes;
};
const { tree: pythonTree } = fc.letrec<{ tree: Uint8Array }>((tie) => ({
  tree: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(text, fc.maxSafeInteger(), fc.boolean(), fc.constant(null)).map(encodeValue),
    number.map(float),
    fc.uint8Array().map(encodeValue),
    fc
      .tuple(fc.constantFrom(list, tuple, 'set'), fc.array(tie('tree'), { maxLength: 3 }))
      .map(([tag, parts]) => node(tag, parts)),
    fc
      .uniqueArray(fc.tuple(fc.oneof(key, fc.nat(2)), tie('tree')), {
        selector: ([name]) => name,
        maxLength: 3,
      })
      .map((entries) =>
        node(
          dict,
          entries.flatMap(([name, each]) => [encodeValue(name), each]),
        ),
      ),
  ),
}));

/** What Python makes of JSON, or of an encoded value. It tells 2 from 2.0, and keeps keys in order. */
function inPython(value: Uint8Array | string): unknown {
  if (typeof value !== 'string') {
    const [tag, ...parts] = partsOf(value) ?? [];
    if (tag === undefined) return [value[0] === 0xcb, decodeUnconverted(value)];
    const kind = decodeUnconverted(tag);
    return kind === 'json'
      ? inPython(decodeUnconverted(parts[0]!) as string)
      : [kind, ...parts.map(inPython)];
  }
  if (/^[[{]/.test(value))
    return [value.startsWith('[') ? list : dict, ...jsonMembers(value).map(inPython)];
  return [/^-?\d+[.e]/.test(value), JSON.parse(value)];
}
const seenByPython = (value: unknown) => inPython(pythonBytesOf(value) ?? JSON.stringify(value));

const tableCell = fc.constantFrom('1', '1.10', '007', '', 'NA', '" a"', '"1,5"', 'true', '1e3');
const inputsOf = (value: fc.Arbitrary<unknown>): fc.Arbitrary<Inputs> =>
  fc.oneof(
    fc.integer().map((first): Inputs => ({ range: [first, first + 3] })),
    fc
      .oneof(fc.array(text, { minLength: 1 }), fc.array(value, { minLength: 1, maxLength: 3 }))
      .map((items) => ({ items })),
    fc.constant({ lines: new Blob(['a\n\nb']) }),
    fc.constantFrom(7, 2_048).map((bytes) => ({ chunks: new Blob(['ab'.repeat(20)]), bytes })),
    fc.array(tableCell, { minLength: 1, maxLength: 3 }).map((cells): Inputs => ({
      table: `id,2020\n${cells.map((cell) => `x,${cell}`).join('\n')}`,
      ...{ separator: ',', decimal: '.', header: 1, skip: 'none' },
    })),
  );

const upTo = (max: number) => fc.integer({ min: 1, max });
const filled = text.filter((each) => each.trim() !== '');
const options = {
  open: fc.boolean(),
  transient: fc.boolean(),
  autoRelease: fc.boolean(),
  checkpoints: fc.boolean(),
  seed: fc.oneof(fc.maxSafeInteger(), text.filter(Boolean)),
  timeZone: fc.constantFrom('Asia/Tokyo', '-03:30'),
  locale: fc.constant('de-DE'),
  priority: fc.integer({ min: -limits.priorityMax, max: limits.priorityMax }),
  failuresMax: fc.nat(9),
  limits: fc.record(
    {
      itemMs: upTo(limits.itemMsMax),
      totalMs: upTo(limits.jobTotalMsMax),
      memoryMiB: upTo(limits.memoryMiBMax),
    },
    { requiredKeys: [] },
  ),
  purpose: fc.record(
    { text: filled, link: fc.constant('https://example.org/a?b') },
    { requiredKeys: ['text'] },
  ),
  shared: fc.dictionary(
    fc.constantFrom('a.txt', 'data/b.bin', 'c d'),
    fc.oneof(text, fc.uint8Array()),
  ),
};
const checking = fc.constantFrom<Partial<JobSpec>>(
  {},
  { redundancy: 3, compare: { close: 1e-7 } },
  { redundancy: 2, compare: { sameEngine: true } },
  { redundancy: 'adaptive', compare: { module: 'export default (a, b) => a === b' } },
  { redundancy: 'audited' },
  { redundancy: 'audited', wrongMax: 0.02 },
);
const layers = fc.subarray<NonNullable<JobSpec['layers']>[number]>([
  { kind: 'deny', path: '/secret', only: 'write' },
  { kind: 'map', path: '/a', to: '/b' },
  { kind: 'meter' },
  { kind: 'record' },
  { kind: 'module', path: 'layer.mjs', code: 'export default () => ({})', options: { n: 1 } },
]);
/** Only `_start` and a memory. */
const wasm = Buffer.from(
  'AGFzbQEAAAABBAFgAAADAgEABQMBAAEHEwIGbWVtb3J5AgAGX3N0YXJ0AAAKBAECAAs=',
  'base64',
);
const programs = {
  js: {
    code: fc.constantFrom(
      'export default (x) => x\r\n',
      'export default (x, t) => t.checkpoint(x)',
    ),
    reduce: fc.constantFrom(undefined, '\nexport default (all) => all\n'),
  },
  python: {
    keepFiles: fc.constant(true),
    packages: fc.subarray(
      ['a', 'b'].map((name) => fakeWheel(`${name}-1.0-py3-none-any.whl`, { [`${name}.py`]: '' })),
    ),
    code: fc.constantFrom('def run(x): return x', 'def run(x, task): task.checkpoint(x)'),
    reduce: fc.constantFrom(undefined, 'def reduce(values): return values\n'),
  },
  wasi: {
    code: fc.constant('tree -v'),
    programs: fc.constant({ tree: wasm }),
    layers: fc.option(layers, { nil: undefined }),
  },
};

async function openTab(seed: string) {
  const net = await TestNetwork.open(seed, { groups: 1, size: 1 });
  const { lull, kernel } = net.tabs[0]!;
  const objects = objectSource(() => kernel.bus);
  const submit = async (spec: JobSpec) => (await lull.submit(spec)) as unknown as JobHandle;
  const toForm = async (job: JobHandle) => {
    const { draft } = await draftOfJob(job, job.lifecycle.summary!);
    return draftFromText(draftToText(draft));
  };
  const fromForm = async (draft: Draft) => {
    const checked = validateDraft(draft);
    if (!checked.ok) throw new Error(JSON.stringify(checked.errors));
    return submit({
      ...specOf(draft, checked, net.clock.wall()),
      ...fileOptionsOf(await resolveDraftFiles(draft, { lull, packages: pythonPackages })),
      inputs: await resolveInputs(
        { lookUp: (id) => objects.reference(id), generate: async () => [] },
        checked.inputs,
      ),
    });
  };
  /** Everything about a job but its identity. */
  const contentOf = async (
    job: JobHandle,
    seen = (item: unknown): unknown => hexOf(encodeValue(item)),
  ) => {
    const {
      nonce: _,
      createdAt,
      expires,
      input,
      shared = [],
      ...manifest
    } = job.lifecycle.summary!.manifest;
    const read = async (object: ObjectId) =>
      hexOf(new Uint8Array(await (await lull.get(object)).arrayBuffer()));
    return {
      ...manifest,
      ...(await job.source()),
      // It derives from the job's id.
      reduceSemantics: undefined,
      minutes: Math.round((expires - createdAt) / 60_000),
      files: await Promise.all(
        shared.map(async (file) => ({ ...file, object: await read(file.object) })),
      ),
      items: (await job.encodedInputs(0, input.items)).map(seen),
      cells: await job.cells(0, input.items),
    };
  };
  const run = <T>(work: () => Promise<T>) => net.settle(work());
  return { net, submit, toForm, fromForm, contentOf, run };
}

test('the property covers every option', () => {
  const others = [
    'name',
    'runtime',
    'inputs',
    'args',
    'expiresAt',
    'redundancy',
    'wrongMax',
    'compare',
  ];
  const covered = [...others, ...[options, ...Object.values(programs)].flatMap(Object.keys)];
  expect(new Set(covered)).toEqual(new Set(Object.keys(jobOptions)));
});

test.each([
  ['JavaScript', 'js', javaScriptValue],
  ['Python', 'python', pythonTree.map(encodedPythonValue)],
  ['Python with JavaScript’s values', 'python', javaScriptValue],
  ['a compiled program', 'wasi', text],
] as const)('every option and value of %s survives the form', async (name, runtime, value) => {
  const { net, submit, toForm, fromForm, contentOf, run } = await openTab(name);
  const content = fc.record<Record<string, unknown>>({
    name: filled,
    args: value,
    inputs: inputsOf(value),
    ...programs[runtime],
  });
  const seen = (item: unknown) =>
    name === 'Python' && !(item instanceof Uint8Array)
      ? seenByPython(item)
      : toTypedJson([item]) + (pythonBytesOf(item) ? '' : hexOf(encodeValue(item)));
  const hours = fc.option(fc.constantFrom(2, 36, 90 * 24), { nil: undefined });
  await fc.assert(
    fc.asyncProperty(
      content,
      fc.record(options, { requiredKeys: [] }),
      checking,
      hours,
      (...parts) =>
        run(async () => {
          const expiresAt = parts[3] && new Date(net.clock.wall() + parts[3] * 3_600_000);
          const job = await submit({
            runtime,
            ...parts[0],
            ...parts[1],
            ...parts[2],
            expiresAt,
          } as JobSpec);
          const clone = await fromForm(await toForm(job));
          expect(await contentOf(clone, seen)).toEqual(await contentOf(job, seen));
          await Promise.all([job.delete(), clone.delete()]);
        }),
    ),
    { numRuns: process.env['SOAK'] ? 500 : 20 },
  );
});

test('checkpoints stay off although a shared module saves state, until the code asks', async () => {
  const { submit, toForm, fromForm, run } = await openTab('shared module');
  const savesState = async (draft: Draft) =>
    (await fromForm(draft)).lifecycle.summary!.manifest.checkpoints === true;
  await run(async () => {
    const draft = await toForm(
      await submit({
        name: 'model',
        runtime: 'python',
        code: 'from model import run',
        shared: { 'model.py': new Blob(['def run(x, task): task.checkpoint(x)']) },
        inputs: { range: [0, 1] },
        checkpoints: false,
      }),
    );
    const code = { ...draft.code, python: 'def run(x, task): task.checkpoint(x)' };
    expect([await savesState(draft), await savesState({ ...draft, code })]).toEqual([false, true]);
  });
});

test.each([
  [
    'js',
    javaScriptValue.map((kept) => [
      { n: 1, kept },
      { n: 2, kept },
    ]),
  ],
  [
    'python',
    pythonTree.map((kept) =>
      [1, 2].map((n) =>
        encodedPythonValue(node(dict, [...['n', n, 'kept'].map(encodeValue), kept])),
      ),
    ),
  ],
] as const)('in %s, editing one argument changes no other', async (runtime, pairs) => {
  const { submit, toForm, run } = await openTab(`edit ${runtime}`);
  const code = runtime === 'js' ? 'export default () => 1' : 'def run(x): pass';
  const seen = runtime === 'js' ? encodeValue : seenByPython;
  await fc.assert(
    fc.asyncProperty(pairs as fc.Arbitrary<unknown[]>, ([args, expected]) =>
      run(async () => {
        const job = await submit({ name: 'a', runtime, code, args, inputs: { range: [0, 1] } });
        const draft = await toForm(job);
        // Arguments that hold one object twice are a single placeholder, with nothing to edit.
        fc.pre(!draft.args.startsWith('"<stored '));
        const edited = { ...draft, args: draft.args.replace('"n":1', '"n":2') };
        const checked = validateDraft(draftFromText(draftToText(edited)));
        const sent = async (value: unknown) => decodeUnconverted(await encodeWithFiles(value, 1e6));
        expect(seen(await sent(checked.ok && checked.args))).toEqual(seen(await sent(expected)));
        await job.delete();
      }),
    ),
    { numRuns: process.env['SOAK'] ? 500 : 50 },
  );
});

test('a changed placeholder is refused, and a removed value is not saved', async () => {
  const { submit, toForm, run } = await openTab('placeholder');
  const args = { cap: Infinity, key: Uint8Array.of(0xab, 0xcd, 0xef) };
  const spec = { name: 'a', code: 'export default () => 1', args, inputs: { items: [1] } };
  const draft = await run(async () => toForm(await submit(spec)));
  expect(draft.args).toBe('{"cap":"<stored Infinity>","key":"<stored 3 B of data>"}');
  expect(validateDraft({ ...draft, args: '["<stored -Infinity>"]' })).toMatchObject({
    errors: [{ field: 'Arguments', message: expect.stringContaining('is unknown') }],
  });
  expect(draftToText(draft)).toContain('abcdef');
  expect(draftToText({ ...draft, args: '["<stored Infinity>"]' })).not.toContain('abcdef');
});

test('an input is editable if the form can hold it, and otherwise copied', async () => {
  const { submit, toForm, run } = await openTab('inputs');
  const shown = async (inputs: Inputs, appended?: unknown[]) => {
    const job = await submit({ name: 'a', code: 'export default () => 1', inputs, open: true });
    if (appended) await job.append(appended);
    const { kind, text: texts } = await toForm(job);
    return kind === 'job' ? kind : texts[kind as 'json'];
  };
  expect(
    await run(async () => [
      await shown({ range: [5, 15] }),
      await shown({ items: ['a', 'b'] }),
      await shown({ items: ['a', ''] }),
      await shown({ table: 'x,y\n1.0,a' }),
      await shown({ items: [] }),
      await shown({ items: [-0] }),
      await shown({ items: Array.from({ length: clonedItemsMax + 1 }, () => 1) }),
      await shown({ items: ['first'] }, ['appended']),
    ]),
  ).toEqual(['5..15', 'a\nb', '["a",""]', 'x,y\n1.0,a', '', 'job', 'job', 'job']);
});

test('a packed folder survives the form', async () => {
  const { submit, toForm, fromForm, contentOf, run } = await openTab('packed');
  const paths = Array.from({ length: limits.sharedObjectsMax + 1 }, (_, n) => `data/${n}.txt`);
  const shared = Object.fromEntries(paths.map((path) => [path, path]));
  await run(async () => {
    const job = await submit({
      name: 'a',
      code: 'export default () => 1',
      inputs: { range: [0, 1] },
      shared,
    });
    expect(await contentOf(await fromForm(await toForm(job)))).toEqual(await contentOf(job));
  });
});
