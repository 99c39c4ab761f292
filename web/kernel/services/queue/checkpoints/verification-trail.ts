// Selects the earlier checkpoints of an item to retain, so that another donor can repeat the
// interval between two of them (rule 14). Pure.
import { intervalsMax } from '../../../../protocol/limits.ts';
import type { Checkpoint } from '../../../../protocol/checkpoints/checkpoint.ts';

/**
 * The checkpoints that lead to `head`, in order: the one that its author resumed from, if any, then
 * the author's own, evenly spaced. The spacing doubles as the item progresses, so a dropped
 * checkpoint is never needed again.
 */
export function trailOf(head: Checkpoint | undefined, all: readonly Checkpoint[]): Checkpoint[] {
  if (head?.since === undefined) return [];
  const { by, since } = head;
  const earlier = all.filter(({ step }) => step < head.step).toSorted((a, b) => a.step - b.step);
  const base = earlier.findLast((one) => one.by !== by && one.step <= since);
  let spacing = 1;
  while (spacing * intervalsMax <= head.step - since) spacing *= 2;
  const slotOf = ({ step }: Checkpoint) => Math.floor((step - since) / spacing);
  const own = earlier.filter((one) => one.by === by && one.since === since && slotOf(one) > 0);
  const spaced = own.filter((one, index) => index === 0 || slotOf(one) > slotOf(own[index - 1]!));
  return [...(base === undefined ? [] : [base]), ...spaced, head];
}
