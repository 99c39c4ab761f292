import { expect, test } from 'vitest';
import { failure, success } from '../../../lib/outcome.ts';
import type { Bus } from '../../../service.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { DataBackup } from './data-backup.ts';
import type { JobLog } from '../storage/job-log.ts';

test("a standby copies a job's input after an outage of five minutes", async () => {
  const clock = new VirtualClock();
  const healsAt = clock.now() + 300_000;
  let copies = 0;
  const bus = {
    ask: async () =>
      clock.now() < healsAt ? failure('unreachable', 'The home is offline.') : success(++copies),
  };
  const log = {
    size: 0,
    fold: { homes: [], settings: {} },
    inputs: () => ['input'],
    computed: () => [],
  };
  const backup = new DataBackup(bus as unknown as Bus, clock, log as unknown as JobLog);
  for (let tick = 0; tick < 600; tick++) {
    backup.asStandby();
    backup.retryDue();
    await clock.advance(1_000);
  }
  expect(copies).toBe(1);
  expect(backup.isIdle).toBe(true);
});
