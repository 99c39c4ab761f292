// Lets a port's host follow the jobs one change at a time. It is not part of the public API.
import type { Cancel } from '../../../platform/ports.ts';
import type { Job, Lull } from '../../api/types.ts';
import type { serviceBackend, ServiceBackend } from '../services/service-backend.ts';

export interface JobFeed {
  /** Reports each job whose snapshot or listing may have changed. */
  subscribe(listener: (job: Job) => void): Cancel;
  /** Whether the job is this identity's, and has been announced but not removed. */
  isListed(job: Job): boolean;
}

export const jobFeed = Symbol('jobFeed');

export interface LocalLull extends Lull {
  readonly [jobFeed]: JobFeed;
  readonly [serviceBackend]: ServiceBackend;
}
