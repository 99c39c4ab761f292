import { bytes, formatTimeLeft } from '../../text/format.ts';
import type { UploadProgress } from './staged-uploads.ts';

/** Describes a running upload, as a job's `reason`. */
export function uploadStatusOf(
  { sentBytes, totalBytes, isBehind }: UploadProgress,
  elapsedMs: number,
): string {
  const amount = `Uploading ${bytes(sentBytes)} of ${bytes(totalBytes)}`;
  if (sentBytes === 0 || elapsedMs === 0) return `${amount}.`;
  const perSecond = (1_000 * sentBytes) / elapsedMs;
  const left = formatTimeLeft((totalBytes - sentBytes) / perSecond);
  const status = `${amount} at ${bytes(perSecond)}/s, ${left}.`;
  return isBehind ? `${status} Donors await it.` : status;
}
