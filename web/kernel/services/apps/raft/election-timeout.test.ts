import { expect, test } from 'vitest';
import { peerId } from '../../../../lib/ids.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { ElectionTimeout, electionTimeoutMsMin } from './election-timeout.ts';

const member = peerId(`${'1'.repeat(32)}-${'1'.repeat(16)}`);

/** The timeout after each of these silences of one member. */
async function timeoutsAfter(silencesMs: readonly number[], termOf = (_message: number) => 1) {
  const clock = new VirtualClock();
  const timeout = new ElectionTimeout(clock);
  const timeoutsMs: number[] = [];
  timeout.expect(member, 1);
  for (const ms of silencesMs) {
    await clock.advance(ms);
    timeout.onMessage(member, termOf(timeoutsMs.length));
    timeoutsMs.push(timeout.ms);
  }
  return timeoutsMs;
}

test('the timeout grows with the silences of a live member, in steps and up to a limit', async () => {
  expect(await timeoutsAfter([500, 20_000, 20_000, 20_000])).toEqual([600, 2_400, 9_600, 9_600]);
});

test('the timeout returns to its minimum once the member is prompt again', async () => {
  const timeoutsMs = await timeoutsAfter([1_000, ...Array<number>(240).fill(500)]);
  expect([...new Set(timeoutsMs)]).toEqual([2_400, 1_200, electionTimeoutMsMin]);
});

test('a silence between two terms is no sign of slowness', async () => {
  expect(await timeoutsAfter([100, 20_000], (message) => 1 + message)).toEqual([600, 600]);
});
