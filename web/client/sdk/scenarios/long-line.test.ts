// One submitter and one donor at the ends of a line of 10 Mbit/s and 80 ms, in virtual time.
import { expect, test } from 'vitest';
import { memoryStorage } from '../../../platform/memory-storage.ts';
import type { Scripted } from '../../../kernel/testing/scripted-sandbox.ts';
import { seededRandom } from '../../../kernel/testing/seeded-random.ts';
import { TestNetwork } from '../testing/test-network.ts';

const roundTripMs = 80;
const bytesPerMs = 1_250;
/** A submitter in Node has no durable store, so it fetches the results that a tab is sent. */
const submitters = {
  Node: { storage: () => memoryStorage(seededRandom('scratch'), { durable: false }) },
  'a tab': {},
};

async function openLine(submitter: keyof typeof submitters, script: (index: number) => Scripted) {
  const start = (tab: number) => (tab === 0 ? submitters[submitter] : {});
  const net = await TestNetwork.open('long line', { groups: 1, size: 2, script, start });
  Object.assign(net.network.settings, { delayMs: roundTripMs / 2, bytesPerMs });
  const timeMs = (work: () => Promise<unknown>) => {
    const began = net.clock.now();
    return net.settle(work().then(() => net.clock.now() - began));
  };
  return { net, timeMs };
}

test.each(['Node', 'a tab'] as const)('a call from %s takes two round trips', async (submitter) => {
  const { net, timeMs } = await openLine(submitter, (index) => ({ ms: 0, value: index }));
  const call = net.tabs[0]!.lull.wrap((n: number) => n);
  await net.settle(call(0));
  const tookMs = await timeMs(async () => {
    for (let n = 1; n <= 10; n++) expect(await call(n)).toBe(n);
  });
  expect(Math.round(tookMs / 10 / roundTripMs)).toBe(2);
});

test('results keep the line busy', async () => {
  const [items, itemBytes] = [32, 2 ** 18];
  const { net, timeMs } = await openLine('Node', (index) => ({
    ms: 5,
    value: Uint8Array.from({ length: itemBytes }, (_, at) => index + (at >> 16)),
  }));
  const job = await net.map(items);
  const tookMs = await timeMs(() => job.values());
  expect((items * itemBytes) / bytesPerMs / tookMs).toBeGreaterThan(0.95);
});
