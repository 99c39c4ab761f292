import { execFileSync } from 'node:child_process';
import { closeSync, constants, mkdtempSync, openSync, readSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { awaitsEndOfPipe } from './pipe-reader.ts';

test('output is delivered only to a reader that has emptied the pipe and is still there', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lull-pipe-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'pipe');
  execFileSync('mkfifo', [path]);
  const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const writer = openSync(path, 'w');
  onTestFinished(() => closeSync(writer));

  writeSync(writer, '1\n2\n');
  expect(await awaitsEndOfPipe(writer)).toBe(false);
  readSync(reader, Buffer.alloc(4));
  expect(await awaitsEndOfPipe(writer)).toBe(true);
  closeSync(reader);
  expect(await awaitsEndOfPipe(writer)).toBe(false);
});
