// A job's status as the command line and the gateway report it.
import type { Job, Lull } from '../../sdk/types.ts';

export interface JobStatusReport extends Pick<
  Job,
  'name' | 'state' | 'reason' | 'closable' | 'progress'
> {
  readonly id: string;
  /** Members of the group besides this process. */
  readonly others: number;
  /** Notes on the input table; absent if there are none. */
  readonly notes?: readonly string[];
}

export const countOtherPeers = (net: Pick<Lull, 'peers'>): number =>
  net.peers().filter(({ self }) => !self).length;

export function jobStatusReportOf(
  { id, name, state, reason, closable, progress, notes }: Job,
  net: Pick<Lull, 'peers'>,
): JobStatusReport {
  return {
    id,
    name,
    state,
    reason,
    closable,
    progress,
    others: countOtherPeers(net),
    ...(notes.length > 0 && { notes }),
  };
}

/** What `lull status` prints. */
export function statusLine(job: Job, net: Pick<Lull, 'peers'>): string {
  const { others: _, closable: __, ...status } = jobStatusReportOf(job, net);
  return `${JSON.stringify(status)}\n`;
}
