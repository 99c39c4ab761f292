import { expect, test } from 'vitest';
import type { MockWheel } from '../../../../signaling/testing/mock-registry.ts';
import { withoutRegistries } from '../../../data/packages/without-registries.ts';
import { compiledWheelName, fakeWheel } from '../testing/fake-wheel.ts';
import { release, siteWithIndex } from '../testing/site-with-index.ts';
import { pythonPackages, type PackageSources } from './python-packages.ts';

const script = (dependencies: readonly string[], more = '') =>
  `# /// script\n# dependencies = ${JSON.stringify(dependencies)}\n${more}# ///\n`;
const needing = (title: string, ...requires: string[]) => release(title, { requires });
const forLinux = (title: string) =>
  release(title, { filename: `${title.replace(' ', '-')}-cp314-cp314-manylinux_2_28_x86_64.whl` });
const ofFile = async (file: File): Promise<MockWheel> =>
  release(file.name.split('-', 2).join(' '), { bytes: new Uint8Array(await file.arrayBuffer()) });

const index = [
  ...['a 1.0', 'a 1.10', 'a 1.9', 'a 2.0rc1', 'beta 1.0b1', 'six 0.9', 'six 2.0', 'absent 1.5'].map(
    (one) => release(one),
  ),
  release('a 1.11', { entry: { yanked: 'broken' } }),
  release('a 1.12', { entry: { 'requires-python': '>=3.15' } }),
  needing('b 1.0', 'A (>=1,<1.10)', 'gone; os_name == "nt"', 'gone; extra == "test"'),
  needing('c 1.0', 'b'),
  needing('d 1.0', 'fast>=1'),
  needing('d 2.0', 'fast>=2'),
  needing('loop 1.0', 'loop2'),
  needing('loop2 1.0', 'loop'),
  needing('plumber 1.0', 'native'),
  needing('plumber 0.1'),
  ...['fast 2.0', 'native 2.0', 'rewritten 2.0', 'both 1.0'].map(forLinux),
  release('rewritten 1.0'),
  release('both 1.0', { filename: compiledWheelName('both') }),
  release('old-style 1.0', { filename: 'old-style-1.0.tar.gz' }),
  await ofFile(
    fakeWheel(
      'e-1.0-py3-none-any.whl',
      {},
      'Provides-Extra: more_of_it\nProvides-Extra: all\nRequires-Dist: beta; extra == "More_Of_It"\nRequires-Dist: e[more.of.it]; extra == "all"',
    ),
  ),
];

async function open(env?: Record<string, string>) {
  const { mock, request } = await siteWithIndex(index, env);
  const read = () => Promise.reject(new Error('Nothing is stored.'));
  async function resolve(
    code: string,
    given: readonly File[] = [],
    more: Partial<PackageSources> = {},
  ) {
    const found = await pythonPackages(code, given, {}, { request, read, ...more });
    const titles = found.packages.map(({ name }) => name.split('-', 2).join(' '));
    return { ...found, outcome: found.errors.join(' ') || titles.join(', ') };
  }
  return { mock, request, resolve };
}

test.each([
  [['a'], 'a 1.10'],
  [['a<1.10'], 'a 1.9'],
  [['a==1.11'], 'a 1.11'],
  [['a>=2.0rc1'], 'a 2.0rc1'],
  [['beta'], 'beta 1.0b1'],
  [['a', 'c'], 'a 1.9, b 1.0, c 1.0'],
  [['e'], 'e 1.0'],
  [['e[all]'], 'e 1.0, beta 1.0b1'],
  [['loop'], 'loop2 1.0, loop 1.0'],
  [['both'], 'both 1.0'],
  [['six'], 'six 1.0'],
  [['six>1'], 'six 2.0'],
  [['absent'], 'absent 1.5'],
  [['d'], 'fast 1.0, six 1.0, d 1.0'],
  [['fast', 'd'], 'fast 1.0, six 1.0, d 1.0'],
])('%j installs %s', async (dependencies, outcome) => {
  const { resolve } = await open();
  const found = await resolve(script(dependencies));
  expect(found.outcome).toBe(outcome);
  // Submitting resolves the same script again, with these wheels.
  const off = await open({ REGISTRY_PYPI: 'off' });
  const again = await off.resolve(script(dependencies), found.packages as File[]);
  expect([again.errors, new Set(again.packages)]).toEqual([[], new Set(found.packages)]);
});

test.each([
  [
    ['a==1.10', 'c'],
    'The script names a==1.10 and b 1.0 needs a>=1,<1.10, but no version fits both.',
  ],
  [
    ['a==7'],
    'The script names a==7. PyPI has no such version, or it was yanked. Its latest is 1.12.',
  ],
  [['a==1.12'], 'a 1.12 requires Python >=3.15, and donors run 3.14.2.'],
  [
    ['fast==2.0'],
    'The script names fast==2.0, but this site has fast 1.0. On PyPI, fast 2.0 has no build for browsers.',
  ],
  [['lonely>1'], 'but this site has lonely 1.0. PyPI has no such version'],
  [['d==2.0'], 'd 2.0 needs fast>=2, but this site has fast 1.0.'],
  [['six<1', 'fast'], "This site's fast needs six>=1, but the script's packages lead to six 0.9."],
  [['plumber'], 'plumber 1.0 needs native. On PyPI, native 2.0 has no build for browsers.'],
  [['rewritten'], 'To use an older release, name "rewritten==1.0".'],
  [['old_style'], 'old-style 1.0 is published only as source code'],
  [['typo'], 'There is no package "typo" on PyPI.'],
  [['e[al]'], 'e 1.0 has no extra "al". It has: more-of-it, all.'],
  [['a @ https://example.org/a.whl'], 'The script names a by its address'],
])('%j is refused: %s', async (dependencies, message) => {
  const { resolve } = await open();
  expect((await resolve(script(dependencies))).errors).toEqual([expect.stringContaining(message)]);
});

test('the index is asked only about what a script names for it', async () => {
  const { resolve, mock, request } = await open();
  const unknown = await resolve('import a, docx, _private');
  expect(unknown.errors[0]).toContain('as in # dependencies = ["a"]');
  expect(unknown.suggestions?.map(({ name }) => name)).toEqual(['a', 'python-docx']);
  const own = fakeWheel('own-1.0-py3-none-any.whl', {}, 'Requires-Dist: a');
  expect((await resolve('', [own])).outcome).toContain('needs the package a.');
  const elsewhere = script(['a'], '# [tool.uv.sources]\n# a = { path = "../a" }\n');
  expect((await resolve(elsewhere)).outcome).toContain('names other sources than PyPI');
  expect((await resolve(script(['six']), [], { kept: { a: '1.0' } })).outcome).toBe('six 1.0');
  const embedded = await resolve(script(['a']), [], { request: withoutRegistries(request) });
  expect(embedded.outcome).toContain('does not pass packages on to other websites');
  expect(mock.requests).toEqual([]);
});

test('earlier versions stay as long as the script allows them, even if they are yanked', async () => {
  const { resolve } = await open();
  const versions = async (dependencies: string[], kept: Record<string, string>) => {
    const found = await resolve(script(dependencies), [], { kept });
    return found.versions ?? found.outcome;
  };
  expect(await versions(['a', 'six'], { a: '1.11', six: '0.9' })).toEqual({
    a: '1.11',
    six: '0.9',
  });
  expect(await versions(['a', 'c'], { a: '1.10' })).toEqual({ a: '1.9', b: '1.0', c: '1.0' });
  expect(await versions(['a'], { a: '1.5' })).toMatch(
    /^This job used a 1.5. That version is no longer/,
  );
});

test('a wheel of the job is used in place of the index, if it fits', async () => {
  const { resolve } = await open();
  const given = [fakeWheel('a-1.5-py3-none-any.whl', {})];
  expect((await resolve(script(['b']), given)).outcome).toBe('a 1.5, b 1.0');
  expect((await resolve(script(['a>1.5']), given)).outcome).toContain(
    `but the job has ${given[0]!.name}`,
  );
});

test.each([
  [500, 'metadata', /a could not be downloaded.*add its wheel as a file/],
  [
    'wrong-hash',
    'file',
    /a-1.10-py3-none-any.whl could not be downloaded, because .*(hash|checksum|match)/,
  ],
] as const)(
  'a fault of the index (%s) is reported, and not remembered',
  async (fault, part, message) => {
    const { resolve, mock } = await open();
    const cache = new Map<string, unknown>();
    mock.fail('a', fault, part);
    expect((await resolve(script(['a']), [], { cache })).outcome).toMatch(message);
    mock.fail('a', undefined, part);
    expect((await resolve(script(['a']), [], { cache })).outcome).toBe('a 1.10');
    const asked = mock.requests.length;
    await resolve(script(['a']), [], { cache });
    expect(mock.requests).toHaveLength(asked);
  },
);
