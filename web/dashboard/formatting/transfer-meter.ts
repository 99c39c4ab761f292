import { formatTransfer } from '../../text/format.ts';

/** Returns a function that describes the progress of a transfer that begins now. */
export function startTransferMeter(): (doneBytes: number, totalBytes: number) => string {
  const startedAt = performance.now();
  return (doneBytes, totalBytes) =>
    formatTransfer(doneBytes, totalBytes, performance.now() - startedAt);
}
