// A single-line progress bar for a terminal.
import { withOptOutFlag } from '../../data/text/opt-out.ts';
import type { JobStatusReport } from './job-status.ts';
import { doneCount, totalCount } from '../../protocol/jobs/item-counts.ts';

const barWidth = 24;
const integerFormat = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });

/** A job's progress in at most `columns` characters. */
export function progressLine(status: JobStatusReport, columns: number): string {
  const { state, activity, progress } = status;
  const reason = withOptOutFlag(status.reason);
  const fit = (line: string) => line.slice(0, Math.max(0, columns - 1));
  if ((state === 'uploading' || activity.kind === 'uploading') && reason !== '') return fit(reason);
  const { failed, computedLocally, reused, ratePerSecond, etaSeconds } = progress;
  const [done, items] = [doneCount(progress), totalCount(progress)];
  const count = `${integerFormat.format(done)} of ${integerFormat.format(items)}`;
  if (activity.kind === 'downloading' || activity.kind === 'loading')
    return fit(`${count}  ${reason}`);
  const share = items === 0 ? 0 : (done + failed) / items;
  const parts = [
    `${'#'.repeat(Math.floor(share * barWidth)).padEnd(barWidth, '.')} ${count}`,
    ...(computedLocally ? [`${integerFormat.format(computedLocally)} by the submitter`] : []),
    ...(reused ? [`${integerFormat.format(reused)} from earlier runs`] : []),
    ...(failed > 0 ? [`${integerFormat.format(failed)} failed`] : []),
    ...(ratePerSecond > 0
      ? [`${ratePerSecond < 10 ? ratePerSecond.toFixed(1) : integerFormat.format(ratePerSecond)}/s`]
      : []),
    ...(etaSeconds && activity.kind !== 'waiting' ? [`${formatRemaining(etaSeconds)} left`] : []),
    ...startNoticeOf(status),
    ...(state === 'paused' ? ['paused'] : []),
    ...(reason === '' ? [] : [reason]),
  ];
  return fit(parts.join('  '));
}

/** What is going on, where the figures do not show it. */
function startNoticeOf({ state, progress, others }: JobStatusReport): string[] {
  if (others === 0 && progress.running === 0) return ['no other peers yet'];
  if (progress.committed > 0 || state !== 'queued') return [];
  return [progress.running > 0 ? 'running' : 'waiting for an idle donor'];
}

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

  show(status: JobStatusReport): void {
    if (!this.isShown) return;
    this.clear();
    this.#line = progressLine(status, this.stream.columns || 80);
    this.stream.write(this.#line);
  }

  /** Erases the bar, so that other output can be written. */
  clear(): void {
    if (this.#line === '') return;
    this.stream.write('\r\u001B[K');
    this.#line = '';
  }
}
