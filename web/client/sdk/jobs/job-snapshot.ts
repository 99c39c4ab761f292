import type { JobSnapshot, Progress } from '../../api/types.ts';

export const noProgress: Progress = {
  items: 0,
  committed: 0,
  running: 0,
  failed: 0,
  ratePerSecond: 0,
  etaSeconds: null,
};

/** Copies a live job, whose properties are getters. */
export const snapshotOf = (job: JobSnapshot): JobSnapshot => ({
  id: job.id,
  name: job.name,
  state: job.state,
  activity: job.activity,
  reason: job.reason,
  open: job.open,
  progress: job.progress,
  closable: job.closable,
  notes: job.notes,
  hasReduce: job.hasReduce,
  createdAt: job.createdAt,
  submitter: job.submitter,
});
