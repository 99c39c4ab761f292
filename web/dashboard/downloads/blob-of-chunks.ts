import { forEachInSlices } from '../shell/time-slices.ts';

const batchSize = 1024 * 1024;
const batchChunksMax = 4_096;

/** Builds a Blob in batches, because its constructor blocks the page while it copies its parts. */
export async function blobOfChunks(
  chunks: Iterable<string | Uint8Array<ArrayBuffer>>,
  type: string,
): Promise<Blob> {
  const blobs: Blob[] = [];
  const batch: BlobPart[] = [];
  let size = 0;
  await forEachInSlices(chunks, (chunk) => {
    if (chunk.length > 0) batch.push(chunk);
    size += chunk.length;
    if (size < batchSize && batch.length < batchChunksMax) return;
    blobs.push(new Blob(batch.splice(0)));
    size = 0;
  });
  return new Blob([...blobs, ...batch], { type });
}
