import { expect, test } from 'vitest';
import { memoryStorage } from '../memory-storage.ts';
import { seededRandom } from '../../kernel/testing/seeded-random.ts';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { ExpiryClock } from './expiry-clock.ts';

const day = 86_400_000;

/** Starts anew on each of these days. Undefined: the site does not answer. */
async function timesOn(days: (number | undefined)[], storage = memoryStorage(seededRandom(''))) {
  const times = [];
  for (const today of days) {
    const clock = Object.assign(new VirtualClock(), { earliestWall: () => today && today * day });
    const expiryClock = new ExpiryClock({ clock, storage });
    await expiryClock.load();
    times.push(expiryClock.time() / day);
  }
  return times;
}

test.each([
  ['follows small steps', [10, 11, 12], [10, 11, 12]],
  ['waits three days after a jump', [10, 40, 41, 42, 43], [10, 10, 10, 10, 43]],
  ['forgets a jump that is undone', [10, 40, 11, 12], [10, 10, 11, 12]],
  ['waits on if a jump is only partly undone', [10, 70, 40, 41], [10, 10, 10, 10]],
  ['keeps up with a weekly visitor', [10, 17, 24, 31, 38, 45], [10, 10, 10, 10, 17, 24]],
  ['does not let one wrong date confirm another', [10, 375, 405, 11], [10, 10, 10, 11]],
  ['stands still without the site', [10, undefined, 11], [10, 10, 11]],
])('it %s', async (_, days, expected) => {
  expect(await timesOn(days)).toEqual(expected);
});

test('a jump is reported until it is undone', async () => {
  let today = 10;
  const clock = Object.assign(new VirtualClock(), { earliestWall: () => today * day });
  const expiryClock = new ExpiryClock({ clock, storage: memoryStorage(seededRandom('')) });
  await expiryClock.load();
  today = 40;
  expect(expiryClock.pendingJump()).toEqual({ from: 10 * day, to: 40 * day });
  today = 11;
  expect(expiryClock.pendingJump()).toBeUndefined();
});

test('data of an earlier format waits as after a jump', async () => {
  const storage = memoryStorage(seededRandom(''));
  await storage.write([{ table: 'jobs', key: 'a', value: new Uint8Array(1) }]);
  expect(await timesOn([40, 41, 42, 43], storage)).toEqual([0, 0, 0, 43]);
});
