// A Python job with `keepFiles`, as the New job page submits it.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { pythonAssets } from '../../web/dev/build/python-assets.ts';
import {
  splitEffects,
  withoutBookkeeping,
  writtenFilesOf,
} from '../../web/data/values/python/calls.ts';
import { decodeValue } from '../../web/data/values/decode-value.ts';
import { encodeValue } from '../../web/lib/encoding/value-codec.ts';
import { returnedBytesOf } from '../../web/protocol/verification/without-reports.ts';
import { EngineInNode, unpacked } from './testing/node-worker.ts';

const code = `
import lull, os, tempfile
with open("rows.csv", "w") as file: file.write("n;")

def write(path, text, mode="w"):
    os.makedirs(os.path.dirname(path) or ".", exist_ok=True)
    with open(path, mode) as file: file.write(text)

def run(item, task):
    if item == "file": return lull.File("a.txt", "text")
    if item == "missing": open("absent.csv")
    if item == "program": os.system("ls")
    if item == "nothing": return sorted(name for name in os.listdir() if name != ".lull")
    write("out/deep/n.txt", str(item))
    write("rows.csv", str(item), "a")
    if item == "fails": raise ValueError(item)
    task.checkpoint(1)
    for path in ("input.txt", ".cache/x", "__pycache__/x", "/tmp/x", tempfile.mktemp(), "gone"):
        write(path, "x", "a")
    os.remove("gone")
    return 2.5`;

let python: EngineInNode;
beforeAll(async () => {
  const assets = unpacked(await pythonAssets());
  python = await EngineInNode.start('engines/python.ts');
  const shared = [{ role: 'data', path: 'input.txt', content: Uint8Array.of(65) }] as const;
  const semantics = { version: 5, checked: true, votes: 3, keepFiles: true } as const;
  await python.open({ code, shared, assets, semantics });
});
afterAll(() => python.end());

test('an item returns the files that it wrote, and no input, cache or temporary file', async () => {
  const result = await python.run(7);
  const files = writtenFilesOf(result).map(([path, data]) => [
    path,
    new TextDecoder().decode(data),
  ]);
  expect(files).toEqual([
    ['out/deep/n.txt', '7'],
    ['rows.csv', 'n;7'],
  ]);
  expect(python.logs.join('\n')).toMatch(/\/tmp\/x is not returned.*input.txt is not returned/s);
  expect(withoutBookkeeping(result)).toBe(2.5);
  expect(await python.swapCheckpoint()).toBeUndefined();
});

test('a result does not depend on the items before it, even on one that failed', async () => {
  const first = await python.runEncoded(encodeValue(1));
  await expect(python.run('fails')).rejects.toThrow('fails');
  expect(await python.run('nothing')).not.toContain('gone');
  expect(await python.runEncoded(encodeValue(1))).toEqual(first);
  expect(decodeValue(returnedBytesOf(first))).toBe(2.5);
});

test('an item that writes nothing returns its bare value, which may be a lull.File', async () => {
  expect(splitEffects(await python.run('file'))).toMatchObject([{ name: 'a.txt', size: 4 }]);
});

test.each(['missing', 'program'])('the advice for %s names no option of a client', async (item) => {
  const outcome = await python.run(item).catch((error: Error) => error.message);
  expect([outcome, ...python.logs].join('\n')).not.toMatch(/\w=|--\w|lull\.\w/);
});
