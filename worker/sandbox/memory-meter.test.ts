import { createContext, runInContext } from 'node:vm';
import { expect, test } from 'vitest';
import { VirtualClock } from '../../web/kernel/testing/virtual-clock.ts';
import { MemoryMeter, type Allocation } from './memory-meter.ts';
import { watchAllocations } from './watch-allocations.ts';

const MiB = 2 ** 20;

function meteredRealm() {
  const clock = new VirtualClock();
  const registered: Allocation[] = [];
  const reports: [knownMiB: number, upperMiB: number, hasTemporaries: boolean][] = [];
  const meter = new MemoryMeter({
    after: (ms, callback) => clock.after(ms, callback),
    register: (_, allocation) => void registered.push(allocation),
    report: (use) => void reports.push([use.bytes / MiB, use.bytesMax / MiB, use.hasTemporaries]),
  });
  const context = createContext({ MiB });
  const run = (code: string): unknown => runInContext(code, context);
  watchAllocations(run('globalThis') as typeof globalThis, (owner, bytes) =>
    meter.onAllocation(owner, bytes),
  );
  return { clock, meter, registered, reports, run };
}

test.each([
  ['new Float64Array(10 * MiB)', 80, 80],
  ['new Uint8Array(new ArrayBuffer(80 * MiB)).subarray(1)', 80, 80],
  ['new Uint8Array(40 * MiB).slice()', 40, 80],
  ['new (class extends Int8Array {})(80 * MiB)', 80, 80],
  ['m = new WebAssembly.Memory({ initial: 0 }); m.grow(1280); new Int8Array(m.buffer)', 80, 80],
])('%s is counted once', (code, knownMiB, upperMiB) => {
  const { run, reports } = meteredRealm();
  run(code);
  expect(reports).toEqual([[knownMiB, upperMiB, false]]);
});

test('typed arrays behave as before', () => {
  const code = `JSON.stringify([Int16Array.name, Int16Array.BYTES_PER_ELEMENT, Int16Array.from('12'), new Int8Array(),
    new Int8Array(new ArrayBuffer(4), 1), Int8Array.of(1).constructor === Int8Array, ArrayBuffer.isView(Int8Array.of())])`;
  expect(meteredRealm().run(code)).toBe(runInContext(code, createContext()));
});

test.each([
  ['kept', 0, [400, 400, false]],
  ['discarded', 3, [100, 400, true]],
])('buffers turn out to be %s when the code yields', async (_, collected, expected) => {
  const { clock, meter, registered, reports, run } = meteredRealm();
  run('for (let i = 0; i < 4; i++) new ArrayBuffer(100 * MiB)');
  expect(reports.at(-1)).toEqual([100, 400, false]);
  // The canary has no size.
  for (const freed of registered.toSorted((a, b) => a.bytes - b.bytes).slice(0, 1 + collected))
    meter.onCollected(freed);
  await clock.advance(1_000);
  expect(reports.at(-1)).toEqual(expected);
});
