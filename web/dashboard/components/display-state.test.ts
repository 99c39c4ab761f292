import { expect, it } from 'vitest';
import { hasWorkersOf, displayStateOf } from './display-state.ts';

const job = { state: 'running', items: 10, committed: 4, failed: 0 } as const;
const done = { ...job, state: 'done', committed: 10 } as const;

it('a job is shown as queued without workers, and as running with them', () => {
  expect(displayStateOf(job, false)).toEqual({ state: 'queued', tone: 'mute', beside: '' });
  expect(displayStateOf({ ...job, state: 'queued', committed: 0 }, true)).toMatchObject({
    state: 'running',
    tone: 'tide',
  });
  expect([
    displayStateOf(job, null).state,
    displayStateOf({ ...job, state: 'queued' }, null).state,
  ]).toEqual(['running', 'queued']);
  // An open job with no items left waits for input, not for a donor.
  expect(displayStateOf({ ...job, committed: 10 }, false).state).toBe('running');
  expect(displayStateOf({ ...job, state: 'paused' }, false).state).toBe('paused');
});

it('a finished job is shown as successful only if no item failed', () => {
  expect(displayStateOf(done, null)).toEqual({ state: 'done', tone: 'tide', beside: '' });
  expect(displayStateOf({ ...done, committed: 7, failed: 3 }, null)).toEqual({
    state: 'done',
    tone: 'dusk',
    beside: '3 of 10 items failed',
  });
  expect(displayStateOf({ ...done, committed: 0, failed: 10 }, null)).toEqual({
    state: 'done',
    tone: 'coral',
    beside: 'all 10 items failed',
  });
  expect(displayStateOf({ ...done, items: 1, committed: 0, failed: 1 }, null).beside).toBe(
    'its only item failed',
  );
});

it('a finished job whose data is gone says so', () => {
  expect(displayStateOf(done, null, true)).toMatchObject({
    tone: 'mute',
    beside: 'results removed or offline',
  });
});

it('offers prove that a job has no workers only if no reachable peer is working at all', () => {
  const [busy, quiet, silent] = [
    { offer: { sandbox: { claimed: 1 } } },
    { offer: { sandbox: { claimed: 0 } } },
    { offer: null },
  ] as never[];
  const alone = { neighbours: [] };
  const of = (members: never[] | undefined, isAdvancing?: true) =>
    hasWorkersOf({ isAdvancing }, members, alone);
  expect([
    of([quiet!, quiet!]),
    of([quiet!, busy!]),
    of([quiet!, silent!]),
    of(undefined),
    of([quiet!], true),
  ]).toEqual([false, null, null, null, true]);
  expect(hasWorkersOf({}, [quiet!], { neighbours: [{}] as never })).toBeNull();
  expect(hasWorkersOf({}, [quiet!], undefined)).toBeNull();
});

it('a job stops running with its last donor, although results have just arrived', () => {
  const stopped = { offer: { sandbox: { claimed: 1, workersAllowed: 0 } } } as never;
  expect(hasWorkersOf({ isAdvancing: true }, [stopped], { neighbours: [] })).toBe(false);
});
