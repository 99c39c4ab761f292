import { afterEach, expect, test, vi } from 'vitest';
import { electLeaderTab } from './leader-election.ts';

afterEach(() => void vi.unstubAllGlobals());

test('a tab becomes the leader if locks are refused', async () => {
  const request = vi.fn<() => Promise<void>>(() =>
    Promise.reject(new DOMException('The request was denied.', 'SecurityError')),
  );
  vi.stubGlobal('navigator', { locks: { request } });
  const said: string[] = [];
  await new Promise<void>((resolve) =>
    electLeaderTab('refused', {
      onElected: () => {
        said.push('elected');
        resolve();
      },
      onWaiting: () => said.push('waiting'),
      onLost: () => said.push('lost'),
    }),
  );
  expect([said, request.mock.calls.length]).toEqual([['elected'], 1]);
});
