import { stragglerFactor, type TaskState } from '../sources/timeline-tasks.ts';

export const stateLabels: Readonly<Record<TaskState, string>> = {
  computing: 'computing',
  startup: 'start-up',
  transfer: 'transfer',
  paused: 'paused',
  lost: 'lost work',
  retries: 'retries',
  otherJobs: 'other jobs',
  input: 'waiting for input',
  tail: 'waiting for or copying the last items',
  idle: 'idle',
  straggler: `straggler (≥ ${stragglerFactor}× the median)`,
  running: 'leased',
  revoked: 'revoked',
};
