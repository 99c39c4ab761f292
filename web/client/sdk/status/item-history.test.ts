import { expect, test } from 'vitest';
import { identityId } from '../../../lib/ids.ts';
import { nameOf } from '../../../lib/identity/generated-names.ts';
import { itemHistoriesOf } from './item-history.ts';

test('lists the time that each donor spent on an item in its latest round', () => {
  const [otter, crow] = [identityId('a'.repeat(64)), identityId('b'.repeat(64))];
  const minutes = (by: typeof otter, step: number, item: number, round = 0) => ({
    by,
    step: step * 60_000,
    item,
    round,
  });
  expect(
    itemHistoriesOf([
      minutes(crow, 52, 3),
      minutes(otter, 12, 3),
      minutes(otter, 1, 0, 1),
      minutes(crow, 90, 0),
    ]),
  ).toEqual([
    { item: 0, runs: [{ identity: otter, name: nameOf(otter), ms: 60_000 }] },
    {
      item: 3,
      runs: [
        { identity: otter, name: nameOf(otter), ms: 12 * 60_000 },
        { identity: crow, name: nameOf(crow), ms: 40 * 60_000 },
      ],
    },
  ]);
});

test.each([
  ['a run that led nowhere', ['a 0 60', 'b 10 22'], ['a 60']],
  ['what a donor repeated after its successor began', ['a 0 36', 'b 30 90'], ['a 30', 'b 60']],
  ['nothing of a local state', ['a 0 10', 'b 45 55', 'a 55 70'], ['a 45', 'b 10', 'a 15']],
])('leaves out %s', (_, ends, expected) => {
  const checkpoints = ends.map((end) => {
    const [name, since, step] = end.split(' ');
    const by = identityId(name!.repeat(64));
    return { by, since: Number(since), step: Number(step), item: 0, round: 0 };
  });
  const { runs } = itemHistoriesOf(checkpoints)[0]!;
  expect(runs.map(({ identity, ms }) => `${identity[0]} ${ms}`)).toEqual(expected);
});
