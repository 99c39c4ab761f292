import { expect, test, vi } from 'vitest';
import type { Job } from '../../client/api/types.ts';
import { AttachedJobs } from './attached-jobs.ts';

test.each([
  { committed: 2, action: 'close' },
  { committed: 0, action: 'cancel' },
] as const)(
  'an abandoned job with withdrawn items and $committed others done gets a $action',
  async ({ committed, action }) => {
    const progress = { items: 4, committed, failed: 0, withdrawn: 2 };
    const job = {
      open: true,
      progress,
      attach: vi.fn<Job['attach']>(async () => undefined),
      close: vi.fn<Job['close']>(),
      cancel: vi.fn<Job['cancel']>(),
    };
    const client = new AbortController();
    await new AttachedJobs(async () => undefined).attach(
      job as unknown as Job,
      client.signal,
      async (sent) => {
        sent.add(0, 2);
        client.abort();
      },
    );
    expect(job[action]).toHaveBeenCalledOnce();
  },
);
