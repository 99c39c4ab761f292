// The Mersenne Twister of `np.random`'s functions. Its state is 624 words and a position in them.

const length: u32 = 624;
const lag: u32 = 397;

function positionOf(state: usize): u32 {
  return load<u32>(state, 4 * length);
}

function twisted(current: v128, next: v128, far: v128): v128 {
  const joined = v128.bitselect(current, next, i32x4.splat(0x80000000));
  const isOdd = i32x4.shr_s(i32x4.shl(joined, 31), 31);
  return v128.xor(v128.xor(far, i32x4.shr_u(joined, 1)), v128.and(isOdd, i32x4.splat(0x9908b0df)));
}

/** Renews the words from `first` to before `end`. The words `next` and `far` bytes on enter each. */
function renew(state: usize, first: u32, end: u32, next: usize, far: usize): void {
  let at = state + 4 * first;
  for (const last = state + 4 * end - 16; at <= last; at += 16)
    v128.store(
      at,
      inline.always(twisted(v128.load(at), v128.load(at + next), v128.load(at + far))),
    );
  for (; at < state + 4 * end; at += 4) {
    const word = twisted(
      v128.load32_splat(at),
      v128.load32_splat(at + next),
      v128.load32_splat(at + far),
    );
    v128.store32_lane(at, word, 0);
  }
}

function refill(state: usize): void {
  renew(state, 0, length - lag, 4, 4 * lag);
  renew(state, length - lag, length - 1, 4, 4 * (lag - length));
  renew(state, length - 1, length, 4 * (1 - length), 4 * (lag - length));
  store<u32>(state, 0, 4 * length);
}

function tempered(y: v128): v128 {
  y = v128.xor(y, i32x4.shr_u(y, 11));
  y = v128.xor(y, v128.and(i32x4.shl(y, 7), i32x4.splat(0x9d2c5680)));
  y = v128.xor(y, v128.and(i32x4.shl(y, 15), i32x4.splat(0xefc60000)));
  return v128.xor(y, i32x4.shr_u(y, 18));
}

export function nextTwisterUint32(state: usize): u32 {
  if (positionOf(state) === length) refill(state);
  const position = positionOf(state);
  store<u32>(state, position + 1, 4 * length);
  let y = load<u32>(state + 4 * position);
  y ^= y >> 11;
  y ^= (y << 7) & 0x9d2c5680;
  y ^= (y << 15) & 0xefc60000;
  return y ^ (y >> 18);
}

export function nextTwisterUint64(state: usize): u64 {
  const high = nextTwisterUint32(state) as u64;
  return (high << 32) | (nextTwisterUint32(state) as u64);
}

export function nextTwisterDouble(state: usize): f64 {
  const high = (inline.always(nextTwisterUint32(state)) >> 5) as i64;
  const low = (inline.always(nextTwisterUint32(state)) >> 6) as i64;
  return (((high << 26) | low) as f64) / 9007199254740992.0;
}

export function fillFromTwister(state: usize, count: usize, out: usize): void {
  while (count > 0) {
    let position = positionOf(state);
    for (; count > 2 && position <= length - 4; count -= 2, position += 4, out += 16) {
      const words = inline.always(tempered(v128.load(state + 4 * position)));
      const high = i32x4.shr_u(i32x4.shuffle(words, words, 0, 2, 0, 2), 5);
      const low = i32x4.shr_u(i32x4.shuffle(words, words, 1, 3, 1, 3), 6);
      const first = f64x2.mul(f64x2.convert_low_i32x4_s(high), f64x2.splat(1.0 / 134217728.0));
      const second = f64x2.mul(
        f64x2.convert_low_i32x4_s(low),
        f64x2.splat(1.0 / 9007199254740992.0),
      );
      v128.store(out, f64x2.add(first, second));
    }
    store<u32>(state, position, 4 * length);
    store<f64>(out, nextTwisterDouble(state));
    count--;
    out += 8;
  }
}
