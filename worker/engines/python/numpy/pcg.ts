// PCG64, the generator of `default_rng`. NumPy's own calls another module to multiply 128 bits.
// A `generator` points to the state and the increment, and may hold the half of an earlier number.
import { word } from './memory';

/** The halves of the multiplier. */
const low: u64 = ((0x4385df64 as u64) << 32) | 0x9fccf645;
const high: u64 = ((0x2360ed05 as u64) << 32) | 0x1fc65da4;

/** The high half of a product of 64 bits by 64. */
function carryOf(x: u64): u64 {
  const cross = (x >> 32) * (low & 0xffffffff) + (((x & 0xffffffff) * (low & 0xffffffff)) >> 32);
  const middle = (x & 0xffffffff) * (low >> 32) + (cross & 0xffffffff);
  return (x >> 32) * (low >> 32) + (cross >> 32) + (middle >> 32);
}

function step(state: usize): u64 {
  const former = load<u64>(state);
  const increment = load<u64>(state, 16);
  const nextLow = former * low + increment;
  const carried = inline.always(carryOf(former)) + u64(nextLow < increment);
  const nextHigh = carried + former * high + load<u64>(state, 24) + load<u64>(state, 8) * low;
  store<u64>(state, nextLow);
  store<u64>(state, nextHigh, 8);
  return rotr(nextHigh ^ nextLow, nextHigh >> 58);
}

function toDouble(bits: u64): f64 {
  return ((bits >> 11) as i64 as f64) / 9007199254740992.0;
}

export function nextPcgUint64(generator: usize): u64 {
  return inline.always(step(word(generator, 0)));
}

export function nextPcgUint32(generator: usize): u32 {
  const hasHalf = word(generator, 1) !== 0;
  store<u32>(generator, u32(!hasHalf), 4);
  if (hasHalf) return word(generator, 2) as u32;
  const bits = inline.always(step(word(generator, 0)));
  store<u32>(generator, (bits >> 32) as u32, 8);
  return bits as u32;
}

export function nextPcgDouble(generator: usize): f64 {
  return toDouble(inline.always(step(word(generator, 0))));
}

export function fillFromPcg(generator: usize, count: usize, out: usize): void {
  const state = word(generator, 0);
  for (; count > 0; count--, out += 8) store<f64>(out, toDouble(inline.always(step(state))));
}
