// Words a job's progress for the reader of another site. Pure.
import { count, formatTimeLeft, percent, plural } from '../../../data/text/format.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import type { ProgressReport } from './port-protocol.ts';

export interface ProgressView {
  /** From 0 to 1. */
  readonly share: number;
  readonly text: string;
  /** The label of the link to the job's page. */
  readonly action: string;
}

const absences = {
  gone: 'This job is gone: it has expired or was deleted.',
  missing: 'Nobody who is online has this job. It may be gone.',
  unreachable: 'Nobody can be reached right now, so the progress is unknown.',
} as const;

const states = {
  waiting: 'waiting',
  paused: 'paused',
  done: 'finished',
  failed: 'stopped by an error',
  cancelled: 'cancelled',
} as const;

/** `report` is undefined until the first one arrives. */
export function progressView(report?: ProgressReport): ProgressView {
  const action = 'Open the project';
  if (report === undefined) return { share: 0, text: 'Loading the progress …', action };
  if (report.t !== 'progress') return { share: 0, text: absences[report.t], action };
  const { state, done, failed, items, etaSeconds } = report;
  const share = items === 0 ? 0 : (done + failed) / items;
  const failures = failed > 0 ? `, ${count(failed)} failed` : '';
  const outlook = state === 'running' ? formatTimeLeft(etaSeconds) : states[state];
  return {
    share,
    text: `${percent(share)} · ${count(done)} of ${plural(items, 'item')} done${failures} · ${outlook}`,
    action: hasEnded(report) ? action : 'Help this project',
  };
}
