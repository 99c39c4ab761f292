// Describes a job's progress and this donor's share of it, for someone who has only lent a machine.
import { count, duration, percent, plural } from '../../data/text/format.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import type { Receipt } from '../sources/donor-source.ts';
import { doneCount, totalCount, type ItemCounts } from '../../protocol/jobs/item-counts.ts';

type Counts = Pick<JobSummary, 'state' | 'open'> & ItemCounts;

export function progressMessage(job: Counts): string {
  const { state, failed, open } = job;
  const done = `${count(doneCount(job))} of ${plural(totalCount(job), 'item')} done${failed > 0 ? `, ${count(failed)} failed` : ''}`;
  switch (state) {
    case 'done':
      return `Finished: ${done}`;
    case 'failed':
    case 'cancelled':
      return `Stopped: ${done}`;
    case 'paused':
      return `Paused: ${done}`;
    case 'queued':
    case 'running':
      return open ? `${done}, and more may follow` : done;
  }
}

export function shareMessage(
  { items, cpuMs }: Pick<Receipt, 'items' | 'cpuMs'>,
  job: Counts | undefined,
): string {
  if (items === 0) return `You have given ${duration(cpuMs)}.`;
  const share = job === undefined ? '' : ` (${percent(items / totalCount(job))})`;
  const thanks = job === undefined || job.state === 'done' ? ' Thank you!' : '';
  return `You computed ${plural(items, 'item')}${share} in ${duration(cpuMs)}.${thanks}`;
}
