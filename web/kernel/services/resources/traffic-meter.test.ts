import { expect, test } from 'vitest';
import { TrafficAllowance } from '../../../lib/traffic-allowance.ts';
import { memoryStorage } from '../../../platform/memory-storage.ts';
import { Scope } from '../../../platform/runtime/scope.ts';
import { seededRandom } from '../../testing/seeded-random.ts';
import { VirtualClock } from '../../testing/virtual-clock.ts';
import { TrafficMeter } from './traffic-meter.ts';

const MiB = 2 ** 20;

test("the day's traffic outlasts a crash in mid-transfer, and ends at midnight", async () => {
  const clock = new VirtualClock();
  const platform = { clock, storage: memoryStorage(seededRandom('traffic')) };
  const load = async () => {
    const traffic = new TrafficAllowance();
    const meter = new TrafficMeter(
      { scope: new Scope(clock), platform: platform as never, traffic },
      () => clock.wall(),
      () => undefined,
    );
    await meter.load();
    meter.start();
    return { meter, traffic };
  };
  const { traffic } = await load();
  for (let chunk = 0; chunk < 800; chunk++) {
    traffic.count('upload', MiB / 4);
    traffic.count('download', MiB / 40);
  }
  await clock.advance(1);
  const { meter } = await load();
  expect(meter.today().uploadMiB).toBeGreaterThanOrEqual(196);
  expect(meter.today().downloadMiB).toBeGreaterThanOrEqual(19);
  await clock.advance(86_400_000);
  expect(meter.today()).toEqual({ uploadMiB: 0, downloadMiB: 0 });
});
