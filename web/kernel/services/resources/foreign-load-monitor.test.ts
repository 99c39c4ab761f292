import { describe, expect, test } from 'vitest';
import type { Machine } from '../../../platform/ports.ts';
import { SimulatedProcessor, type ProcessorOptions } from '../../testing/simulated-processor.ts';
import { VirtualClock } from '../../testing/virtual-clock.ts';
import { ForeignLoadMonitor } from './foreign-load-monitor.ts';
import { noMachineSignals } from './worker-policy.ts';

/** A tab whose workers stop as soon as they are throttled, unless `own.yields` is false. */
function tab(cores: number, allowed: number, sharing: ProcessorOptions['sharing'] = 'by thread') {
  const clock = new VirtualClock();
  const own = { runs: allowed, yields: true, helpers: 0, starting: 0, bytesPerMs: 0 };
  const running = () => Math.min(own.runs, load.state.hard);
  const computing = () => Math.min(running(), own.yields ? load.state.soft : Infinity);
  const ownThreads = () => computing() + own.helpers;
  const processor = new SimulatedProcessor(clock, { cores, sharing, ownThreads });
  const machine: Machine = {
    cores,
    memoryMiB: null,
    visible: () => true,
    watch: () => () => undefined,
    scout: processor.scout,
  };
  const lowest = { soft: Infinity, hard: Infinity };
  const load: ForeignLoadMonitor = new ForeignLoadMonitor({
    clock,
    machine,
    workers: () => ({
      allowed,
      running: running(),
      computing: computing(),
      starting: own.starting,
    }),
    transferredBytes: () => own.bytesPerMs * clock.now(),
    changed: () => {
      lowest.soft = Math.min(lowest.soft, load.state.soft);
      lowest.hard = Math.min(lowest.hard, load.state.hard);
    },
  });
  load.setActive(true);
  const beside = (threads: number, ms: number) => {
    processor.foreignThreads = threads;
    return clock.advance(ms);
  };
  return { load, own, machine, processor, lowest, beside };
}

const losing = (share: () => number) => async (ms: number) => {
  const lostMs = ms * share();
  return { ranMs: ms + lostMs, lostMs, gaps: Math.ceil(lostMs / 3) };
};

describe.each([
  [1, 1, 'by thread'],
  [2, 1, 'by thread'],
  [2, 1, 'by program'],
  [4, 4, 'by thread'],
  [8, 7, 'by program'],
  [16, 15, 'by thread'],
  [16, 15, 'by program'],
] as const)('on %i cores, with %i allowed, shared %s', (cores, allowed, sharing) => {
  test('alone, nothing yields, and scouts take a twenty-fifth of a core', async () => {
    const { lowest, processor, beside } = tab(cores, allowed, sharing);
    await beside(0, 60_000);
    expect(lowest.soft).toBe(Infinity);
    expect(processor.scoutedMs).toBeLessThanOrEqual(2_400);
  });

  test('a program on all cores gets them in 2.5 s, and Lull returns within 10 s', async () => {
    const { load, beside } = tab(cores, allowed, sharing);
    await beside(0, 4_900);
    await beside(cores, 2_500);
    expect(load.state.soft).toBe(0);
    await beside(cores, 60_000);
    expect(load.state).toMatchObject({ soft: 0, hard: 0 });
    await beside(0, 10_000);
    expect(load.state).toMatchObject({ soft: Infinity, hard: Infinity });
  });

  test('workers that cannot stop outlast bursts, but not 10 s of load', async () => {
    const { own, lowest, beside } = tab(cores, allowed, sharing);
    own.yields = false;
    for (let burst = 0; burst < 20; burst++) {
      await beside(cores, 4_000);
      await beside(0, 5_000);
    }
    expect(lowest.hard).toBe(Infinity);
    await beside(cores, 10_000);
    expect(lowest.hard).toBe(0);
  });
});

test.each([true, false])(
  'one foreign thread costs one core (workers yield: %s)',
  async (yields) => {
    const { load, own, lowest, beside } = tab(8, 7);
    own.yields = yields;
    await beside(1, 20_000);
    expect(lowest.hard).toBeGreaterThanOrEqual(4);
    for (let second = 0; second < 30; second++) {
      await beside(1, 1_000);
      expect(load.state).toMatchObject({ soft: 6, hard: 6 });
    }
  },
);

test.each([{ starting: 1 }, { bytesPerMs: 6_000 }])(
  'a core that Lull fills itself evicts nothing, but further load does: %o',
  async (cause) => {
    const { own, lowest, beside } = tab(2, 1);
    Object.assign(own, { yields: false, helpers: 1 }, cause);
    await beside(0, 60_000);
    expect(lowest.hard).toBe(Infinity);
    await beside(4, 10_000);
    expect(lowest.hard).toBe(0);
  },
);

test.each([
  ['bursts of the page', 2, (turn: number) => (turn % 4 === 0 ? 0 : 2)],
  ['steady drawing', 2, () => 0.4],
  ['interrupts', 8, () => 0.06],
])('%s throttle nothing', async (_cause, cores, lossAt) => {
  const { machine, lowest, beside } = tab(cores, 1);
  let turn = 0;
  machine.scout = losing(() => lossAt(turn++));
  await beside(0, 60_000);
  expect(lowest.soft).toBe(Infinity);
});

test('a lucky scout does not postpone the eviction', async () => {
  const { machine, own, lowest, beside } = tab(2, 1);
  let turn = 0;
  own.yields = false;
  machine.scout = losing(() => (++turn % 6 === 0 ? 0 : 1));
  await beside(0, 10_000);
  expect(lowest.hard).toBe(0);
});

test.each([
  { allowed: 1, soft: 0 },
  { allowed: 2, soft: Infinity },
])('pressure counts if scouts are favoured, unless workers explain it: %o', async (given) => {
  const { machine, lowest, beside } = tab(2, given.allowed);
  machine.scout = losing(() => given.allowed - 1 + 0.15);
  machine.signals = () => ({ ...noMachineSignals, pressure: 'critical' });
  await beside(0, 2_000);
  expect(lowest.soft).toBe(given.soft);
});

test('workers on all cores notice one more thread by their own probes', async () => {
  const { load, lowest, beside } = tab(4, 4);
  for (let probe = 0; probe < 20; probe++) {
    load.onProbe({ ranMs: 15, lostMs: 3, gaps: 1 });
    await beside(1, 100);
  }
  expect(lowest.soft).toBeLessThan(4);
});

test('a page that lags twice throttles half of the workers for a moment', async () => {
  const { load, lowest, beside } = tab(8, 6);
  for (const ms of [300, 60_000, 100]) load.onLag(ms);
  expect(load.state.soft).toBe(Infinity);
  load.onLag(300);
  await beside(0, 900);
  expect(load.state).toMatchObject({ soft: 3, isPageSlow: true });
  await beside(0, 2_000);
  expect(load.state).toMatchObject({ soft: Infinity, isPageSlow: false });
  expect(lowest.hard).toBe(Infinity);
});

test('rests while no worker runs, and detects a competing program once one does', async () => {
  const { load, own, processor, beside } = tab(2, 1);
  own.runs = 0;
  await beside(2, 60_000);
  expect(processor.scoutedMs).toBe(0);
  own.runs = 1;
  load.onWorkersChanged();
  await beside(2, 1_000);
  expect(load.state.soft).toBe(0);
});
