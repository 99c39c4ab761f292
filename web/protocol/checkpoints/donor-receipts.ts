// Receipts credit the earlier donors of an item that moved: the last signed checkpoint of each
// donor's run. They are stored in the result object.
import { checkpointSchema, laneKeyOf, type Checkpoint } from './checkpoint.ts';
import { ancestryOf } from './run-ancestry.ts';
import { listOf } from '../schemas.ts';

/** For all items of a part together. Each costs its readers one signature check. */
export const receiptsMax = 256;
export const receiptsSchema = listOf(checkpointSchema, receiptsMax);

/**
 * The last checkpoints of the runs that lead to `head`, and `head` itself. In a checked job, others
 * compute the same item independently.
 */
export function receiptsOf(
  head: Checkpoint,
  ends: readonly Checkpoint[],
  isChecked: boolean,
): Checkpoint[] {
  const isInLane = (one: Checkpoint) =>
    laneKeyOf(one) === laneKeyOf(head) && (head.lane?.authors.includes(one.by) ?? true);
  const ofItem = ends.filter(({ item, round }) => item === head.item && round === head.round);
  if (!isChecked)
    return ancestryOf(head, ofItem).filter((one) => one === head || one.step < head.step);
  const until = head.since ?? (head.lane === undefined ? 0 : head.step - 1);
  return [...ofItem.filter((one) => one.step <= until && isInLane(one)), head];
}
