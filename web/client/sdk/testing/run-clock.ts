import { expect, onTestFinished, vi } from 'vitest';
import { callSemaphore } from '../lib/call-semaphore.ts';
import type { TestNetwork } from './test-network.ts';

const stepMs = 100;

/**
 * Advances virtual time until the test ends, for clients that also wait for real files, sockets or
 * modules. The test then fails if a kernel has reported a bug. Work that advances the clock by
 * itself must go through the returned function, or time could run backwards.
 */
export function runClock(net: TestNetwork): <T>(work: () => Promise<T>) => Promise<T> {
  const turns = callSemaphore(1);
  const ending = new AbortController();
  const run = async () => {
    while (!ending.signal.aborted) {
      await turns.run(() => net.clock.advance(stepMs));
      await vi.dynamicImportSettled();
    }
  };
  const running = run();
  onTestFinished(async () => {
    ending.abort();
    await running;
    expect(net.tabs.flatMap(({ bugs }) => bugs)).toEqual([]);
  });
  return (work) => turns.run(work);
}
