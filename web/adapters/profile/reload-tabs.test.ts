import { expect, test } from 'vitest';
import { createProfileReloader } from './reload-tabs.ts';

test('a change in one tab reloads every tab of the profile once', async () => {
  const loads: string[] = [];
  const name = 'one profile';
  const channels = ['a', 'b', 'c'].map((tab) => ({ tab, channel: new BroadcastChannel(name) }));
  const heard = new Promise<void>((resolve) => {
    const [first] = channels.map(({ tab, channel }) =>
      createProfileReloader(
        () => {
          loads.push(tab);
          if (loads.length === channels.length) resolve();
        },
        () => channel,
      ),
    );
    first!.moved();
  });
  await heard;
  expect(loads.toSorted()).toEqual(['a', 'b', 'c']);
  for (const { channel } of channels) channel.close();
});

test('without a BroadcastChannel only this tab reloads', () => {
  let loads = 0;
  createProfileReloader(
    () => loads++,
    () => undefined,
  ).moved();
  expect(loads).toBe(1);
});
