// Tests the items that result from :::, :::: and standard input.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { tmpdir } from 'node:os';
import { join, sep } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseArguments } from '../parse-arguments.ts';
import type { SubmitCommand } from '../commands/submit.ts';
import { InputFiles } from './input-files.ts';
import { openItemSource } from './item-source.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lull-source-'));
  await mkdir(join(folder, 'tree'));
  for (const name of ['ä 漢字.fa', 'b.fa']) await writeFile(join(folder, name), '>a\nACGT\n');
});
afterAll(() => rm(folder, { recursive: true }));

const fileNamed = (name: string) =>
  expect.objectContaining({ name: join(folder, name).replaceAll(sep, '/'), size: 8 });
const never = new Promise<void>(() => undefined);

async function inputs(argv: readonly string[], stdin = '') {
  const { input } = parseArguments(['run', 'cat {}', ...argv], {}) as SubmitCommand;
  const files = new InputFiles();
  const messages: string[] = [];
  const source = await openItemSource(
    input,
    Readable.from([Buffer.from(stdin)]),
    files,
    (message) => messages.push(message),
  );
  const batch = await source.take(never);
  return { batch, source, messages };
}

test('an argument that names a file is that file, and any other is a string', async () => {
  const [a, tree] = [join(folder, 'ä 漢字.fa'), join(folder, 'tree')];
  const { batch, source } = await inputs([':::', a, '-nt', '--full', '0.5', tree, a]);
  expect(batch).toEqual({
    inputs: {
      items: [fileNamed('ä 漢字.fa'), '-nt', '--full', '0.5', tree, fileNamed('ä 漢字.fa')],
    },
    isEmpty: false,
    last: true,
  });
  expect(source.nameOf(3)).toBe('0.5');
});

test('several lists are combined, the last one changing fastest, and :::: reads a list from a file', async () => {
  const list = join(folder, 'rates.txt');
  await writeFile(list, '0.1\r\n0.2\r\n');
  const { batch, source } = await inputs([':::', 'x', 'y', '::::', list]);
  const rows = [
    ['x', '0.1'],
    ['x', '0.2'],
    ['y', '0.1'],
    ['y', '0.2'],
  ];
  expect(batch.inputs).toEqual({ items: rows.map(([first, second]) => ({ 1: first, 2: second })) });
  expect(source.nameOf(2)).toBe('y 0.1');
});

test('without a list, the lines of standard input are the arguments', async () => {
  const b = join(folder, 'b.fa');
  const { batch } = await inputs([], `${b}\nno file\n`);
  expect(batch).toEqual({
    inputs: { items: [fileNamed('b.fa'), 'no file'] },
    isEmpty: false,
    last: true,
  });
});

test('--files names its files by their paths only if two of them have one name', async () => {
  const paths = ['b.fa', 'ä 漢字.fa', 'tree/b.fa'].map((name) => join(folder, name));
  await writeFile(paths[2]!, '');
  const namesOf = async (files: string[]) => {
    const source = await openItemSource({ files }, Readable.from([]), new InputFiles(), () => {});
    const { items } = (await source.take(never)).inputs as { items: readonly File[] };
    return items.map(({ name }) => name.replaceAll('/', sep));
  };
  expect(await namesOf(paths.slice(0, 2))).toEqual(['b.fa', 'ä 漢字.fa']);
  expect(await namesOf(paths)).toEqual(paths);
});
