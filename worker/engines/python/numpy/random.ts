// Draws arrays of uniform numbers in one loop, where NumPy makes up to four calls for each number.
import { fillFromPcg } from './pcg';
import { fillFromTwister } from './twister';
import { dataOf, getSlot, sizeOf, Slot, slotAddress, typeOf, word } from './memory';

export { nextPcgDouble, nextPcgUint32, nextPcgUint64 } from './pcg';
export { nextTwisterDouble, nextTwisterUint32, nextTwisterUint64 } from './twister';

/** NumPy's `random_standard_uniform_fill`. `source` is a `bitgen_t`. */
export function fillUniform(source: usize, count: usize, out: usize): void {
  const state = word(source, 0);
  const next = word(source, 3);
  if (next === getSlot(Slot.PcgDouble)) fillFromPcg(state, count, out);
  else if (next === getSlot(Slot.TwisterDouble)) fillFromTwister(state, count, out);
  else for (; count > 0; count--, out += 8) store<f64>(out, call_indirect<f64>(next as u32, state));
}

/** `double_fill` of `numpy.random._common`. */
export function drawDoubles(
  sampler: usize,
  source: usize,
  size: usize,
  lock: usize,
  out: usize,
): usize {
  store<usize>(slotAddress(Slot.LatestSampler), sampler);
  if (sampler === getSlot(Slot.LegacyRandom) || sampler === getSlot(Slot.GeneratorRandom))
    sampler = getSlot(Slot.FillUniform);
  return call_indirect<usize>(getSlot(Slot.DrawDoubles) as u32, sampler, source, size, lock, out);
}

/** `cont` of the same module. Each parameter of a distribution comes with a name and a constraint. */
export function drawContinuous(
  sampler: usize,
  source: usize,
  size: usize,
  lock: usize,
  count: i32,
  a: usize,
  aName: usize,
  aRule: i32,
  b: usize,
  bName: usize,
  bRule: i32,
  c: usize,
  cName: usize,
  cRule: i32,
  out: usize,
): usize {
  store<usize>(slotAddress(Slot.LatestSampler), sampler);
  const isUniform =
    sampler === getSlot(Slot.LegacyUniform) || sampler === getSlot(Slot.GeneratorUniform);
  const float = getSlot(Slot.PythonFloat);
  const hasFloats = typeOf(a) === float && typeOf(b) === float;
  if (isUniform && size !== getSlot(Slot.PythonNone) && hasFloats && floatOf(b) > 0)
    return stretch(
      drawDoubles(getSlot(Slot.FillUniform), source, size, lock, out),
      floatOf(a),
      floatOf(b),
    );
  return call_indirect<usize>(
    getSlot(Slot.DrawContinuous) as u32,
    sampler,
    source,
    size,
    lock,
    count,
    a,
    aName,
    aRule,
    b,
    bName,
    bRule,
    c,
    cName,
    cRule,
    out,
  );
}

function floatOf(object: usize): f64 {
  return load<f64>(object, 8);
}

function stretch(array: usize, low: f64, range: f64): usize {
  if (array === 0) return 0;
  for (let at = dataOf(array), end = at + 8 * sizeOf(array); at !== end; at += 8)
    store<f64>(at, low + range * load<f64>(at));
  return array;
}
