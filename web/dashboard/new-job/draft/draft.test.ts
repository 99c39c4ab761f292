import { describe, expect, it } from 'vitest';
import { validateDraft, emptyDraft, forTrial, type Draft } from './draft.ts';
import { inputKinds, type TextKind } from './input-draft.ts';

const draft = (changes: Partial<Draft>): Draft => ({
  ...emptyDraft,
  name: 'Squares',
  text: { ...emptyDraft.text, lines: 'a\nb' },
  ...changes,
});
const message = (changes: Partial<Draft>) => {
  const checked = validateDraft(draft(changes));
  return checked.ok
    ? []
    : checked.errors.map(({ field, message: description }) => `${field}: ${description}`);
};
const js = (code: string) => ({ ...emptyDraft.code, js: code });
const text = (kind: TextKind, value: string): Partial<Draft> => ({
  kind,
  text: { ...emptyDraft.text, [kind]: value },
});

describe('draft validation', () => {
  it('accepts a draft with a name, code and input', () => {
    expect(validateDraft(draft({}))).toEqual({
      ok: true,
      options: { limits: {} },
      inputs: { items: ['a', 'b'] },
      args: null,
      keepMs: null,
    });
    expect(validateDraft(draft({ args: '{"n":1}', ...text('range', '5..8') }))).toEqual({
      ok: true,
      options: { limits: {} },
      inputs: { range: [5, 8] },
      args: { n: 1 },
      keepMs: null,
    });
  });

  it('needs no name for a trial', () => {
    const nameless = draft({ name: '' });
    expect([validateDraft(nameless).ok, validateDraft(forTrial(nameless)).ok]).toEqual([
      false,
      true,
    ]);
  });

  it('parses the optional time limit', () => {
    const limited = (totalMinutes: string) => validateDraft(draft({ totalMinutes }));
    expect(limited(' ')).toMatchObject({ ok: true, options: { limits: {} } });
    expect(limited('1.5')).toMatchObject({ ok: true, options: { limits: { totalMs: 90_000 } } });
    for (const wrong of ['0', '-1', 'an hour', '1e99'])
      expect(limited(wrong)).toMatchObject({ ok: false, errors: [{ field: 'Time limit' }] });
  });

  it('parses the item timeout, memory, priority and retention, and defaults blank ones', () => {
    expect(
      validateDraft(draft({ itemMinutes: '1440', memoryMiB: ' 16384 ', priority: '-100' })),
    ).toMatchObject({
      ok: true,
      options: { limits: { itemMs: 86_400_000, memoryMiB: 16_384 }, priority: -100 },
    });
    expect(validateDraft(draft({ priority: '0' }))).toMatchObject({
      ok: true,
      options: { limits: {} },
      keepMs: null,
    });
    expect(validateDraft(draft({ keepDays: '90' }))).toMatchObject({
      ok: true,
      keepMs: 90 * 86_400_000,
    });
    for (const [wrong, field] of [
      [{ itemMinutes: '1441' }, 'Item timeout'],
      [{ itemMinutes: '0' }, 'Item timeout'],
      [{ memoryMiB: '0' }, 'Memory'],
      [{ memoryMiB: '1.5' }, 'Memory'],
      [{ memoryMiB: '16385' }, 'Memory'],
      [{ priority: '101' }, 'Priority'],
      [{ priority: 'high' }, 'Priority'],
      [{ keepDays: '91' }, 'Retention'],
      [{ keepDays: '0' }, 'Retention'],
      [{ failuresMax: '-1' }, 'Failure limit'],
    ] as const)
      expect(validateDraft(draft(wrong))).toMatchObject({ ok: false, errors: [{ field }] });
  });

  it('lets an open job start with no input, but not with invalid input', () => {
    for (const kind of inputKinds)
      expect(validateDraft(draft({ open: true, kind, text: emptyDraft.text }))).toMatchObject({
        ok: true,
        inputs: { items: [] },
      });
    expect(message({ open: true, ...text('range', '8..5') })).toEqual([
      'Input: The range is empty: its second number must be larger than the first.',
    ]);
  });

  it('reports all problems together', () => {
    expect(
      message({ name: ' ', code: js(''), ...text('lines', '') }).map((line) => line.split(':')[0]),
    ).toEqual(['Name', 'Code', 'Input']);
  });

  it.each([
    ['', /There is no code/],
    ['const run = (x) => x;', /exports no default function/],
    ['// export default nothing\nconst a = 1;', /exports no default function/],
  ])('rejects the code %j', (code, description) =>
    expect(message({ code: js(code) })[0]).toMatch(description),
  );

  it.each([
    'export default (x) => x',
    "import _ from 'lodash';\nexport default (x) => _.chunk(x);",
    "export { default } from './run.js';",
    'const f = (x) => x;\nexport { f as default };',
    'export default async function* run() {}',
    'var f = () => "text/*";\nexport {\n  f as default\n};\n/*! Licence */',
    'const important = 1; export default () => important',
  ])('accepts the code %j', (code) => expect(message({ code: js(code) })).toEqual([]));

  it('validates Python and programs by their own rules', () => {
    const python = (code: string) =>
      message({ runtime: 'python', code: { ...emptyDraft.code, python: code } });
    expect(python('def run(item, task):\n    return item')).toEqual([]);
    expect(python('from model import run')).toEqual([]);
    expect(python('def main(): pass')[0]).toMatch(/^Code: There is no function run/);
    const tree = {
      role: 'program',
      path: 'tree',
      bytes: 1,
      from: new File([], 'tree.wasm'),
    } as const;
    const program = (wasi: string, files: Draft['files'] = [tree]) =>
      message({ runtime: 'wasi', code: { ...emptyDraft.code, wasi }, files });
    expect(program('tree -nt {}')).toEqual([]);
    expect(program('tree {} | tree > out/{}')).toEqual([]);
    expect(program('tree {} | tail | sort')[0]).toMatch(/^Code: .*"tail" and "sort".*tree/);
    expect(program('tree {}', [])[0]).toMatch(/^Code: There is no program yet/);
    expect(program('trees {}')[0]).toMatch(/^Code: .*"trees".*tree/);
    const rows = { ...text('table', 'beta,gamma\n1,2'), runtime: 'wasi', files: [tree] } as const;
    expect(message({ ...rows, code: { ...emptyDraft.code, wasi: 'tree {beta}' } })).toEqual([]);
    expect(message({ ...rows, code: { ...emptyDraft.code, wasi: 'tree {alpha}' } })[0]).toContain(
      'uses {alpha}, but the columns are beta, gamma',
    );
    expect(program('tree {}', [{ ...tree, problem: 'is a library.' }])).toEqual([
      'Code: tree is a library.',
    ]);
  });

  it.each([
    [text('lines', ' \n '), /no input yet/],
    [text('json', ''), /paste a JSON list/],
    [text('json', '[1, 2'), /not valid JSON/],
    [text('json', '{"a":1}'), /not a list/],
    [text('json', '[]'), /empty/],
    [text('range', 'ten'), /two whole numbers/],
    [text('range', '9..9'), /empty/],
    [text('range', '0..99999999'), /10 million/],
    [{ kind: 'file', file: null }, /Choose a file/],
    [
      { kind: 'file', file: new File(['abc'], 'a.bin'), split: 'chunks', chunkKiB: '0' },
      /whole number of kB/,
    ],
    [text('object', 'no reference'), /64-digit id/],
    [text('generator', 'return 1;'), /must yield its items/],
    [{ kind: 'file', file: new File([], 'a.txt') }, /a\.txt is empty/],
  ] as [Partial<Draft>, RegExp][])('rejects an invalid input: %j', (changes, description) =>
    expect(message(changes)[0]).toMatch(description),
  );

  it('accepts a purpose with or without a link', () => {
    const purposeOf = (changes: Partial<Draft>) => {
      const checked = validateDraft(draft(changes));
      return checked.ok ? checked.options.purpose : checked.errors.map(({ field }) => field);
    };
    expect(purposeOf({})).toBeUndefined();
    expect(purposeOf({ purpose: 'Counts birds.' })).toEqual({ text: 'Counts birds.' });
    expect(purposeOf({ purpose: 'Birds', purposeLink: 'birds.example/why' })).toEqual({
      text: 'Birds',
      link: 'https://birds.example/why',
    });
    expect(purposeOf({ purposeLink: 'https://birds.example' })).toEqual(['Purpose']);
    expect(purposeOf({ purpose: 'Birds', purposeLink: 'ftp://birds.example' })).toEqual(['Link']);
  });

  it('rejects arguments that are not valid JSON', () =>
    expect(message({ args: '{n:1}' })[0]).toMatch(/^Arguments: The arguments are not valid JSON/));
});
