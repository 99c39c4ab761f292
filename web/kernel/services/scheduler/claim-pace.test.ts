import { expect, test } from 'vitest';
import { VirtualClock } from '../../testing/virtual-clock.ts';
import { cheapPauseMs, ClaimPace, nothingPauseMs, vainPauseMs } from './claim-pace.ts';

function paced() {
  const clock = new VirtualClock();
  const went: number[] = [];
  const pace = new ClaimPace(clock, () => went.push(clock.now()));
  return { clock, pace, went, began: clock.now() };
}

test('does not pause until a claim fails', () => {
  expect(paced().pace.ready()).toBe(true);
});

test.each([
  ['the queue was empty', 0, nothingPauseMs],
  ['others were faster', 3, vainPauseMs],
])('resumes once after the pause if %s', async (_why, waiting, pauseMs) => {
  const { clock, pace, went, began } = paced();
  pace.vain({ waiting, tried: true });
  expect([pace.ready(), pace.ready()]).toEqual([false, false]);
  await clock.advance(1_000);
  expect(went).toEqual([began + pauseMs]);
  expect(pace.ready()).toBe(true);
});

test('a new part ends the pause, but not before the minimum pause', async () => {
  const { clock, pace, went, began } = paced();
  pace.vain({ waiting: 0, tried: true });
  expect(pace.ready()).toBe(false);
  await clock.advance(20);
  pace.heard(0);
  pace.heard(4);
  expect(pace.ready()).toBe(false);
  await clock.advance(1_000);
  expect(went).toEqual([began + vainPauseMs]);
});

test('claims new parts almost immediately, every time, if no holder was contacted', async () => {
  const { clock, pace, went, began } = paced();
  for (let turn = 1; turn <= 3; turn++) {
    pace.vain({ waiting: 0, tried: false });
    pace.heard(4);
    expect(pace.ready()).toBe(false);
    await clock.advance(cheapPauseMs);
    expect(went.map((at) => at - began)).toEqual(Array.from({ length: turn }, (_, i) => (i + 1) * cheapPauseMs));
  }
});

test('a new part that was not for this tab does not end the next pause', async () => {
  const { clock, pace, went, began } = paced();
  for (let turn = 0; turn < 3; turn++) {
    pace.vain({ waiting: 0, tried: true });
    pace.ready();
    pace.heard(4);
    pace.ready();
    await clock.advance(turn === 1 ? nothingPauseMs : vainPauseMs);
  }
  expect(went.map((at) => at - began)).toEqual([vainPauseMs, vainPauseMs + nothingPauseMs, 2 * vainPauseMs + nothingPauseMs]);
});

test('a failed claim request gets the full pause', async () => {
  const { clock, pace, went, began } = paced();
  pace.vain(undefined);
  pace.heard(4);
  pace.ready();
  await clock.advance(1_000);
  expect(went).toEqual([began + nothingPauseMs]);
});

test('does not call back after stop', async () => {
  const { clock, pace, went } = paced();
  pace.vain({ waiting: 0, tried: true });
  pace.ready();
  pace.stop();
  await clock.advance(1_000);
  expect(went).toEqual([]);
});
