import { expect, it } from 'vitest';
import { boxesOf, hourMoments, moment, momentMs, stretchesOf, withMoment, type Moment } from './last-hour.ts';

const state = (code: string, donating = true) => ({ donating, reason: { code, sentence: '' } }) as never;

it('totals the last hour by activity and by reason for idling', () => {
  const said = [
    moment(1.5, state('')),
    moment(0, state('in-use')),
    moment(0.001, state('cooling')),
    moment(0, state('shown')),
    moment(0, state('')),
    moment(0, state('', false)),
  ];
  expect(stretchesOf(said).map(({ label, tone, ms }) => [label, tone, ms / momentMs])).toEqual([
    ['in use by you', 'dusk', 2],
    ['computing', 'tide', 1],
    ['not idle long enough yet', 'dusk', 1],
    ['no work', 'mute', 1],
    ['not donating', 'none', 1],
  ]);
});

it('holds one hour of samples, the newest last', () => {
  let hour: readonly Moment[] = [];
  for (let i = 0; i < hourMoments + 5; i++)
    hour = withMoment(hour, { cores: i > hourMoments ? 1 : 0, why: i > hourMoments ? '' : 'ready' });
  expect(hour).toHaveLength(hourMoments);
  expect(boxesOf(hour).map(({ first, end }) => [first, end])).toEqual([
    [0, hourMoments - 4],
    [hourMoments - 4, hourMoments],
  ]);
  expect(boxesOf(hour.slice(-2))).toEqual([{ cores: 1, why: '', first: hourMoments - 2, end: hourMoments }]);
});
