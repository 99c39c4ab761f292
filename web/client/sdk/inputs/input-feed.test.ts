import { expect, test } from 'vitest';
import { appendsPerJobMax, jobLifeMsDefault } from '../../../protocol/limits.ts';
import { VirtualClock } from '../../../kernel/testing/virtual-clock.ts';
import type { ItemStream } from '../../api/types.ts';
import { noProgress } from '../jobs/job-snapshot.ts';
import { InputFeed } from './input-feed.ts';

type FedJob = ConstructorParameters<typeof InputFeed>[0];

/** Feeds a job whose items are finished as soon as they are appended. */
async function feed(clock: VirtualClock, source: ItemStream) {
  const seen = { appends: 0, items: 0, notices: [] as string[] };
  let onChange = (): void => undefined;
  const job: Partial<FedJob> = {
    state: 'running',
    ready: Promise.resolve(),
    get progress() {
      return { ...noProgress, committed: seen.items };
    },
    subscribe: (listener) => ((onChange = listener), () => undefined),
    async append(items) {
      seen.appends++;
      seen.items += (items as unknown[]).length;
      onChange();
      return 0;
    },
    close: async () => undefined,
    onNotice: (message) => seen.notices.push(message),
  };
  await clock.finish(new InputFeed(job as FedJob, source, false, clock).finished, Infinity);
  return seen;
}

test('a fast generator needs only a few of the appends that a job takes', async () => {
  const { appends, ...rest } = await feed(new VirtualClock(), Array(200_000).keys());
  expect(rest).toEqual({ items: 200_000, notices: [] });
  expect(appends).toBeLessThan(appendsPerJobMax / 4);
});

test("a slow one stays within them for the job's whole life, and says that it waits", async () => {
  const clock = new VirtualClock();
  async function* readings() {
    for (let n = 0; n < 5_000; n++) yield clock.sleep(jobLifeMsDefault / 5_000);
  }
  const { appends, ...rest } = await feed(clock, readings());
  expect(rest).toEqual({ items: 5_000, notices: [expect.stringContaining('wrap()')] });
  expect(appends).toBeLessThan(appendsPerJobMax / 2);
});
