import { describe, expect, it, vi } from 'vitest';
import { failure, success } from '../../../lib/outcome.ts';
import type { Kernel } from '../../../kernel/kernel.ts';
import { seededRandom } from '../../../kernel/testing/seeded-random.ts';
import { VirtualClock } from '../../../kernel/testing/virtual-clock.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { deferred } from '../lib/deferred.ts';
import { PageKernel } from './page-kernel.ts';
import { testBus } from '../testing/test-bus.ts';

const kernel = (stopped: () => void) =>
  ({ bus: testBus({}), stop: async () => stopped() }) as unknown as Kernel;

function pageKernel() {
  const clock = new VirtualClock();
  const errors: string[] = [];
  return {
    clock,
    errors,
    page: new PageKernel(clock, seededRandom('page'), {} as never, (message) =>
      errors.push(message),
    ),
  };
}

describe('PageKernel', () => {
  it('becomes ready after a timeout without a server, and notifies listeners of each restart', async () => {
    const { clock, page } = pageKernel();
    const told: unknown[] = [];
    const stopped: number[] = [];
    page.onKernel((bus) => told.push(bus));
    expect(() => page.bus()).toThrow('await lull.ready first');
    await page.run(async () => success(kernel(() => stopped.push(1))));
    await clock.finish(page.started);
    await page.run(async () => success(kernel(() => stopped.push(2))));
    expect([told.length, stopped]).toEqual([2, [1]]);
    await page.stop();
    expect(stopped).toEqual([1, 2]);
  });

  it('holds requests during a restart, and resends unanswered ones to the next kernel', async () => {
    const { page } = pageKernel();
    const asked: string[] = [];
    const answering = (name: string, answer: () => unknown) => {
      const drop = () => {
        asked.push(name);
        return answer();
      };
      return success({
        bus: testBus({ 'blocks banObjects': drop }),
        stop: async () => undefined,
      } as unknown as Kernel);
    };
    const ask = () => page.bus().ask(blocksContract.banObjects, { ids: [] });
    const [unanswered, begun] = [deferred<unknown>(), deferred<void>()];
    await page.run(async () => answering('first', () => unanswered.promise));
    const before = ask();
    const next = page.run(async () => {
      await begun.promise;
      return answering('second', () => ({}));
    });
    await vi.waitFor(() => expect(asked).toEqual(['first']));
    unanswered.reject(new Error('Unknown service "blocks".'));
    const meanwhile = ask();
    begun.resolve();
    expect([await next, await before, await meanwhile]).toMatchObject([
      true,
      { ok: true },
      { ok: true },
    ]);
    expect(asked).toEqual(['first', 'second', 'second']);
  });

  it('fails waiting requests with the cause if no kernel can start', async () => {
    const { page } = pageKernel();
    await page.run(async () => success(kernel(() => undefined)));
    await page.run(async () => failure('storage', 'The disk is gone.'));
    expect(await page.bus().ask(blocksContract.banObjects, { ids: [] })).toMatchObject({
      fault: { message: 'The disk is gone.' },
    });
  });

  it('retries a start that times out, a limited number of times', async () => {
    const { errors, page } = pageKernel();
    let starts = 0;
    const slow = (times: number) => async () =>
      starts++ < times
        ? failure('too-late', 'The service "blocks" did not start within 20 s.')
        : success(kernel(() => undefined));
    await page.run(slow(2));
    expect([starts, errors]).toEqual([3, []]);
    expect(page.bus()).toBeDefined();
    starts = 0;
    await page.run(slow(99));
    expect([starts, errors]).toEqual([4, ['The service "blocks" did not start within 20 s.']]);
  });

  it('reports an exception during start, and can start again afterwards', async () => {
    const { errors, page } = pageKernel();
    expect(await page.run(() => Promise.reject(new Error('no IndexedDB')))).toBe(false);
    expect(errors).toEqual(['Lull could not start: no IndexedDB']);
    await expect(page.started).rejects.toMatchObject({ code: 'internal' });
    expect(await page.run(async () => success(kernel(() => undefined)))).toBe(true);
    expect(page.bus()).toBeDefined();
  });
});
