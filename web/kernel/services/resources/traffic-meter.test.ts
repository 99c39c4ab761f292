import { expect, test } from 'vitest';
import { success } from '../../lib/outcome.ts';
import { memoryStorage } from '../../memory-storage.ts';
import { Scope } from '../../runtime/scope.ts';
import { seededRandom } from '../../testing/seeded-random.ts';
import { VirtualClock } from '../../testing/virtual-clock.ts';
import type { LinkBytes } from './daily-traffic.ts';
import { TrafficMeter } from './traffic-meter.ts';

test("adds up the day's traffic across polls, reopened links and reloads, until midnight", async () => {
  const clock = new VirtualClock();
  let links: LinkBytes[] = [];
  const scope = new Scope(clock);
  const context = {
    scope,
    platform: { clock, storage: memoryStorage(seededRandom('traffic')) },
    watch: () => () => undefined,
    ask: async () => success({ body: { links } }),
  };
  let changes = 0;
  const load = async () => {
    const loaded = new TrafficMeter(
      context as never,
      () => clock.wall(),
      () => changes++,
    );
    await loaded.load();
    return loaded;
  };
  const meter = await load();
  meter.start();
  for (const [openedAt, up, down] of [
    [1, 1, 10],
    [1, 3, 30],
    [1, 3, 30],
    [2, 4, 40],
  ] as const) {
    links = [{ peer: 'a', openedAt, bytesOut: up * 2 ** 20, bytesIn: down * 2 ** 20 }];
    await clock.advance(10_000);
  }
  await scope.close();
  expect(changes).toBe(3);
  expect((await load()).today()).toEqual({ uploadMiB: 7, downloadMiB: 70 });
  await clock.advance(86_400_000);
  expect(meter.today()).toEqual({ uploadMiB: 0, downloadMiB: 0 });
});
