import { expect, test } from 'vitest';
import { SharedFiles } from './shared-file-reader.ts';

const text = 'a,b\n1,2\n';
const files = [
  { role: 'program', path: 'tool', bytes: 4 },
  { role: 'data', path: 'in/table.csv', bytes: text.length },
  { role: 'data', path: 'empty', bytes: 0 },
] as const;

function shared() {
  const asked: (readonly number[])[] = [];
  const reader = new SharedFiles(files, async (file, from, end) => {
    asked.push([file, from, end]);
    return new TextEncoder().encode(text).slice(from, end);
  });
  return { asked, reader };
}

test('a file is fetched once, and each item gets its own copy', async () => {
  const { asked, reader } = shared();
  expect(await reader.text('in/table.csv')).toBe(text);
  (await reader.read('in/table.csv')).fill(0);
  expect(new TextDecoder().decode(await reader.read('in/table.csv', 4))).toBe('1,2\n');
  expect(await reader.read('empty')).toEqual(new Uint8Array(0));
  expect(asked).toEqual([[1, 0, text.length]]);
});

test('a range of a large file is fetched without the rest', async () => {
  const { asked, reader } = shared();
  expect(new TextDecoder().decode(await reader.read('in/table.csv', 4, 7))).toBe('1,2');
  expect(asked).toEqual([[1, 4, 7]]);
});

test('the error for an unknown path lists the shared files, but not the programs', async () => {
  const { reader } = shared();
  await expect(reader.read('tool')).rejects.toThrow(
    'The job has no shared file "tool": it has "in/table.csv", "empty".',
  );
});
