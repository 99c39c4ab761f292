import { expect, onTestFinished, test, vi } from 'vitest';
import { auditLocally } from './auditing.ts';

test('an open job gets its auditor although it never catches up', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const job = {
    id: 'a',
    submitter: 'me',
    open: true,
    state: 'running',
    activity: { kind: 'running' },
  };
  const net = { jobs: () => [job], self: { identity: 'me' } };
  const follow = vi.fn<(job: string) => void>();
  const auditing = auditLocally(
    net as never,
    async () => ({ auditor: async () => ({ follow }) as never }),
    expect.unreachable,
  );
  auditing.expect({ open: true });
  await vi.advanceTimersByTimeAsync(5_000);
  expect(follow).not.toHaveBeenCalled();
  auditing.expect({ open: true, redundancy: 'audited' });
  await vi.advanceTimersByTimeAsync(5_000);
  expect(follow.mock.calls).toEqual([['a']]);
});
