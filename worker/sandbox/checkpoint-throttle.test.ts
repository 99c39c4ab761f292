import { expect, test } from 'vitest';
import { VirtualClock } from '../../web/kernel/testing/virtual-clock.ts';
import { CheckpointThrottle, type CheckpointRequest } from './checkpoint-throttle.ts';

const keep = (id: number, bytes = 1): CheckpointRequest => ({
  t: 'keep',
  id,
  index: 0,
  state: new Uint8Array(bytes),
});

function relay() {
  const clock = new VirtualClock();
  const sent: number[] = [];
  const latest = new CheckpointThrottle(
    () => clock.now(),
    (run, ms) => void clock.after(ms, run),
    ({ id }) => void sent.push(id),
  );
  return { clock, sent, latest };
}

test('rapid checkpoints are coalesced, and the last one is always sent', async () => {
  const { clock, sent, latest } = relay();
  expect(latest.offer(keep(1))).toBe(true);
  for (let id = 2; id <= 9; id++) expect(latest.offer(keep(id))).toBe(false);
  await clock.advance(1_000);
  expect(sent, 'nothing before the page has answered').toEqual([1]);
  latest.acknowledge(1);
  await clock.advance(1_000);
  expect(sent).toEqual([1, 9]);
});

test('a large checkpoint delays the next one', async () => {
  const { clock, sent, latest } = relay();
  latest.offer(keep(1, 16 * 1024 * 1024));
  latest.acknowledge(1);
  expect(latest.offer(keep(2))).toBe(false);
  await clock.advance(500);
  expect(sent).toEqual([1]);
  await clock.advance(600);
  expect(sent).toEqual([1, 2]);
});
