// Ranks the checkpoints that a run could resume from, and describes them for the executor. Pure.
import { nameOf } from '../../../../lib/identity/generated-names.ts';
import type { ObjectId } from '../../../../lib/ids.ts';
import { formatDurationLong } from '../../../../protocol/jobs/format-duration.ts';
import {
  computeTimeByDonor,
  laneKeyOf,
  objectsOf,
  type Checkpoint,
} from '../../../../protocol/checkpoints/checkpoint.ts';
import { receiptsOf } from '../../../../protocol/checkpoints/donor-receipts.ts';
import { checkpointsPerReplyMax } from '../../../../protocol/contracts/queue.ts';

export interface ResumePoint {
  readonly item: number;
  readonly step: number;
  readonly objects: ObjectId[];
  readonly history: string;
  readonly receipts: Checkpoint[];
}

/** For each item, the furthest first. Omits local ones whose author has uploaded as much since. */
export function rankCheckpoints(
  replicated: readonly Checkpoint[],
  local: readonly Checkpoint[],
): Checkpoint[] {
  const isUnsent = (one: Checkpoint) =>
    !replicated.some(
      (sent) =>
        sent.item === one.item &&
        sent.by === one.by &&
        laneKeyOf(sent) === laneKeyOf(one) &&
        sent.step >= one.step,
    );
  return [...replicated, ...local.filter(isUnsent)]
    .toSorted((a, b) => a.item - b.item || b.step - a.step)
    .slice(0, checkpointsPerReplyMax);
}

export function resumePointOf(
  head: Checkpoint,
  ends: readonly Checkpoint[],
  isChecked: boolean,
): ResumePoint {
  const receipts = receiptsOf(head, ends, isChecked);
  // A local checkpoint extends the run that its author's last upload seemed to end.
  if (receipts.at(-2)?.by === head.by) receipts.splice(-2, 1);
  const history = computeTimeByDonor(receipts)
    .map(({ by, ms }) => `${formatDurationLong(ms)} with ${nameOf(by)}`)
    .join(', ');
  return { item: head.item, step: head.step, objects: objectsOf(head), history, receipts };
}
