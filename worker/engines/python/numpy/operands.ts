// Decides whether a generated loop may read an operand in blocks.
import { workspace } from './memory';

const blockBytesMax: usize = 128;

export function areDisjoint(a: usize, aBytes: usize, b: usize, bBytes: usize): bool {
  return a + aBytes <= b || b + bBytes <= a;
}

/**
 * Where the first block of the `index`th input is, or 0 if it must be read element by element: it
 * has gaps, or the contiguous output would overwrite it. A scalar is repeated to fill a block.
 */
export function firstBlock(
  index: usize,
  at: usize,
  step: usize,
  itemBytes: usize,
  out: usize,
  outStep: usize,
  count: usize,
): usize {
  if (step === itemBytes && at === out && step === outStep) return at;
  if (!areDisjoint(at, (count - 1) * step + itemBytes, out, count * outStep)) return 0;
  if (step !== 0) return step === itemBytes ? at : 0;
  const block = workspace() + index * blockBytesMax;
  const repeated = repeatItem(at, itemBytes);
  for (let offset: usize = 0; offset < blockBytesMax; offset += 16)
    v128.store(block + offset, repeated);
  return block;
}

function repeatItem(at: usize, bytes: usize): v128 {
  if (bytes === 8) return v128.load64_splat(at);
  if (bytes === 4) return v128.load32_splat(at);
  return bytes === 1 ? v128.load8_splat(at) : v128.load(at);
}
