import type { JobSnapshot, Progress } from '../../api/types.ts';
import { namesOf } from '../option-names.ts';

export const noProgress: Progress = {
  items: 0,
  committed: 0,
  running: 0,
  failed: 0,
  ratePerSecond: 0,
  etaSeconds: null,
};

export const snapshotFields = namesOf<JobSnapshot>({
  id: true,
  name: true,
  state: true,
  activity: true,
  reason: true,
  open: true,
  progress: true,
  closable: true,
  notes: true,
  noteKinds: true,
  hasReduce: true,
  createdAt: true,
  expiresAt: true,
  submitter: true,
}) as (keyof JobSnapshot)[];

/** Copies a live job, whose properties are getters. */
export const snapshotOf = (job: JobSnapshot): JobSnapshot =>
  Object.fromEntries(snapshotFields.map((field) => [field, job[field]])) as unknown as JobSnapshot;
