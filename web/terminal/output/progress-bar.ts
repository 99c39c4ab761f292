// A single-line progress bar for a terminal.
import { bytes } from '../../text/format.ts';
import { isTransferStatus } from '../../sdk/storage/transfer-status.ts';
import type { Download } from './download-meter.ts';
import type { JobStatusReport } from './job-status.ts';

const barWidth = 24;
const integerFormat = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });

/** A job's progress in at most `columns` characters. */
export function progressLine(
  { state, reason, progress, others }: JobStatusReport,
  columns: number,
  download?: Download,
): string {
  const isOnlyProgress = state === 'uploading' || (isTransferStatus(reason) && !download);
  if (isOnlyProgress && reason !== '') return reason.slice(0, Math.max(0, columns - 1));
  const { items, committed, failed, ratePerSecond } = progress;
  const etaSeconds = Math.max(
    progress.etaSeconds ?? 0,
    download ? secondsLeft(download, items) : 0,
  );
  const share = items === 0 ? 0 : (committed + failed) / items;
  const isStalled = reason.startsWith('Waiting for ');
  const parts = [
    `${'#'.repeat(Math.floor(share * barWidth)).padEnd(barWidth, '.')} ${integerFormat.format(committed)} of ${integerFormat.format(items)}`,
    ...(failed > 0 ? [`${integerFormat.format(failed)} failed`] : []),
    ...(ratePerSecond > 0
      ? [`${ratePerSecond < 10 ? ratePerSecond.toFixed(1) : integerFormat.format(ratePerSecond)}/s`]
      : []),
    ...(download
      ? [`${bytes(download.bytes)} at ${bytes(Math.round(download.bytesPerSecond))}/s`]
      : []),
    ...(etaSeconds > 0 && !isStalled ? [`${formatRemaining(etaSeconds)} left`] : []),
    ...activityOf({ state, progress, others }),
    ...(state === 'paused' ? ['paused'] : []),
    ...(reason === '' ? [] : [reason]),
  ];
  return parts.join('  ').slice(0, Math.max(0, columns - 1));
}

/** What is going on, where the figures do not show it. */
function activityOf({
  state,
  progress,
  others,
}: Pick<JobStatusReport, 'state' | 'progress' | 'others'>): string[] {
  if (others === 0 && progress.running === 0) return ['no other peers yet'];
  if (progress.committed > 0 || state !== 'queued') return [];
  return [progress.running > 0 ? 'running' : 'waiting for an idle donor'];
}

const secondsLeft = (download: Download, items: number) =>
  ((items / download.items - 1) * download.bytes) / download.bytesPerSecond;

function formatRemaining(seconds: number): string {
  if (seconds < 60) return `${Math.ceil(seconds)} s`;
  if (seconds < 3_600) return `${Math.ceil(seconds / 60)} min`;
  return `${Math.floor(seconds / 3_600)} h ${Math.ceil((seconds % 3_600) / 60)} min`;
}

/** Draws nothing unless `isShown`. */
export class ProgressBar {
  #line = '';

  constructor(
    private readonly stream: NodeJS.WriteStream,
    private readonly isShown: boolean,
  ) {}

  show(status: JobStatusReport, download?: Download): void {
    if (!this.isShown) return;
    this.clear();
    this.#line = progressLine(status, this.stream.columns || 80, download);
    this.stream.write(this.#line);
  }

  /** Erases the bar, so that other output can be written. */
  clear(): void {
    if (this.#line === '') return;
    this.stream.write('\r\u001B[K');
    this.#line = '';
  }
}
