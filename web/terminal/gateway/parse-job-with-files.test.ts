import { expect, test } from 'vitest';
import { concatenatedSegments } from '../../client/sdk/storage/concatenated-segments.ts';
import { InputFiles } from '../input/input-files.ts';
import { parseJobWithFiles } from './parse-job-with-files.ts';

const job = '{"code":"x","inputs":[1]}';
function bodyOf(shared: unknown, contents: string): Blob {
  const head = JSON.stringify({ jobBytes: job.length, shared });
  return new Blob([Uint8Array.of(0, 0, 0, head.length), head, job, contents]);
}

test('files of any size are read back from the spooled body', async ({ onTestFinished }) => {
  const files = new InputFiles();
  onTestFinished(() => files.close());
  const texts = { a: 'first', empty: '', large: ''.padEnd(2_500_000, 'abcdefg'), z: 'last' };
  const sizes = Object.entries(texts).map(([path, text]) => [path, text.length]);
  const body = bodyOf(sizes, Object.values(texts).join(''));
  const spec = await parseJobWithFiles(await files.spool(concatenatedSegments([body], 65_536)));
  expect(spec).toMatchObject({ code: 'x', inputs: { items: [1] } });
  for (const [path, text] of Object.entries(texts)) {
    let read = '';
    for await (const segment of concatenatedSegments([spec.shared![path] as Blob], 65_536))
      read += new TextDecoder().decode(segment);
    expect(read === text).toBe(true);
  }
});

function bodyWithAttachments(inputs: unknown[]): Blob {
  const json = JSON.stringify({ code: 'x', runtime: 'python', inputs });
  const head = JSON.stringify({
    jobBytes: json.length,
    shared: [['s', 1]],
    bytes: [1, 2],
    files: [4],
    modified: [7, 0, 0, 9],
  });
  return new Blob([Uint8Array.of(0, 0, 0, head.length), head, json, 'sABCfile']);
}

test('items refer to attached bytes and files by number', async () => {
  const body = bodyWithAttachments([{ $set: [{ $bytes: 1 }] }, { $file: 0, name: 'a.txt' }]);
  const { inputs, shared } = await parseJobWithFiles(body);
  const [set, file] = (inputs as { items: [unknown, File] }).items;
  expect(set).toEqual(new Set([Uint8Array.of(66, 67)]));
  expect([file.name, await file.text()]).toEqual(['a.txt', 'file']);
  expect([shared!['s'], file]).toMatchObject([{ lastModified: 7 }, { lastModified: 9 }]);
});

test.each([
  [bodyWithAttachments([{ $bytes: 2 }]), 'no attachment 2'],
  [new Blob([]), 'shorter'],
  [bodyOf([['a', 3]], 'ab'), 'shorter'],
  [bodyOf([['a', -1]], ''), 'invalid'],
])('a malformed body is refused (%#)', async (body, message) => {
  await expect(parseJobWithFiles(body)).rejects.toThrow(message);
});
