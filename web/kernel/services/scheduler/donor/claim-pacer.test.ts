import { expect, test } from 'vitest';
import { Scope } from '../../../../platform/runtime/scope.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { ClaimPacer, emptyQueuePauseMs, failedClaimPauseMs } from './claim-pacer.ts';

function paced() {
  const clock = new VirtualClock();
  const went: number[] = [];
  const scope = new Scope(clock);
  const pace = new ClaimPacer(scope, () => went.push(clock.now()));
  return { clock, scope, pace, went, began: clock.now() };
}

test('does not pause until a claim fails', () => {
  expect(paced().pace.ready()).toBe(true);
});

test.each([
  ['the queue was empty', 0, emptyQueuePauseMs],
  ['others were faster', 3, failedClaimPauseMs],
])('resumes once after the pause if %s', async (_reason, waiting, pauseMs) => {
  const { clock, pace, went, began } = paced();
  pace.onClaimFailed({ waiting, tried: true });
  expect([pace.ready(), pace.ready()]).toEqual([false, false]);
  await clock.advance(1_000);
  expect(went).toEqual([began + pauseMs]);
  expect(pace.ready()).toBe(true);
});

test('a new part ends the pause, but not before the minimum pause', async () => {
  const { clock, pace, went, began } = paced();
  pace.onClaimFailed({ waiting: 0, tried: true });
  expect(pace.ready()).toBe(false);
  await clock.advance(20);
  pace.onQueueChanged(0);
  pace.onQueueChanged(4);
  expect(pace.ready()).toBe(false);
  await clock.advance(1_000);
  expect(went).toEqual([began + failedClaimPauseMs]);
});

test('claims new parts immediately, every time, if no holder was contacted', () => {
  const { pace } = paced();
  for (const waiting of [0, 0, 1]) {
    pace.onClaimFailed({ waiting, tried: false });
    expect(pace.ready()).toBe(false);
    pace.onQueueChanged(4);
    expect(pace.ready()).toBe(true);
  }
});

test('a new part that was not for this tab does not end the next pause', async () => {
  const { clock, pace, went, began } = paced();
  for (let turn = 0; turn < 3; turn++) {
    pace.onClaimFailed({ waiting: 0, tried: true });
    pace.ready();
    pace.onQueueChanged(4);
    pace.ready();
    await clock.advance(turn === 1 ? emptyQueuePauseMs : failedClaimPauseMs);
  }
  expect(went.map((at) => at - began)).toEqual([
    failedClaimPauseMs,
    failedClaimPauseMs + emptyQueuePauseMs,
    2 * failedClaimPauseMs + emptyQueuePauseMs,
  ]);
});

test('a failed claim request gets the full pause', async () => {
  const { clock, pace, went, began } = paced();
  pace.onClaimFailed(undefined);
  pace.onQueueChanged(4);
  pace.ready();
  await clock.advance(1_000);
  expect(went).toEqual([began + emptyQueuePauseMs]);
});

test('does not call back once its scope has closed', async () => {
  const { clock, scope, pace, went } = paced();
  pace.onClaimFailed({ waiting: 0, tried: true });
  pace.ready();
  await scope.close();
  await clock.advance(1_000);
  expect(went).toEqual([]);
});
