import { formatTransfer } from '../../text/format.ts';

/**
 * Returns a function that describes the progress of a transfer. The rate counts from the first
 * bytes, because an upload spends seconds on reading and hashing before that.
 */
export function startTransferMeter(): (doneBytes: number, totalBytes: number) => string {
  let first: { readonly atMs: number; readonly bytes: number } | undefined;
  return (doneBytes, totalBytes) => {
    if (!first?.bytes) first = { atMs: performance.now(), bytes: doneBytes };
    const timedBytes = doneBytes - first.bytes;
    const msPerByte = timedBytes > 0 ? (performance.now() - first.atMs) / timedBytes : 0;
    return formatTransfer(doneBytes, totalBytes, doneBytes * msPerByte);
  };
}
