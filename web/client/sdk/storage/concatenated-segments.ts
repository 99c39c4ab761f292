// Reads files one after another as the segments of one object, with bounded memory.
import { segmentBytes } from '../../../protocol/limits.ts';

export type Content = Blob | Uint8Array;

/** Reading a small file is mostly waiting. */
const concurrentReadsMax = 8;

export const sizeOf = (content: Content): number =>
  content instanceof Blob ? content.size : content.length;

/** All segments but the last have `size` bytes. */
export async function* concatenatedSegments(
  contents: readonly Content[],
  size: number,
): AsyncGenerator<Uint8Array> {
  let left = contents.reduce((sum, content) => sum + sizeOf(content), 0);
  let segment = new Uint8Array(Math.min(size, left));
  let filled = 0;
  for await (let chunk of chunksOf(contents))
    while (chunk.length > 0) {
      const part = chunk.subarray(0, segment.length - filled);
      segment.set(part, filled);
      filled += part.length;
      chunk = chunk.subarray(part.length);
      if (filled < segment.length) continue;
      yield segment;
      left -= filled;
      [segment, filled] = [new Uint8Array(Math.min(size, left)), 0];
    }
}

async function* chunksOf(contents: readonly Content[]): AsyncGenerator<Uint8Array> {
  const reads: Promise<Uint8Array>[] = [];
  for (const content of contents)
    for (let at = 0; at < sizeOf(content); at += segmentBytes) {
      const read = readChunk(content, at);
      // Its failure is reported in its turn.
      read.catch(() => undefined);
      if (reads.push(read) === concurrentReadsMax) yield reads.shift()!;
    }
  yield* reads;
}

async function readChunk(content: Content, at: number): Promise<Uint8Array> {
  if (!(content instanceof Blob)) return content.subarray(at, at + segmentBytes);
  const chunk = content.size > segmentBytes ? content.slice(at, at + segmentBytes) : content;
  return new Uint8Array(await chunk.arrayBuffer());
}
