// Items that stand for files, and a scripted program whose result depends on each of their bytes.
import { crc32 } from 'node:zlib';
import type { SandboxSpan } from '../../../protocol/sandbox/sandbox-types.ts';
import type { Scripted } from '../../../kernel/testing/scripted-sandbox.ts';
import { decodeValue } from '../../../data/values/decode-value.ts';

/** No two words are alike, so no slices coincide. */
export function fileItems(count: number, bytes: number): Uint8Array[] {
  const words = Math.ceil(bytes / 4);
  return Array.from({ length: count }, (_, file) => {
    const content = new Uint32Array(words).map((__, at) =>
      Math.imul(file * words + at, 0x9e3779b1),
    );
    return new Uint8Array(content.buffer, 0, bytes);
  });
}

export const checksumsOf = (files: readonly Uint8Array[]): number[] =>
  files.map((file) => crc32(file));

export const checksumIn =
  (ms: number) =>
  (index: number, { first, inputs }: SandboxSpan): Scripted => {
    if (inputs.kind === 'range') return { ms, error: 'The item is not a file.' };
    const item = inputs.bytes.subarray(inputs.ends[index - first - 1], inputs.ends[index - first]);
    return { ms, value: crc32(decodeValue(item) as Uint8Array) };
  };
