import { useMemo } from 'react';
import { hasEnded } from '../../kernel/lib/job-ends.ts';
import type { Job, Standing } from '../../sdk/types.ts';
import { usePolled } from '../data/use-polled.ts';
import { nobodyWorks } from './standing-words.ts';

/** Each poll queries every member, so polls are infrequent. */
const everyMs = 2_500;

export interface Stands {
  /** null until first loaded, and for an ended job. */
  readonly standing: Standing | null;
  /** No workers in the last two polls. One poll could just fall between two parts. */
  readonly idle: boolean;
}

const none: Stands = { standing: null, idle: false };

/** Fetches the job's status and counts consecutive polls without workers. */
function asker(job: Job): () => Promise<Stands> {
  let times = 0;
  return async () => {
    const standing = await job.standing();
    times = nobodyWorks(standing) ? times + 1 : 0;
    return { standing, idle: times >= 2 };
  };
}

export function useStanding(job: Job): Stands {
  const asked = !hasEnded(job) && job.state !== 'uploading';
  const ask = useMemo(() => (asked ? asker(job) : () => Promise.resolve(none)), [job, asked]);
  const { value } = usePolled(ask, everyMs);
  return asked ? (value ?? none) : none;
}
