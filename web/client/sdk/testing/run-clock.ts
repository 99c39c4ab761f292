import { expect, onTestFinished, vi } from 'vitest';
import type { TestNetwork } from './test-network.ts';

const stepMs = 100;

/**
 * Advances virtual time until the test ends, for clients that also wait for real files, sockets or
 * modules. The test then fails if a kernel has reported a bug.
 */
export function runClock(net: TestNetwork): void {
  const ending = new AbortController();
  const run = async () => {
    while (!ending.signal.aborted) {
      await net.clock.advance(stepMs);
      await vi.dynamicImportSettled();
    }
  };
  const running = run();
  onTestFinished(async () => {
    ending.abort();
    await running;
    expect(net.tabs.flatMap(({ bugs }) => bugs)).toEqual([]);
  });
}
