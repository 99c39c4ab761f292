import { useMemo } from 'react';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import type { Job, JobStatus } from '../../../client/api/types.ts';
import { usePolled } from '../../shell/use-polled.ts';
import { hasNoWorkers } from './group-status-format.ts';

/** Each poll queries every member, so polls are infrequent. */
const pollMs = 2_500;

export interface PolledGroupStatus {
  /** null until first loaded, and for an ended job. */
  readonly status: JobStatus | null;
  /** No workers in the last two polls. One poll could just fall between two parts. */
  readonly idle: boolean;
}

const none: PolledGroupStatus = { status: null, idle: false };

/** Fetches the job's status and counts consecutive polls without workers. */
function createPoller(job: Job): () => Promise<PolledGroupStatus> {
  let idlePolls = 0;
  return async () => {
    const status = await job.status();
    idlePolls = hasNoWorkers(status) ? idlePolls + 1 : 0;
    return { status, idle: idlePolls >= 2 };
  };
}

export function useGroupStatus(job: Job): PolledGroupStatus {
  const shouldPoll = !hasEnded(job) && job.state !== 'uploading';
  const poll = useMemo(
    () => (shouldPoll ? createPoller(job) : () => Promise.resolve(none)),
    [job, shouldPoll],
  );
  const { value } = usePolled(poll, pollMs);
  return shouldPoll ? (value ?? none) : none;
}
