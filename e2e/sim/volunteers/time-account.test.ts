import { expect, test } from 'vitest';
import type { Visit } from './population.ts';
import { timeAccountOf } from './time-account.ts';
import type { Attempt, VisitLog } from './visit-log.ts';

const log = (attempt: Partial<Attempt>, visit: Partial<Visit> = {}): VisitLog => ({
  visit: {
    profile: '',
    speed: 1,
    cores: 1,
    isLaptop: false,
    during: [0, 1_000],
    pauses: [],
    ...visit,
  },
  attempts: [{ item: 0, computing: [[0, 100]], endedAt: 100, isFinished: false, ...attempt }],
  runs: [],
});
const winner = log({ computing: [[500, 800]], endedAt: 800, isFinished: true });
const inUse: Partial<Visit> = { pauses: [{ kind: 'keyboard', during: [100, 1_000] }] };
const unended: Partial<Attempt> = { computing: [[0, Infinity]], endedAt: Infinity };

test.each([
  ['the owner returned', log({}, inUse)],
  ['the tab closed', log(unended, { during: [0, 100] })],
  ['the machine slept', log(unended, { pauses: [{ kind: 'sleep', during: [100, 1_000] }] })],
  ['paused, and finished elsewhere', log({ endedAt: 810 }, inUse)],
  ['paused, and dropped', log({ endedAt: 400 }, inUse)],
  ['stopped by the scheduler', log({})],
  ['duplicate', log({ computing: [[710, 810]], endedAt: 810 })],
  ['duplicate', log({ computing: [[710, 810]], endedAt: 810, isFinished: true })],
  ['result lost or late', log({ isFinished: true })],
])('names the cause of lost work: %s', (cause, loser) => {
  expect(timeAccountOf([loser, winner], 1, 1_000)).toMatchObject({
    useful: 300,
    [`lost: ${cause}`]: 100,
  });
});

test('an item that is not computed explains one idle core', () => {
  const taker = {
    ...winner,
    visit: { ...winner.visit, cores: 2 },
    runs: [
      { at: 450, count: 1 },
      { at: 800, count: 0 },
    ],
  };
  expect(timeAccountOf([log({ endedAt: 300 }, inUse), taker], 1, 900)).toMatchObject({
    'idle: items are paused or asleep': 200,
    'idle: items are waiting': 150,
    'starting or fetching': 50,
    'idle: the last items are running': 100 + 800,
    'idle: results are being read': 2 * 100,
  });
});
