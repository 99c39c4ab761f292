import { expect, test } from 'vitest';
import { identityId } from '../../../kernel/lib/ids.ts';
import { nameOf } from '../../../kernel/lib/identity/generated-names.ts';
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
