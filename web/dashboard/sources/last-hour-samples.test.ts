import { expect, it } from 'vitest';
import {
  activityBoxesOf,
  samplesPerHour,
  activitySample,
  activitySampleMs,
  activityTotalsOf,
  withActivitySample,
  type ActivitySample,
} from './last-hour-samples.ts';

const state = (code: string, donating = true) =>
  ({ donating, reason: { code, sentence: '' } }) as never;

it('totals the last hour by activity and by reason for idling', () => {
  const samples = [
    activitySample(1.5, state('')),
    activitySample(0, state('in-use')),
    activitySample(0.001, state('cooling')),
    activitySample(0, state('shown')),
    activitySample(0, state('')),
    activitySample(0, state('', false)),
  ];
  expect(
    activityTotalsOf(samples).map(({ label, tone, ms }) => [label, tone, ms / activitySampleMs]),
  ).toEqual([
    ['in use by you', 'dusk', 2],
    ['computing', 'tide', 1],
    ['not idle long enough yet', 'dusk', 1],
    ['no work', 'mute', 1],
    ['not donating', 'none', 1],
  ]);
});

it('counts only the busy share of a sample as computing', () => {
  const totals = activityTotalsOf([activitySample(0.25, state(''))]);
  expect(totals.map(({ label, ms }) => [label, ms / activitySampleMs])).toEqual([
    ['short breaks', 0.75],
    ['computing', 0.25],
  ]);
});

it('holds one hour of samples, the newest last', () => {
  let hour: readonly ActivitySample[] = [];
  for (let i = 0; i < samplesPerHour + 5; i++)
    hour = withActivitySample(hour, {
      cores: i > samplesPerHour ? 1 : 0,
      reason: i > samplesPerHour ? '' : 'ready',
    });
  expect(hour).toHaveLength(samplesPerHour);
  expect(activityBoxesOf(hour).map(({ first, end }) => [first, end])).toEqual([
    [0, samplesPerHour - 4],
    [samplesPerHour - 4, samplesPerHour],
  ]);
  expect(activityBoxesOf(hour.slice(-2))).toEqual([
    { cores: 1, reason: '', first: samplesPerHour - 2, end: samplesPerHour },
  ]);
});
