import { expect, onTestFinished, test, vi } from 'vitest';
import type { GroupView } from '../../protocol/contracts/membership.ts';
import { GroupObserver } from './group-observer.ts';
import type { NetworkHistory } from './network-history.ts';

const viewWith = (...statuses: string[]) =>
  ({
    group: 'group',
    signaling: 'up',
    members: ['alive', ...statuses].map((status, n) => ({ peer: n, identity: n, status })),
  }) as unknown as GroupView;

test.each([
  [50, 'left'],
  [8_000, 'lost'],
])('a member that was suspected for %i ms before it went has %s', (suspectedMs, kind) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let history: NetworkHistory = [];
  const observer = new GroupObserver(
    (change) => (history = change(history)),
    () => Promise.resolve(),
  );
  observer.onView(viewWith('alive'));
  observer.onView(viewWith('suspect'));
  vi.advanceTimersByTime(suspectedMs);
  observer.onView(viewWith());
  expect(history[0]?.kind).toBe(kind);
});
