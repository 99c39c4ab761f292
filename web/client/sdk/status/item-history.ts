// Derives from checkpoints which donors have computed each unfinished item, and for how long. Pure.
import { nameOf } from '../../../lib/identity/generated-names.ts';
import { computeTimeByDonor, type Checkpoint } from '../../../protocol/checkpoints/checkpoint.ts';
import { ancestryOf } from '../../../protocol/checkpoints/run-ancestry.ts';
import type { ItemHistory } from '../../api/types.ts';

export function itemHistoriesOf(
  checkpoints: readonly Pick<Checkpoint, 'item' | 'round' | 'step' | 'by' | 'since'>[],
): ItemHistory[] {
  const items = [...new Set(checkpoints.map(({ item }) => item))].toSorted((a, b) => a - b);
  return items.map((item) => {
    const all = checkpoints.filter((one) => one.item === item);
    const round = Math.max(...all.map((one) => one.round));
    const ends = all.filter((one) => one.round === round);
    const chain = ancestryOf(
      ends.reduce((a, b) => (b.step > a.step ? b : a)),
      ends,
    );
    // A run counts up to the state from which the next one resumed.
    const runs = computeTimeByDonor(
      chain.map(({ by, step }, at) => ({ by, step: chain[at + 1]?.since ?? step })),
    );
    return {
      item,
      runs: runs.map(({ by, ms }) => ({ identity: by, name: nameOf(by), ms })),
    };
  });
}
