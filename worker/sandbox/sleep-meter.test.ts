import { expect, test } from 'vitest';
import { ResultBatch } from './result-batch.ts';
import { SleepMeter } from './sleep-meter.ts';

/** A relay whose page pings it twice a second, except while the machine sleeps. */
function relay() {
  let now = 0;
  const meter = new SleepMeter(() => now);
  return {
    run(ms: number) {
      for (const end = now + ms; now < end; meter.now()) now += 500;
    },
    sleep: (ms: number) => void (now += ms),
    /** Receives the results of items that the Worker has timed, and that held 10 MiB. */
    receive(...tookMs: number[]) {
      const batch = new ResultBatch();
      for (const [index, ms] of tookMs.entries()) batch.add(index, new Uint8Array(), ms, undefined);
      const metered = { used: { memoryMiBMs: 10 * tookMs.at(-1)! }, files: [] };
      const { results, sleptMs } = meter.deduct({ ...batch.take(), metered });
      const memoryMiBMs = Math.round(results.metered!.used.memoryMiBMs!);
      return { tookMs: [...results.tookMs], memoryMiBMs, sleptMs };
    },
  };
}

test('an item is billed for neither time nor memory while the machine sleeps, after 2 s', () => {
  const { run, sleep, receive } = relay();
  run(10_000);
  sleep(39_500);
  run(10_500);
  // The item ends before the first ping after this sleep.
  sleep(60_000);
  expect(receive(120_000)).toEqual({ tookMs: [24_000], memoryMiBMs: 240_000, sleptMs: 96_000 });
});

test('a long item is billed in full, also after a sleep between items', () => {
  const { run, sleep, receive } = relay();
  sleep(40_000);
  run(500);
  run(90_000);
  expect(receive(90_000)).toEqual({ tookMs: [90_000], memoryMiBMs: 900_000, sleptMs: 0 });
});

test('a sleep is deducted from its own item, although earlier results arrive after it', () => {
  const { run, sleep, receive } = relay();
  run(500);
  sleep(40_000);
  expect(receive(20, 30).tookMs).toEqual([20, 30]);
  run(1_000);
  expect(receive(41_000).tookMs).toEqual([3_000]);
});
