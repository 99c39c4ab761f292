// Hedging and straggler timeouts on slow connections.
import { expect, test } from 'vitest';
import { makePeerId } from '../../../lib/ids.ts';
import { failure, success, type Outcome } from '../../../lib/outcome.ts';
import type { Bus } from '../../../platform/service.ts';
import { testSigner } from '../../testing/test-crypto.ts';
import { VirtualClock } from '../../testing/virtual-clock.ts';
import { MemberView } from './member-view.ts';
import { StragglerTimeout } from './write/straggler-timeout.ts';

const MiB = 1024 * 1024;
const peer = makePeerId(testSigner('slow').identity, new Uint8Array(8));

function neighbours(moved: {
  link: { heardMsAgo: number; dataMsAgo: number | null } | null;
  dataMsAgo: number | null;
  best: number;
}) {
  const body = { links: [moved.link], dataMsAgo: moved.dataMsAgo, best: moved.best };
  const bus = { ask: async () => success({ body, buffers: [] }) };
  return new MemberView(bus as unknown as Bus, new VirtualClock());
}

test('hedges when no data arrives, over a direct link or a relay', async () => {
  const mayHedge = (
    link: { heardMsAgo: number; dataMsAgo: number | null } | null,
    dataMsAgo: number | null,
  ) => {
    const known = neighbours({ link, dataMsAgo, best: 1e6 });
    return known.trackInbound(MiB, () => known.mayHedge([peer], 1_500, 1_500));
  };
  expect(await mayHedge({ heardMsAgo: 0, dataMsAgo: null }, 0)).toBe(true);
  expect(await mayHedge({ heardMsAgo: 0, dataMsAgo: 2_000 }, 0)).toBe(true);
  expect(await mayHedge({ heardMsAgo: 0, dataMsAgo: 100 }, 100)).toBe(false);
  expect(await mayHedge(null, 2_000)).toBe(true);
  expect(await mayHedge(null, 100)).toBe(false);
});

test('while data arrives, allows twice the time at the peak rate, assuming at least 100 kB/s', async () => {
  const after = async (best: number, waitedMs: number) => {
    const known = neighbours({ link: { heardMsAgo: 0, dataMsAgo: 10 }, dataMsAgo: 10, best });
    return known.trackInbound(4 * MiB, () => known.mayHedge([peer], waitedMs, 1_500));
  };
  expect([await after(1e6, 9_000), await after(1e6, 10_000)]).toEqual([false, true]);
  // A holder that sends a byte a second, to a tab without other traffic.
  expect([await after(13, 85_000), await after(13, 86_000)]).toEqual([false, true]);
});

test('bytes that are no longer in flight do not delay hedging', async () => {
  const known = neighbours({ link: { heardMsAgo: 0, dataMsAgo: 10 }, dataMsAgo: 10, best: 1e6 });
  await known.trackInbound(400 * MiB, async () => undefined);
  await expect(
    known.trackInbound(400 * MiB, () => Promise.reject(new Error('failed'))),
  ).rejects.toThrow('failed');
  expect(await known.trackInbound(MiB, () => known.mayHedge([peer], 4_000, 1_500))).toBe(true);
});

test('a delivery times out after twice the time of the faster half, and the grace period', async () => {
  const clock = new VirtualClock();
  const after = (ms: number, outcome: Outcome<number> = success(ms)) =>
    new Promise<Outcome<number>>((resolve) => void clock.after(ms, () => resolve(outcome)));
  const stragglers = new StragglerTimeout(clock, 5, 1_000);
  const ended: (number | string)[] = [];
  const began = clock.now();
  for (const delivery of [after(100), after(2_000), after(3_000), after(5_900), after(60_000)])
    void stragglers
      .race(delivery)
      .then((outcome) =>
        ended.push(outcome.ok ? outcome.value : `${outcome.fault.code} ${clock.now() - began}`),
      );
  await clock.advance(70_000);
  expect(ended).toEqual([100, 2_000, 3_000, 5_900, 'too-late 6000']);
});

test('a lone delivery is awaited, and a failed one does not start the timeout', async () => {
  const clock = new VirtualClock();
  const after = (ms: number, outcome: Outcome<number>) =>
    new Promise<Outcome<number>>((resolve) => void clock.after(ms, () => resolve(outcome)));
  const one = new StragglerTimeout(clock, 1, 10).race(after(60_000, success(1)));
  const two = new StragglerTimeout(clock, 2, 10);
  void two.race(after(10, failure('unreachable', '')));
  const other = two.race(after(60_000, success(2)));
  expect(await clock.finish(Promise.all([one, other]), 70_000)).toMatchObject([
    { ok: true },
    { ok: true },
  ]);
});
