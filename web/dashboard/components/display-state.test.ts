import { expect, test } from 'vitest';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { createSnapshotStore } from '../snapshot-store.ts';
import { displayStatusOf, formatDisplayState } from './display-state.ts';

const manifest = { submitter: 'me', createdAt: 1_000 };
const jobOf = (facts: object) =>
  ({
    id: 'job',
    manifest,
    state: 'running',
    activity: { kind: 'running' },
    items: 10,
    committed: 4,
    failed: 0,
    ...facts,
  }) as JobSummary;

const donor = (claimed: number, workersAllowed = 1) => ({
  identity: 'donor',
  offer: { sandbox: { claimed, workersAllowed } },
});
const among = (...others: object[]) => ({
  group: { members: [{ ...donor(0, 0), identity: 'me' }, ...others] },
});
const viewOf = (facts: object) =>
  ({
    ...createSnapshotStore().getState(),
    phase: { kind: 'joined' },
    self: { identity: 'me' },
    groups: { value: { neighbours: [] } },
    unconfirmedBefore: 0,
    ...among(donor(1)),
    ...facts,
  }) as never;

const waitingFor = (cause: string) => ({ activity: { kind: 'waiting', cause } });
const queued = { state: 'queued', committed: 0 };
const done = { state: 'done', committed: 10 };
const cancelled = { state: 'cancelled', release: { state: 'cancelled' } };
const audited = { committed: 10, ...waitingFor('audit') };
const returned = { ...among(), unconfirmedBefore: 2_000 };
const rerunOf = (of: string) => ({ ...manifest, rerun: { of, items: 10 } });
const rerun = { ...done, manifest: rerunOf('first'), items: 4, committed: 4 };
const claimed = jobOf(queued);
const handle = { ...claimed, progress: { ...claimed, running: 1 } };

test.each<[shown: string, tone: string, job: object, view?: object, seen?: object]>([
  ['running', 'tide', {}],
  ['running', 'tide', queued, {}, { handle }],
  ['running', 'tide', { isAdvancing: true }, among(donor(0))],
  ['running', 'tide', {}, { ...among(), groups: { value: { neighbours: [{}] } } }],
  ['running', 'tide', { ...queued, computedLocally: 1 }, among()],
  ['queued', 'mute', queued],
  ['queued', 'mute', {}, among(donor(0))],
  ['queued', 'mute', {}, {}, { isIdle: true }],
  ['queued', 'mute', waitingFor('unclaimed')],
  ['queued', 'mute', { isAdvancing: true }, among(donor(1, 0))],
  ['queued', 'mute', queued, { ...returned, ...among({ ...donor(0), identity: 'me' }) }],
  ['queued', 'mute', queued, { ...returned, clockAheadMs: 5_000 }],
  ['unknown, no donor is online to report its progress', 'mute', queued, returned],
  ['loading', 'mute', queued, { ...returned, phase: { kind: 'starting' } }],
  ['loading', 'mute', { ...queued, isLoading: true }],
  ['waiting for more input', 'mute', { open: true, committed: 10 }],
  ['waiting for storage', 'dusk', waitingFor('no-storage')],
  ['waiting for your audit', 'dusk', audited],
  ['waiting for its submitter’s audit', 'dusk', audited, { self: { identity: 'other' } }],
  ['running, auditing', 'tide', audited, { running: { value: [{ job: 'job' }] } }],
  ['paused', 'dusk', { state: 'paused' }, returned],
  ['paused, until its program is back', 'dusk', { state: 'paused', ...waitingFor('no-caller') }],
  ['paused, by the operator', 'dusk', { state: 'paused', activity: { kind: 'suspended' } }],
  ['failed', 'coral', { state: 'failed' }],
  ['done', 'tide', done],
  ['done, 3 of 10 items failed', 'dusk', { ...done, committed: 7, failed: 3 }],
  ['done, all 10 items failed', 'coral', { ...done, committed: 0, failed: 10 }],
  ['done, its only item failed', 'coral', { ...done, items: 1, committed: 0, failed: 1 }],
  ['cancelled', 'mute', { ...cancelled, committed: 0 }, {}, { storedBytes: 0 }],
  ['cancelled, results removed or offline', 'mute', cancelled, {}, { storedBytes: 0 }],
  ['done', 'mute', rerun],
  ['done', 'tide', rerun, { isJobFound: { first: true } }],
  ['done, 2 of 10 items failed', 'dusk', { ...rerun, committed: 2, failed: 2 }],
  [
    'done, 6 results are missing: an earlier job is gone',
    'dusk',
    rerun,
    { isJobFound: { first: false } },
  ],
  [
    'done, 1 result is missing: an earlier job is gone',
    'dusk',
    { ...rerun, manifest: rerunOf('second') },
    { isJobFound: { first: false }, jobs: [jobOf({ ...rerun, id: 'second', items: 9 })] },
  ],
])('case %#: a job is shown as "%s"', (shown, tone, job, view = {}, seen = {}) => {
  const status = displayStatusOf(jobOf(job), viewOf(view), seen);
  expect([formatDisplayState(status), status.tone]).toEqual([shown, tone]);
});
