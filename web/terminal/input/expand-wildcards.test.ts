import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parseArguments } from '../parse-arguments.ts';
import { expandWildcards } from './expand-wildcards.ts';

const folder = mkdtempSync(join(tmpdir(), 'lull (x86) ')).replaceAll('\\', '/');
afterAll(() => rmSync(folder, { recursive: true }));
const at = (...names: string[]) => names.map((name) => `${folder}/${name}`);
mkdirSync(join(folder, 'runs'));
for (const file of at('a.fa', 'b.FA', 'c [1].txt', 'runs/d.fa')) writeFileSync(file, '');

test.each([
  ['*.fa', ['a.fa', 'b.FA']],
  ['?.fa', ['a.fa', 'b.FA']],
  ['*\\*.fa', ['runs/d.fa']],
  ['r*', ['runs']],
  ['* [1].txt', ['c [1].txt']],
  ['*.none', ['*.none']],
  ['missing/*', ['missing/*']],
])('on Windows, %s is expanded as a shell would', (pattern, names) => {
  expect(expandWildcards(`${folder}/${pattern}`, 'win32')).toEqual(at(...names));
});

test('on other platforms, wildcards are left unchanged', () => {
  expect(expandWildcards(`${folder}/*.fa`, 'linux')).toEqual(at('*.fa'));
});

test('wildcards are expanded after :::, --files and --shared, but not in the command', () => {
  const [pattern, files] = [`${folder}/*.fa`, at('a.fa', 'b.FA')];
  const onWindows = (...argv: string[]) => parseArguments(argv, {}, undefined, 'win32');
  expect(onWindows('run', pattern, ':::', pattern, 'why?')).toMatchObject({
    code: pattern,
    input: { lists: [{ words: [...files, 'why?'] }] },
  });
  expect(onWindows('map', 'job.py', '--files', pattern, '--shared', pattern)).toMatchObject({
    input: { files },
    shared: files,
  });
});
