// Describes what a partial result covers, and what running a reduce step downloads. Pure.
import type { Job } from '../../../client/api/types.ts';
import type { Gap, PartialResult } from '../../../client/sdk/jobs/partial-reduce.ts';
import { bytes, count, plural } from '../../../data/text/format.ts';
import { sharedFilesOf, type JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import { pythonDownloadMB } from '../../formatting/python-download.ts';

const notableBytes = 5 * 1024 * 1024;

const gapPhrases: Readonly<Record<Gap, string>> = {
  unfinished: 'has no result',
  failed: 'has failed',
  withdrawn: 'was withdrawn',
  unconfirmed: 'is not confirmed yet',
  offline: 'has a result whose holders are not responding',
  'too-large': 'no longer fits in one run',
};

/** `progress` is the job's when the step was started. */
export function describePartial(
  { items, gap }: Pick<PartialResult, 'items' | 'gap'>,
  {
    open,
    progress,
  }: Pick<Job, 'open'> & { progress: Pick<Job['progress'], 'items' | 'committed'> },
): string {
  const obstacle = `item #${items} ${gapPhrases[gap]}`;
  if (items === 0) return `The reduce step takes the results in order, and ${obstacle}.`;
  const all = `${plural(Math.max(items, progress.items), 'item')}${open ? ' so far' : ''}`;
  const later = progress.committed - items;
  const rest =
    later > 0 ? ` It leaves out ${plural(later, 'later result')}, because ${obstacle}.` : '';
  return `Partial: it covers the first ${count(items)} of ${all}.${rest}`;
}

/** Returns '' if the download is small. */
export function describeDownload(manifest: JobManifest, resultBytes: number): string {
  const fileBytes = sharedFilesOf(manifest).reduce((sum, file) => sum + file.bytes, 0);
  const isLarge = resultBytes + fileBytes >= notableBytes;
  const parts = [
    ...(isLarge && resultBytes > 0 ? [`about ${bytes(resultBytes)} of results`] : []),
    ...(isLarge && fileBytes > 0 ? [`up to ${bytes(fileBytes)} of the job’s files`] : []),
    ...(manifest.runtime === 'python' ? [`Python (about ${pythonDownloadMB} MB)`] : []),
  ];
  return parts.length === 0 ? '' : `It may download ${new Intl.ListFormat('en').format(parts)}.`;
}
