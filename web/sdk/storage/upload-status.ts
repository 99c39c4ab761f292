import { formatTransfer } from '../../text/format.ts';
import type { UploadProgress } from './staged-uploads.ts';

/** Describes a running upload, as a job's `reason`. */
export function uploadStatusOf(
  { sentBytes, totalBytes, isBehind }: UploadProgress,
  elapsedMs: number,
): string {
  const status = `Uploading ${formatTransfer(sentBytes, totalBytes, elapsedMs)}.`;
  return isBehind && sentBytes > 0 ? `${status} Donors await it.` : status;
}
