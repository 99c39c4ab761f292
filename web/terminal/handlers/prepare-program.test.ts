import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { appendStoppableMetadata } from '../../data/values/wasi/stoppable-format.ts';
import { prepareProgram } from './prepare-program.ts';

/** Exports a memory, and a `_start` that does nothing. */
const program = Buffer.from(
  '0061736d01000000010401600000030201000503010001071302066d656d6f72790200065f737461727400000a040102000b',
  'hex',
);

test.each([
  ['is not a WebAssembly module', Buffer.from('#!/bin/sh')],
  [
    'is already prepared',
    appendStoppableMetadata(program, { version: 1, globals: [], counter: '', memory: null }),
  ],
  ['wasm-opt was not found on the PATH', program],
])('rejects an unsuitable program: %s', async (message, bytes) => {
  const folder = await mkdtemp(join(tmpdir(), 'lull-prepare-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const command = {
    kind: 'prepare',
    from: join(folder, 'a.wasm'),
    to: join(folder, 'b.wasm'),
  } as const;
  await writeFile(command.from, bytes);
  await expect(prepareProgram(command, { PATH: folder }, () => undefined)).rejects.toThrow(message);
});
