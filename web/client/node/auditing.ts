// Node has no sandbox, so audits of this identity's jobs run in a local donor, which starts when
// the first audit is due, or with an open job, which is audited while it runs.
import type { Net } from '../api/connection-types.ts';
import type { Job, JobSpec } from '../api/types.ts';
import type { LocalDonors } from './local-donors.ts';
import { isWaitingFor } from '../../protocol/jobs/activity.ts';

const pollIntervalMs = 1_000;

export interface LocalAuditing {
  /** Call it for each job that is being submitted. */
  expect(spec: Pick<JobSpec, 'redundancy' | 'open'>): void;
  stop(): void;
}

/** If no donor can be started, the job waits and `onNotice` receives the reason. */
export function auditLocally(
  net: Pick<Net, 'jobs' | 'self'>,
  donors: () => Promise<Pick<LocalDonors, 'auditor'>>,
  onNotice: (message: string) => void,
): LocalAuditing {
  let auditsOpenJobs = false;
  const seen = new WeakSet<Job>();
  const audit = async (job: string) => (await (await donors()).auditor()).follow(job);
  const timer = setInterval(() => {
    for (const job of net.jobs()) {
      const { id, name, submitter } = job;
      const isDue =
        isWaitingFor(job, 'audit') || (auditsOpenJobs && job.open && job.state === 'running');
      if (!isDue || submitter !== net.self.identity || seen.has(job)) continue;
      seen.add(job);
      audit(id).catch((error: unknown) =>
        onNotice(
          `"${name}" is waiting for an audit that cannot run on this machine. ${error instanceof Error ? error.message : String(error)}`,
        ),
      );
    }
  }, pollIntervalMs);
  return {
    expect: ({ redundancy, open }) =>
      void (auditsOpenJobs ||= redundancy === 'audited' && open === true),
    stop: () => clearInterval(timer),
  };
}
