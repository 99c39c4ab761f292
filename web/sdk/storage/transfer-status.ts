// Describes a running transfer, as a job's `reason`.
import { formatTransfer } from '../../text/format.ts';
import type { UploadProgress } from './staged-uploads.ts';

export function uploadStatusOf(
  { sentBytes, totalBytes, isBehind }: UploadProgress,
  elapsedMs: number,
): string {
  const status = `Uploading ${formatTransfer(sentBytes, totalBytes, elapsedMs)}.`;
  return isBehind && sentBytes > 0 ? `${status} Donors await it.` : status;
}

export const downloadStatusOf = (
  doneBytes: number,
  totalBytes: number,
  elapsedMs: number,
): string => `Downloading ${formatTransfer(doneBytes, totalBytes, elapsedMs)}.`;

export const isTransferStatus = (reason: string): boolean => /^(?:Up|Down)loading \d/.test(reason);
