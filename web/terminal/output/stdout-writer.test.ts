import { openSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { StdoutWriter } from './stdout-writer.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lull-output-'));
});
afterAll(() => rm(folder, { recursive: true }));

const fileOutput = (path: string, flags: string) =>
  new StdoutWriter(Object.assign(new Writable(), { fd: openSync(path, flags) }));

test('appends all output to a file in order', async () => {
  const path = join(folder, 'results.ndjson');
  await writeFile(path, '0\n');
  const output = fileOutput(path, 'a');
  await output.write('1\n');
  await output.write('"é"\n'.repeat(50_000));
  expect(await readFile(path, 'utf8')).toBe(`0\n1\n${'"é"\n'.repeat(50_000)}`);
});

test('reports a failed write with the system message, and distinguishes a broken pipe', async () => {
  const path = join(folder, 'read-only');
  await writeFile(path, '');
  await expect(fileOutput(path, 'r').write('1\n')).rejects.toMatchObject({
    message: 'Standard output cannot be written: bad file descriptor.',
    isBrokenPipe: false,
  });
  const pipe = Object.assign(new Socket(), { fd: 1 });
  const output = new StdoutWriter(pipe);
  pipe.destroy();
  await expect(output.write('1\n')).rejects.toMatchObject({ isBrokenPipe: true });
});
