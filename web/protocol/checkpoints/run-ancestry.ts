// Finds the runs that a checkpoint builds on. After a double run, or a return to a local state, an
// item also has runs that led nowhere. Pure.
import type { Checkpoint } from './checkpoint.ts';

type RunEnd = Pick<Checkpoint, 'by' | 'step' | 'since'>;

/** The last checkpoints of the runs that lead to `head`, in order, and `head` itself. */
export function ancestryOf<One extends RunEnd>(head: One, ends: readonly One[]): One[] {
  const { by, since } = head;
  const inOrder = ends.toSorted((a, b) => a.step - b.step);
  if (since === undefined) return [...inOrder.filter(({ step }) => step < head.step), head];
  const earlier = inOrder.filter((one) => one.by !== by && (one.since ?? 0) < since);
  // If no run got as far, `head` began at a local state, which was never announced.
  const parent = earlier.find(({ step }) => step >= since) ?? earlier.at(-1);
  return parent === undefined ? [head] : [...ancestryOf(parent, ends), head];
}
