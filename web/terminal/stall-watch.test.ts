import { expect, test } from 'vitest';
import type { MemberStanding, Standing } from '../sdk/types.ts';
import { StallWatch } from './stall-watch.ts';

/** Checks every 30 s, with these numbers of finished items. */
async function messages(causes: readonly string[], finished: readonly number[], rest: Partial<Standing> = {}): Promise<string[]> {
  const watch = new StallWatch(async () => ({
    lentItems: 0,
    ...rest,
    members: causes.map((why) => ({ self: false, why }) as MemberStanding),
  }));
  const said = [];
  for (const [at, committed] of finished.entries()) {
    const progress = { items: 9, committed, failed: 0, running: 0, ratePerSecond: 0, etaSeconds: null };
    said.push(await watch.check({ state: 'running', progress }, at * 30_000));
  }
  return said.filter((message) => message !== undefined);
}

test('a stall is reported once, with its cause', async () => {
  expect(await messages(['No data.', 'No data.'], [1, 1, 1])).toEqual([expect.stringMatching(/They report: No data\.$/)]);
  expect(await messages([], [0, 0])).toEqual(['Waiting for a donor to join.']);
});

test('this group is not blamed for a job that runs in others', async () => {
  expect(await messages(['Busy.'], [1, 1, 1], { lentItems: 5 })).toEqual([]);
  expect(await messages([], [1, 1, 1], { homeGroup: 'Elm' })).toEqual(['Waiting for results from group Elm, which coordinates the job.']);
});

test('progress, a long item, and waiting for more input are not stalls', async () => {
  expect(await messages(['Busy.'], [1, 2, 3])).toEqual([]);
  expect(await messages(['Busy.', ''], [1, 1, 1])).toEqual([]);
  expect(await messages(['Idle.'], [9, 9, 9])).toEqual([]);
});
