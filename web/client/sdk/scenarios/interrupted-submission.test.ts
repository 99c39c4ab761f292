import { describe, expect, test } from 'vitest';
import { unwrap } from '../../../lib/outcome.ts';
import type { Storage } from '../../../platform/ports.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { TestNetwork, tripled, tripleIn, type Tab } from '../testing/test-network.ts';

test('a tab that is killed while it uploads leaves no partial job', async () => {
  const net = await TestNetwork.open('interrupted', { groups: 1, script: tripleIn(10) });
  const [submitter, donor] = net.tabs as [Tab, Tab];
  const code = await net.settle(submitter.lull.put('export default (item) => item'));
  const slices = async () => unwrap(await donor.storage.keys('slices', '')).length;
  const before = await slices();
  const job = submitter.lull.map(code, [new Uint8Array(900_000).fill(1)]);
  job.ready.catch(() => undefined);
  await net.clock.until(async () => (await slices()) > before, 60_000);
  expect(job.state).toBe('uploading');
  await net.kill([submitter]);
  await net.clock.advance(60_000);
  expect(unwrap(await donor.kernel.bus.ask(ledgerContract.listJobs, {})).body.jobs).toEqual([]);
  expect(await net.settle((await net.map(20)).values())).toEqual(tripled(20));
});

/** A submitter and two donors. `stallAfter` makes some of their disks hang for a minute. */
async function withSlowDisks(tabs: readonly number[]) {
  let [writesLeft, stall] = [Infinity, Promise.resolve()];
  const storage = (real: Storage): Storage => ({
    ...real,
    write: async (...args) => {
      if (writesLeft-- === 0) stall = net.clock.sleep(60_000);
      await stall;
      return real.write(...args);
    },
  });
  const net: TestNetwork = await TestNetwork.open('slow disks', {
    groups: 1,
    script: tripleIn(10),
    start: (tab) => (tabs.includes(tab) ? { storage } : {}),
  });
  const { lull } = net.tabs[0]!;
  const code = await net.settle(lull.put('export default (n) => 3 * n'));
  return { net, lull, code, stallAfter: (writes: number) => (writesLeft = writes) };
}

describe('while disks hang', () => {
  const slow = { kind: 'waiting', cause: 'slow-submission' };

  test.each([[[0]], [[1, 2]]])('at tabs %j, a submission waits and says why', async (tabs) => {
    const { net, lull, code, stallAfter } = await withSlowDisks(tabs);
    stallAfter(0);
    const job = lull.map(code, { range: [0, 3] });
    // How long the delay lasts depends on which stores the job's id selects.
    await net.clock.until(() => job.activity.kind === 'waiting', 6_000);
    expect(job.activity).toEqual(slow);
    expect(await net.settle(job.values())).toEqual(tripled(3));
    await net.settle(job.ready);
    expect([lull.jobs().length, job.reason]).toEqual([1, '']);
  });

  test('an append waits, and counts once', async () => {
    const { net, lull, code, stallAfter } = await withSlowDisks([0]);
    const job = await net.settle(
      lull.submit({ name: 'open', code, inputs: { range: [0, 1] }, open: true }),
    );
    await net.clock.advance(2_000);
    stallAfter(0);
    const appending = job.append({ range: [1, 3] });
    await net.clock.advance(6_000);
    expect(job.activity).toEqual(slow);
    await net.settle(appending.then(() => job.close()));
    expect(await net.settle(job.values())).toEqual(tripled(3));
  });

  test('a submission can be aborted, and is cancelled afterwards', async () => {
    const { net, lull, code, stallAfter } = await withSlowDisks([0]);
    const aborter = new AbortController();
    stallAfter(0);
    const job = lull.map(code, { range: [0, 3] }, { signal: aborter.signal });
    await net.clock.advance(1_000);
    aborter.abort();
    await expect(net.settle(job.ready, 6_000)).rejects.toMatchObject({ code: 'aborted' });
    await net.clock.advance(90_000);
    const { bus } = net.tabs[1]!.kernel;
    const { jobs } = unwrap(await bus.ask(ledgerContract.listJobs, {})).body;
    expect(jobs.filter(({ state }) => state !== 'cancelled')).toEqual([]);
  });
});
