import { expect, it } from 'vitest';
import type { Running } from '../../../../protocol/contracts/executor.ts';
import { Scope } from '../../../../platform/runtime/scope.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { executorContract } from '../../../../protocol/contracts/executor.ts';
import { CoreLeases } from './core-leases.ts';

function setUp(cores: number, shareOfTime: number) {
  const clock = new VirtualClock();
  const leased = new Set<number>();
  const ask = async (operation: unknown, { lease }: { lease: number }) =>
    operation === executorContract.leaseCore ? leased.add(lease) : leased.delete(lease);
  const leases = new CoreLeases({ scope: new Scope(clock), platform: { clock }, ask } as never);
  leases.limit(cores, shareOfTime);
  /** Runs concurrent calls of 100 ms each, and returns when each one ended. */
  const run = (calls: number) => {
    const start = clock.now();
    const call = async () => {
      await leases.use(() => new Promise<void>((resolve) => void clock.after(100, resolve)));
      return clock.now() - start;
    };
    return clock.finish(Promise.all(Array.from({ length: calls }, call)));
  };
  return { clock, leases, leased, run };
}

it("runs calls in order, within the donor's cores and share of time", async () => {
  expect(await setUp(2, 25).run(5)).toEqual([100, 100, 500, 500, 900]);
});

it('returns cores when the limit drops, and still ends queued calls with none allowed', async () => {
  const { leases, leased, run } = setUp(3, 100);
  await run(3);
  leases.limit(2, 100);
  expect(leased.size).toBe(2);
  leases.limit(0, 100);
  expect([await run(2), leased.size]).toEqual([[100, 200], 0]);
});

it.each([
  [['waiting', 'running'], 10_000],
  [['waiting'], 900],
])('returns an idle core, while the runs of jobs are %j, after %i ms', async (phases, ms) => {
  const { clock, leases, leased, run } = setUp(1, 100);
  await run(1);
  leases.setRuns(phases.map((phase) => ({ phase }) as Running));
  await clock.advance(ms - 1);
  expect(leased.size).toBe(1);
  await clock.advance(1);
  expect(leased.size).toBe(0);
});
