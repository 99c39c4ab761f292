// NumPy's `PyArrayMethod_StridedLoop`s that fill contiguous memory. Arithmetic on slices and on
// broadcast arrays calls them for every row, to fill its buffers.
import { itemBytesOf, word } from './memory';
import { areDisjoint } from './operands';

/** `memory.copy` is a call out of WebAssembly, which pays only for more bytes than this. */
const shortBytesMax: usize = 128;

export function copyItems(
  context: usize,
  args: usize,
  sizes: usize,
  _steps: usize,
  _data: usize,
): i32 {
  const bytes = word(sizes, 0) * itemBytesOf(word(word(context, 2), 0));
  const from = word(args, 0);
  const out = word(args, 1);
  if (bytes >= 16 && bytes <= shortBytesMax && areDisjoint(from, bytes, out, bytes)) {
    const last = bytes - 16;
    for (let at: usize = 0; at < last; at += 16) v128.store(out + at, v128.load(from + at));
    v128.store(out + last, v128.load(from + last));
  } else if (bytes === 8) store<u64>(out, load<u64>(from));
  else if (bytes > 0) memory.copy(out, from, bytes);
  return 0;
}

export function repeat32(
  _context: usize,
  args: usize,
  sizes: usize,
  _steps: usize,
  _data: usize,
): i32 {
  return inline.always(repeat<u32>(word(args, 0), word(args, 1), word(sizes, 0)));
}

export function repeat64(
  _context: usize,
  args: usize,
  sizes: usize,
  _steps: usize,
  _data: usize,
): i32 {
  return inline.always(repeat<u64>(word(args, 0), word(args, 1), word(sizes, 0)));
}

function repeat<T extends number>(from: usize, out: usize, count: usize): i32 {
  if (count === 0) return 0;
  const items = v128.load_splat<T>(from);
  const end = out + count * sizeof<T>();
  for (; end - out >= 32; out += 32) {
    v128.store(out, items);
    v128.store(out, items, 16);
  }
  for (; out !== end; out += sizeof<T>()) v128.store_lane<T>(out, items, 0);
  return 0;
}
