// Calls of a wrapped function on slow disks, whose donors crash with writes still in memory.
import { expect, test } from 'vitest';
import { memoryStorage } from '../../../web/platform/memory-storage.ts';
import type { Storage } from '../../../web/platform/ports.ts';
import { seededRandom } from '../../../web/kernel/testing/seeded-random.ts';
import { TestNetwork, tripleIn } from '../../../web/client/sdk/testing/test-network.ts';
import { SeededRng } from '../seeded-rng.ts';
import { TabStorage } from '../world/tab-storage.ts';

const diskFaults = { refuse: 0, full: false, writeMsMax: 100 };
const unobserved = { writing: () => undefined, written: () => undefined };

async function open(donors: number, caller: 'page' | 'script') {
  const seed = `${donors} ${caller}`;
  const net = await TestNetwork.open(seed, { groups: 0, size: 24, script: tripleIn(1) });
  const disks: TabStorage[] = [];
  const slow = (kept: Storage) =>
    new TabStorage(kept, net.clock, new SeededRng(seed), diskFaults, unobserved);
  const startDonors = async () => {
    for (let n = 0; n < donors; n++)
      await net.join(`donor ${n}`, true, { storage: (kept) => (disks[n] = slow(kept)) });
  };
  const { lull } = await net.join('caller', false, {
    storage: caller === 'page' ? slow : () => memoryStorage(seededRandom(seed)),
  });
  await startDonors();
  await net.clock.advance(5_000);
  const triple = lull.wrap((n: number) => 3 * n);
  await net.settle(triple(0));
  const crashDonors = async () => {
    for (const disk of disks) disk.die();
    await net.kill(net.tabs.slice(1));
    await startDonors();
  };
  return { net, lull, triple, crashDonors };
}

test.each([1, 5])('a call waits for no disk, with %d donors', async (donors) => {
  const { net, triple } = await open(donors, 'page');
  // Until every donor has loaded the code.
  for (let n = 0; n < 15; n++) await net.settle(triple(n));
  const began = net.clock.now();
  expect(await net.settle(triple(1).then(() => net.clock.now() - began))).toBeLessThan(20);
});

test('a cancel is on disk when it is acknowledged', async () => {
  const { net, lull, crashDonors } = await open(1, 'script');
  const job = lull.jobs()[0]!;
  await net.clock.finish(job.cancel());
  net.network.crash(net.tabs[0]!.kernel.self.peer);
  await crashDonors();
  expect((await net.settle(net.tabs[1]!.lull.find(job.id))).state).toBe('cancelled');
});

test.each([
  [1, 'page'],
  [1, 'script'],
  [2, 'script'],
] as const)('a call survives a crash of %d donors at any step, in a %s', async (donors, caller) => {
  const { net, triple, crashDonors } = await open(donors, caller);
  for (let step = 1; step <= 16; step++) {
    const call = triple(step);
    await net.clock.advance(step / 2);
    await crashDonors();
    // A lost result is computed again after 45 s.
    expect(await net.settle(call, 90_000)).toBe(3 * step);
    await net.clock.advance(3_000);
  }
});
