import { expect, test, vi } from 'vitest';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { workerCalls } from './worker-calls.ts';

/** A Worker that never responds. */
class SilentWorker extends EventTarget {
  terminated = false;
  postMessage(): void {}
  terminate(): void {
    this.terminated = true;
  }
}

interface Methods {
  add(a: number, b: number): number;
}

function setUp() {
  const clock = new VirtualClock();
  const workers: SilentWorker[] = [];
  const calls = workerCalls<Methods>(clock, () => {
    const worker = new SilentWorker();
    workers.push(worker);
    return worker as unknown as Worker;
  });
  const outcomes: string[] = [];
  const ask = (msMax: number) =>
    void calls
      .call(async (methods) => methods.add(1, 2), msMax, 'It took too long.')
      .then(String, (error: Error & { code?: string }) =>
        outcomes.push(`${error.code}: ${error.message}`),
      );
  return { clock, workers, outcomes, ask };
}

test('a timeout terminates the Worker and rejects all its calls, and the next call creates a new one', async () => {
  const { clock, workers, outcomes, ask } = setUp();
  ask(1_000);
  ask(60_000);
  await clock.until(() => outcomes.length === 2, 2_000, 'both calls');
  expect(outcomes).toEqual([
    'too-late: It took too long.',
    'too-late: A background worker of this page hung and was restarted.',
  ]);
  expect(workers.map(({ terminated }) => terminated)).toEqual([true]);
  ask(1_000);
  expect(workers.map(({ terminated }) => terminated)).toEqual([true, false]);
});

test('a stall of the whole machine is no timeout', async () => {
  const { clock, outcomes, ask } = setUp();
  const after = clock.after.bind(clock);
  vi.spyOn(clock, 'after').mockImplementationOnce((_, run) => after(60_000, run));
  ask(1_000);
  await clock.advance(60_100);
  expect(outcomes).toEqual([]);
});

test('a Worker that cannot start fails the call immediately', async () => {
  const { clock, workers, outcomes, ask } = setUp();
  ask(60_000);
  workers[0]!.dispatchEvent(new Event('error', { cancelable: true }));
  await clock.until(() => outcomes.length === 1, 1_000, 'the call');
  expect(outcomes).toEqual(['internal: A background worker of this page failed.']);
  ask(1_000);
  expect(workers.length).toBe(2);
});
