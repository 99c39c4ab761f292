// The first picture, on a busy machine whose disk takes long for each transaction.
import { expect, test } from 'vitest';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { jobId } from '../../../lib/ids.ts';
import type { Storage } from '../../../platform/ports.ts';
import { TestNetwork } from '../testing/test-network.ts';

const [tiles, tileMs] = [96, 70];

/** The submitter computes. The last tab to join has the slow disk, and a donor there stays idle. */
async function computePicture(tabs: number, writeMs: number) {
  const script = (index: number) => ({ ms: tileMs, value: new Uint8Array(8_192).fill(index) });
  const net = await TestNetwork.open('picture', { groups: 0, size: 4, script });
  let delayMs = 0;
  let latest = Promise.resolve<unknown>(undefined);
  const storage = (disk: Storage): Storage => ({
    ...disk,
    write: (ops) => {
      const written = latest.then(() => net.clock.sleep(delayMs)).then(() => disk.write(ops));
      latest = written;
      return written;
    },
  });
  const { kernel } = await net.join('submitter', false, tabs === 1 ? { storage } : {});
  if (tabs > 1) {
    const donor = await net.join('donor', true, { storage });
    await net.setLimits([donor], { whenBusy: 'yield', idleAfterSeconds: 300 });
    donor.input();
  }
  await net.clock.advance(5_000);
  const job = await net.map(tiles);
  delayMs = writeMs;
  const beganAt = net.clock.now();
  await net.settle(kernel.bus.ask(resourcesContract.forceJob, { job: jobId(job.id) }));
  await net.settle(job.done, 120_000);
  return { tookMs: net.clock.now() - beganAt, ...(await net.settle(job.timing())) };
}

test.each([
  ['alone', 1, 0],
  ['beside a new donor', 2, 1_500],
])('a slow disk costs little %s, and is no transfer', async (_, tabs, transferMsMax) => {
  const { tookMs, ms, advice } = await computePicture(tabs, 150);
  expect(tookMs).toBeLessThan(1.6 * tiles * tileMs);
  expect(ms.transfer).toBeLessThanOrEqual(transferMsMax);
  expect(advice).toBe('');
});

test("a job ends although its only holder's disk is slower than a lease request's time-out", async () => {
  expect((await computePicture(2, 1_500)).complete).toBe(true);
});
