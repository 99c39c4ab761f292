import { expect, onTestFinished, test, vi } from 'vitest';
import type { Running } from '../../protocol/contracts/executor.ts';
import { bridgeGaps, donorWorkOf, gapMsMax, type DonorWork } from './donor-work.ts';

const computing = { phase: 'running' } as Running;
const ahead = { phase: 'fetching' } as Running;

test('a short break between parts is not shown, unlike a long one, a throttle or a stop', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const shown: DonorWork[] = [];
  let mayWork = true;
  const { update } = bridgeGaps(
    (running) => shown.push(donorWorkOf(running)),
    () => mayWork,
  );
  for (const running of [[computing], [], [ahead], [computing], [ahead]]) update(running);
  expect(shown.splice(0)).toEqual(['computing', 'computing']);
  vi.advanceTimersByTime(gapMsMax);
  update([computing]);
  update([{ ...computing, throttled: true }, ahead]);
  update([computing]);
  mayWork = false;
  update([]);
  expect(shown).toEqual(['preparing', 'computing', 'throttled', 'computing', 'none']);
});
