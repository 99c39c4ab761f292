// Makes the cheapest merge that leaves a chain quick to restore.
import type { Sandbox } from '../../../../platform/ports.ts';
import { sparesFullState, type Chain, type Merge } from '../../../../protocol/checkpoints/chain.ts';

/**
 * Merges only the increments if possible. Most programs change the same pages again and again.
 * Their increments collapse into a small one, and the full state need not be uploaded again.
 */
export async function mergeChain(
  sandbox: Pick<Sandbox, 'mergeChunks'>,
  { chunks, before }: Chain,
): Promise<Merge | undefined> {
  const end = chunks.length;
  const increment = end > 2 ? await sandbox.mergeChunks?.(chunks, 1) : undefined;
  if (increment && sparesFullState(chunks, increment))
    return { before, from: 1, end, chunk: increment };
  const full = await sandbox.mergeChunks?.(chunks, 0);
  return full && { before, from: 0, end, chunk: full };
}
