import { expect, test } from 'vitest';
import { engineSegmentBytes } from '../../../web/protocol/limits.ts';
import { configureDonor } from '../../../web/kernel/testing/world.ts';
import { EngineSpread, spreadEngine } from './engine-spread.ts';

const segments = 8;

test.each([undefined, 300, 10_000])(
  'a group gets an engine from the site once, with %s ms between arrivals',
  async (arrivalMs) => {
    const { copies } = await spreadEngine({ donors: 6, segments, ...(arrivalMs && { arrivalMs }) });
    expect(copies).toBe(1);
  },
);

test.each([
  { fault: 'forges', read: async () => new Uint8Array(engineSegmentBytes).fill(255) },
  { fault: 'stalls', read: () => new Promise<never>(() => undefined) },
  { fault: 'has lost', read: async () => undefined },
])('behind a member that $fault its segments, one donor turns to the site', async ({ read }) => {
  const spread = await EngineSpread.of(segments);
  const first = await spread.join({ read });
  await spread.submit();
  await spread.finish();
  for (let count = 0; count < 4; count++) await spread.join();
  await spread.finish();
  expect(spread.copies).toBe(2);
  for (const { file } of spread.donors)
    expect(Buffer.compare(file.bytes, first.file.bytes)).toBe(0);
});

test('if the first in line leaves, the second downloads the rest', async () => {
  const spread = await EngineSpread.of(24);
  const first = await spread.join();
  await spread.submit();
  await spread.net.clock.until(() => first.file.doneBytes > 0, 60_000, 'the first segment');
  const others = [await spread.join(), await spread.join(), await spread.join()];
  await spread.net.clock.until(() => others[0]!.file.doneBytes > 0, 60_000, 'a copy of it');
  await spread.net.crash(first.tab);
  await spread.finish(others);
  expect(spread.copies).toBeGreaterThan(1);
  expect(spread.copies).toBeLessThan(2);
});

test.each([
  { relayedMs: 7_000, source: 'a member', copies: 1 },
  { relayedMs: 3_600_000, source: 'the site', copies: 2 },
])('a donor who is relayed for $relayedMs ms reads from $source', async ({ relayedMs, copies }) => {
  const spread = await EngineSpread.of(segments);
  await spread.join();
  await spread.submit();
  await spread.finish();
  await spread.join({}, relayedMs);
  await spread.finish();
  expect(spread.copies).toBe(copies);
});

test('a donor who has stopped donating passes nothing on', async () => {
  const spread = await EngineSpread.of(segments);
  const { tab } = await spread.join();
  await spread.submit();
  await spread.finish();
  await spread.net.clock.finish(configureDonor(tab.kernel, {}, false));
  await spread.join();
  await spread.finish();
  expect(spread.copies).toBe(2);
  expect(tab.uplink.sentBytes).toBeLessThan(engineSegmentBytes);
});
