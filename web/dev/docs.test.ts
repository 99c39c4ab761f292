// Checks the documentation's links, rule references and images.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';

const root = path.resolve(import.meta.dirname, '../..');
const texts = [
  'README.md',
  '.github/SECURITY.md',
  ...readdirSync(path.join(root, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name.replaceAll('\\', '/')}`),
];
const read = (file: string) => readFileSync(path.join(root, file), 'utf8');

/** Anchors as GitHub generates them. */
const anchorsOf = (file: string) =>
  [...read(file).matchAll(/^#+ (.*)$/gm)].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(' ', '-'),
  );

const linksOf = (file: string) =>
  [...read(file).matchAll(/\]\(([^)\s]+)\)|<img src="([^"]+)"/g)]
    .map(([, link, picture]) => (link ?? picture)!)
    .filter((link) => !/^[a-z]+:/.test(link));

test.each(texts)('every link in %s resolves', (file) => {
  const wrong = linksOf(file).filter((link) => {
    const [to, anchor] = link.split('#');
    const target = to === '' ? file : path.posix.join(path.posix.dirname(file), to!);
    return (
      !existsSync(path.join(root, target)) ||
      (anchor !== undefined && !anchorsOf(target).includes(anchor))
    );
  });
  expect(wrong).toEqual([]);
});

test('every rule and invariant cited in the code is defined in architecture.md', () => {
  const architecture = read('docs/internals/architecture.md');
  const stands = (name: string) =>
    name.startsWith('S')
      ? architecture.includes(`- **${name}**`)
      : architecture.includes(`\n${name}. **`);
  const code = ['web', 'worker', 'signaling', 'e2e'].flatMap((folder) =>
    readdirSync(path.join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.tsx?$/.test(name))
      .map((name) => path.posix.join(folder, name.replaceAll('\\', '/'))),
  );
  const named = code.flatMap((file) => {
    const text = read(file);
    const rules = [...text.matchAll(/\brules? (\d+(?:(?:, | and | to )\d+)*)/gi)].flatMap(
      ([, numbers]) => numbers!.match(/\d+/g)!,
    );
    const invariants = [...text.matchAll(/\bS\d{1,2}\b/g)].map(([name]) => name);
    return [...rules, ...invariants].map((name) => ({ file, name }));
  });
  expect(named.length).toBeGreaterThan(50);
  expect(named.filter(({ name }) => !stands(name))).toEqual([]);
});

test('every image is used', () => {
  const shown = new Set(
    texts.flatMap((file) =>
      linksOf(file).map((link) => path.posix.join(path.posix.dirname(file), link)),
    ),
  );
  expect(
    readdirSync(path.join(root, 'docs/images')).filter((name) => !shown.has(`docs/images/${name}`)),
  ).toEqual([]);
});
