// Derives from checkpoints which donors have computed each unfinished item, and for how long. Pure.
import { nameOf } from '../../../kernel/lib/identity/generated-names.ts';
import {
  computeTimeByDonor,
  type Checkpoint,
} from '../../../kernel/protocol/checkpoints/checkpoint.ts';
import type { ItemHistory } from '../../api/types.ts';

export function itemHistoriesOf(
  checkpoints: readonly Pick<Checkpoint, 'item' | 'round' | 'step' | 'by'>[],
): ItemHistory[] {
  const items = [...new Set(checkpoints.map(({ item }) => item))].toSorted((a, b) => a - b);
  return items.map((item) => {
    const all = checkpoints.filter((one) => one.item === item);
    const round = Math.max(...all.map((one) => one.round));
    const runs = computeTimeByDonor(all.filter((one) => one.round === round));
    return {
      item,
      runs: runs.map(({ by, ms }) => ({ identity: by, name: nameOf(by), ms })),
    };
  });
}
