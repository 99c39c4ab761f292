import { expect, test, vi } from 'vitest';
import type { Machine } from '../../platform.ts';
import { VirtualClock } from '../../testing/virtual-clock.ts';
import { ForeignLoadMonitor, type ForeignLoadDeps } from './foreign-load-monitor.ts';

const turnMs = 3;

/**
 * A tab with `running` workers whose probes never lose time. A scout loses `lost()` of each
 * millisecond that it computes.
 */
function tab(
  cores: number,
  running: number,
  lost: () => number,
  pressure: () => 'nominal' | 'critical' = () => 'nominal',
) {
  const clock = new VirtualClock();
  const asked: number[] = [];
  const machine = {
    cores,
    visible: () => true,
    signals: () => ({ pressure: pressure() }),
    scout: (ms: number) => {
      asked.push(ms);
      const lostMs = Math.round((ms * lost()) / turnMs) * turnMs;
      return Promise.resolve({ ranMs: ms + lostMs, lostMs, gaps: lostMs / turnMs });
    },
  } as unknown as Machine;
  const load: ForeignLoadMonitor = new ForeignLoadMonitor({
    clock,
    machine,
    room: () => ({ cores, full: running, running: Math.min(running, load.window) }),
    changed: () => {},
  });
  load.setActive(true);
  const probes = () => {
    if (load.window > 0)
      for (let worker = 0; worker < running; worker++)
        load.onProbe({ ranMs: 1, lostMs: 0, gaps: 0 });
    clock.after(100, probes);
  };
  probes();
  return { clock, load, asked };
}

test('detects a competing program within two seconds, even if the system favours our worker', async () => {
  let others = false;
  const { clock, load } = tab(2, 1, () => (others ? 1 : 0));
  await clock.advance(10_000);
  expect(load.window).toBe(Infinity);
  others = true;
  await clock.advance(2_000);
  expect(load.window).toBe(0);
  expect(load.reason).toBe('yielding');
});

test('sends a scout immediately after a worker loses time', async () => {
  const { clock, load, asked } = tab(2, 1, () => 0);
  await clock.advance(10_100);
  const looks = asked.length;
  load.onProbe({ ranMs: 3, lostMs: 2, gaps: 1 });
  await clock.advance(300);
  expect(asked.slice(looks)).toEqual([30]);
  expect(load.window).toBe(Infinity);
});

test.each([
  ['a twenty-fifth of a core that nothing of ours runs on', 1, 2_400],
  ['a two-hundredth where workers run on all', 2, 300],
])('without competition, the scout uses at most %s', async (_share, workers, mostMs) => {
  const { clock, load, asked } = tab(2, workers, () => 0);
  await clock.advance(60_000);
  expect(load.window).toBe(Infinity);
  expect(asked.reduce((sum, ms) => sum + ms, 0)).toBeLessThanOrEqual(mostMs);
});

test('does not mistake the load of starting workers for another program', async () => {
  let at = 0;
  const { clock, load } = tab(2, 1, () => (at < 1_000 ? 1 : 0));
  for (; at < 10_000; at += 100) await clock.advance(100);
  expect(load.window).toBe(Infinity);
});

test('yields to unexplained processor pressure even if the system favours the scout too', async () => {
  let others = false;
  const { clock, load } = tab(
    2,
    1,
    () => (others ? 0.15 : 0),
    () => (others ? 'critical' : 'nominal'),
  );
  await clock.advance(10_000);
  expect(load.window).toBe(Infinity);
  others = true;
  await clock.advance(700);
  expect(load.window).toBe(0);
});

test('does not yield when our own workers fill the processor', async () => {
  const { clock, load } = tab(
    2,
    2,
    () => 0.15,
    () => 'critical',
  );
  await clock.advance(30_000);
  expect(load.window).toBe(Infinity);
});

test('does not mistake a burst of our own page for another program', async () => {
  let at = -1;
  const { clock, load } = tab(2, 1, () => (++at % 3 === 0 ? 2 : 0));
  await clock.advance(60_000);
  expect(load.window).toBe(Infinity);
});

test('does not mistake our own worker on the core of the scout for another program', async () => {
  const { clock, load } = tab(2, 1, () => 0.3);
  await clock.advance(60_000);
  expect(load.window).toBe(Infinity);
});

test('limits follow-up scouts when our own page interrupts them occasionally', async () => {
  let turn = 0;
  const { clock, asked } = tab(2, 1, () => (turn++ % 2 === 0 ? 0.3 : 0));
  await clock.advance(60_000);
  expect(asked.length).toBeLessThanOrEqual(130);
});

test.each([1, 4, 8])(
  'stops no worker when a scout loses only its fair share on %d fully used cores',
  async (cores) => {
    const { clock, load } = tab(cores, cores, () => 1 / cores);
    load.onProbe({ ranMs: 3, lostMs: 2, gaps: 1 });
    await clock.advance(60_000);
    expect(load.window).toBe(Infinity);
  },
);

test('does not stop one worker on many cores because a scout is interrupted occasionally', async () => {
  const { clock, load } = tab(8, 1, () => 0.06);
  await clock.advance(60_000);
  expect(load.window).toBe(Infinity);
});

test('rests while no worker runs, and detects a competing program once one does', async () => {
  const clock = new VirtualClock();
  let running = 0;
  const room = vi.fn<ForeignLoadDeps['room']>(() => ({ cores: 2, full: 1, running }));
  const machine = {
    cores: 2,
    visible: () => true,
    scout: (ms: number) => Promise.resolve({ ranMs: 2 * ms, lostMs: ms, gaps: ms / turnMs }),
  } as unknown as Machine;
  const load = new ForeignLoadMonitor({ clock, machine, room, changed: () => {} });
  load.setActive(true);
  await clock.advance(1_000);
  room.mockClear();
  await clock.advance(60_000);
  expect(room).not.toHaveBeenCalled();
  running = 1;
  load.onRoomChanged();
  await clock.advance(2_000);
  expect(load.window).toBe(0);
});
