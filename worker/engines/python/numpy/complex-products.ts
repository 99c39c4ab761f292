// Computes products of complex matrices as real ones, with SIMD: a·b = re(a)·b + im(a)·(i·b). Terms
// are rounded and added just as in NumPy's own loop, so jobs that began with that keep their
// answers. `T` is the type of a real part. Strides are in bytes, and negative ones wrap around.
import { word, workspace } from './memory';

/** A tile of the result is four vectors of one row. */
const tileBytes: usize = 64;
/** A panel has this many rows of b, each followed by i·b. It fits in the first-level cache. */
const panelDepth: usize = 128;
/** With fewer rows or columns than this, copying panels does not pay. */
const tiledSizeMin: usize = 4;

/** NumPy's `PyUFuncGenericFunction`, for the signature (n,k),(k,m)->(n,m). */
export function matmulComplex64(args: usize, sizes: usize, steps: usize, _data: usize): void {
  matmul<f32>(args, sizes, steps);
}

export function matmulComplex128(args: usize, sizes: usize, steps: usize, _data: usize): void {
  matmul<f64>(args, sizes, steps);
}

// The tile functions are exported so that they are not inlined: browsers optimise a function only
// between its calls.
export function tileComplex64(
  a: usize,
  step: usize,
  panel: usize,
  depth: usize,
  tile: usize,
): void {
  addToTile<f32>(a, step, panel, depth, tile);
}

export function tileComplex128(
  a: usize,
  step: usize,
  panel: usize,
  depth: usize,
  tile: usize,
): void {
  addToTile<f64>(a, step, panel, depth, tile);
}

function matmul<T extends number>(args: usize, sizes: usize, steps: usize): void {
  const isTiled = min(word(sizes, 1), word(sizes, 3)) >= tiledSizeMin && word(sizes, 2) > 0;
  for (let i: usize = 0; i < word(sizes, 0); i++) {
    const a = word(args, 0) + i * word(steps, 0);
    const b = word(args, 1) + i * word(steps, 1);
    const out = word(args, 2) + i * word(steps, 2);
    if (isTiled) byTiles<T>(a, b, out, sizes, steps);
    else byElements<T>(a, b, out, sizes, steps);
  }
}

function byElements<T extends number>(
  a: usize,
  b: usize,
  out: usize,
  sizes: usize,
  steps: usize,
): void {
  const aStep = word(steps, 4);
  const bStep = word(steps, 5);
  for (let row: usize = 0; row < word(sizes, 1); row++) {
    for (let column: usize = 0; column < word(sizes, 3); column++) {
      let x = a + row * word(steps, 3);
      let y = b + column * word(steps, 6);
      let real = 0 as T;
      let imaginary = 0 as T;
      for (let left = word(sizes, 2); left > 0; left--, x += aStep, y += bStep) {
        real = (real + (re<T>(x) * re<T>(y) - im<T>(x) * im<T>(y))) as T;
        imaginary = (imaginary + (re<T>(x) * im<T>(y) + im<T>(x) * re<T>(y))) as T;
      }
      put<T>(out + row * word(steps, 7) + column * word(steps, 8), real, imaginary);
    }
  }
}

function byTiles<T extends number>(
  a: usize,
  b: usize,
  out: usize,
  sizes: usize,
  steps: usize,
): void {
  const size: usize = 2 * sizeof<T>();
  const tile = workspace();
  const panel = tile + tileBytes;
  for (let k: usize = 0; k < word(sizes, 2); k += panelDepth) {
    const depth = min(word(sizes, 2) - k, panelDepth);
    for (let column: usize = 0; column < word(sizes, 3); column += tileBytes / size) {
      const width = min(word(sizes, 3) - column, tileBytes / size);
      pack<T>(panel, b + k * word(steps, 5) + column * word(steps, 6), steps, width, depth);
      for (let row: usize = 0; row < word(sizes, 1); row++) {
        const from = a + row * word(steps, 3) + k * word(steps, 4);
        const to = out + row * word(steps, 7) + column * word(steps, 8);
        for (let at = tile; at < panel; at += 16) v128.store(at, i32x4.splat(0));
        if (k > 0) copy<T>(tile, size, to, word(steps, 8), width);
        if (sizeof<T>() === 4) tileComplex64(from, word(steps, 4), panel, depth, tile);
        else tileComplex128(from, word(steps, 4), panel, depth, tile);
        copy<T>(to, word(steps, 8), tile, size, width);
      }
    }
  }
}

/**
 * Copies a part of b into a panel. Columns beyond `width` repeat the last one, and their results
 * are dropped.
 */
function pack<T extends number>(
  panel: usize,
  b: usize,
  steps: usize,
  width: usize,
  depth: usize,
): void {
  const size: usize = 2 * sizeof<T>();
  for (let k: usize = 0; k < depth; k++) {
    for (let column: usize = 0; column < tileBytes / size; column++) {
      const from = b + k * word(steps, 5) + min(column, width - 1) * word(steps, 6);
      const to = panel + 2 * k * tileBytes + column * size;
      const imaginary = im<T>(from);
      put<T>(to, re<T>(from), imaginary);
      // NumPy subtracts instead, which keeps the sign of a NaN.
      put<T>(to + tileBytes, isNaN(imaginary) ? imaginary : (-imaginary as T), re<T>(from));
    }
  }
}

function addToTile<T>(a: usize, step: usize, panel: usize, depth: usize, tile: usize): void {
  let s0 = v128.load(tile);
  let s1 = v128.load(tile, 16);
  let s2 = v128.load(tile, 32);
  let s3 = v128.load(tile, 48);
  for (; depth > 0; depth--, a += step, panel += 2 * tileBytes) {
    const x = v128.load_splat<T>(a);
    const y = v128.load_splat<T>(a, sizeof<T>());
    s0 = addTerm<T>(s0, x, v128.load(panel), y, v128.load(panel, 64));
    s1 = addTerm<T>(s1, x, v128.load(panel, 16), y, v128.load(panel, 80));
    s2 = addTerm<T>(s2, x, v128.load(panel, 32), y, v128.load(panel, 96));
    s3 = addTerm<T>(s3, x, v128.load(panel, 48), y, v128.load(panel, 112));
  }
  v128.store(tile, s0);
  v128.store(tile, s1, 16);
  v128.store(tile, s2, 32);
  v128.store(tile, s3, 48);
}

function addTerm<T>(sum: v128, real: v128, b: v128, imaginary: v128, ib: v128): v128 {
  return v128.add<T>(sum, v128.add<T>(v128.mul<T>(real, b), v128.mul<T>(imaginary, ib)));
}

function copy<T extends number>(
  to: usize,
  toStep: usize,
  from: usize,
  step: usize,
  count: usize,
): void {
  for (; count > 0; count--, to += toStep, from += step) put<T>(to, re<T>(from), im<T>(from));
}

function re<T extends number>(at: usize): T {
  return load<T>(at);
}

function im<T extends number>(at: usize): T {
  return load<T>(at, sizeof<T>());
}

function put<T extends number>(at: usize, real: T, imaginary: T): void {
  store<T>(at, real);
  store<T>(at, imaginary, sizeof<T>());
}
