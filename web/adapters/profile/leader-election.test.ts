import { afterEach, expect, test, vi } from 'vitest';
import { electLeaderTab } from './leader-election.ts';

afterEach(() => void vi.unstubAllGlobals());

test('a tab becomes the leader if locks are refused', async () => {
  const request = vi.fn<() => Promise<void>>(() =>
    Promise.reject(new DOMException('The request was denied.', 'SecurityError')),
  );
  vi.stubGlobal('navigator', { locks: { request } });
  const messages: string[] = [];
  await new Promise<void>((resolve) =>
    electLeaderTab('refused', {
      onElected: () => {
        messages.push('elected');
        resolve();
      },
      onWaiting: () => messages.push('waiting'),
      onLost: () => messages.push('lost'),
    }),
  );
  expect([messages, request.mock.calls.length]).toEqual([['elected'], 1]);
});
