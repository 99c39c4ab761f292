// Products of float vectors and matrices, with SIMD. The order of the additions depends only on
// shapes and strides, and no operation is fused or relaxed, so all browsers compute the same bits.
// Strides are in bytes, and negative ones wrap around.
import { word, workspace } from './memory';

/** A tile of the result has four rows of two vectors, which fit in any processor's registers. */
const tileRows: usize = 4;
const tileRowBytes: usize = 32;
const tileBytes: usize = tileRows * tileRowBytes;
/** The right factor is copied in panels of this size, which fit in the second-level cache. */
const panelDepth: usize = 256;
const panelRowBytes: usize = 1024;
/** The length of a partial sum in a dot product. Partial sums are added in 64 bits. */
const partialLength: usize = 1024;

/** NumPy's `PyArray_DotFunc`. */
export function dotFloat32(
  a: usize,
  aStep: usize,
  b: usize,
  bStep: usize,
  out: usize,
  length: usize,
  _array: usize,
): void {
  store<f32>(out, dot<f32>(a, aStep, b, bStep, length) as f32);
}

export function dotFloat64(
  a: usize,
  aStep: usize,
  b: usize,
  bStep: usize,
  out: usize,
  length: usize,
  _array: usize,
): void {
  store<f64>(out, dot<f64>(a, aStep, b, bStep, length));
}

/** NumPy's `PyUFuncGenericFunction`, for the signature (n,k),(k,m)->(n,m). */
export function matmulFloat32(args: usize, sizes: usize, steps: usize, _data: usize): void {
  matmul<f32>(args, sizes, steps);
}

export function matmulFloat64(args: usize, sizes: usize, steps: usize, _data: usize): void {
  matmul<f64>(args, sizes, steps);
}

// Exported so that they are not inlined: browsers optimise a function only between its calls.
export function tileFloat32(left: usize, right: usize, depth: usize, tile: usize): void {
  multiplyTile<f32>(left, right, depth, tile);
}

export function tileFloat64(left: usize, right: usize, depth: usize, tile: usize): void {
  multiplyTile<f64>(left, right, depth, tile);
}

function matmul<T extends number>(args: usize, sizes: usize, steps: usize): void {
  const rows = word(sizes, 1);
  const depth = word(sizes, 2);
  const columns = word(sizes, 3);
  for (let i: usize = 0; i < word(sizes, 0); i++) {
    const a = word(args, 0) + i * word(steps, 0);
    const b = word(args, 1) + i * word(steps, 1);
    const out = word(args, 2) + i * word(steps, 2);
    if (columns === 1) {
      vectorByMatrix<T>(
        b,
        word(steps, 5),
        a,
        word(steps, 4),
        word(steps, 3),
        out,
        word(steps, 7),
        depth,
        rows,
      );
    } else if (rows < tileRows || depth === 0) {
      for (let row: usize = 0; row < rows; row++)
        vectorByMatrix<T>(
          a + row * word(steps, 3),
          word(steps, 4),
          b,
          word(steps, 5),
          word(steps, 6),
          out + row * word(steps, 7),
          word(steps, 8),
          depth,
          columns,
        );
    } else {
      matrixByMatrix<T>(a, b, out, sizes, steps);
    }
  }
}

function dot<T extends number>(a: usize, aStep: usize, b: usize, bStep: usize, length: usize): f64 {
  const size = sizeof<T>();
  const group: usize = 64 / sizeof<T>();
  let sum: f64 = 0;
  while (aStep === size && bStep === size && length >= group) {
    const count = min(length, partialLength) & ~(group - 1);
    let s0 = i32x4.splat(0),
      s1 = s0,
      s2 = s0,
      s3 = s0;
    for (const end = a + count * size; a < end; a += 64, b += 64) {
      s0 = multiplyAdd<T>(s0, v128.load(a), v128.load(b));
      s1 = multiplyAdd<T>(s1, v128.load(a, 16), v128.load(b, 16));
      s2 = multiplyAdd<T>(s2, v128.load(a, 32), v128.load(b, 32));
      s3 = multiplyAdd<T>(s3, v128.load(a, 48), v128.load(b, 48));
    }
    v128.store(workspace(), v128.add<T>(v128.add<T>(s0, s1), v128.add<T>(s2, s3)));
    for (let lane: usize = 0; lane < 16; lane += size) sum += load<T>(workspace() + lane) as f64;
    length -= count;
  }
  for (; length > 0; length--, a += aStep, b += bStep) sum += (load<T>(a) * load<T>(b)) as f64;
  return sum;
}

function vectorByMatrix<T extends number>(
  vector: usize,
  vectorStep: usize,
  matrix: usize,
  rowStep: usize,
  columnStep: usize,
  out: usize,
  outStep: usize,
  depth: usize,
  columns: usize,
): void {
  const size = sizeof<T>();
  // Where rows are contiguous, adding them up reads the memory in order.
  const bytes =
    columnStep === size && outStep === size && columns >= 16 ? (columns * size) & ~15 : 0;
  if (bytes > 0) {
    memory.fill(out, 0, bytes);
    for (let k: usize = 0; k < depth; k++) {
      const factor = v128.load_splat<T>(vector + k * vectorStep);
      const row = matrix + k * rowStep;
      for (let at: usize = 0; at < bytes; at += 16)
        v128.store(out + at, multiplyAdd<T>(v128.load(out + at), factor, v128.load(row + at)));
    }
  }
  for (let column = bytes / size; column < columns; column++)
    store<T>(
      out + column * outStep,
      dot<T>(vector, vectorStep, matrix + column * columnStep, rowStep, depth) as T,
    );
}

/** The blocking of Goto and van de Geijn: both factors are copied in the order of their use. */
function matrixByMatrix<T extends number>(
  a: usize,
  b: usize,
  out: usize,
  sizes: usize,
  steps: usize,
): void {
  const rows = word(sizes, 1);
  const columns = word(sizes, 3);
  const tileColumns = tileRowBytes / sizeof<T>();
  const panelColumns = panelRowBytes / sizeof<T>();
  const tile = workspace();
  const strip = tile + tileBytes;
  const panel = strip + panelDepth * tileRows * sizeof<T>();

  for (let k: usize = 0; k < word(sizes, 2); k += panelDepth) {
    const depth = min(word(sizes, 2) - k, panelDepth);
    for (let first: usize = 0; first < columns; first += panelColumns) {
      const end = min(columns, first + panelColumns);
      for (let column = first; column < end; column += tileColumns) {
        const from = b + k * word(steps, 5) + column * word(steps, 6);
        const to = panel + (column - first) * depth * sizeof<T>();
        pack<T>(to, tileColumns, from, word(steps, 6), end - column, word(steps, 5), depth);
      }
      for (let row: usize = 0; row < rows; row += tileRows) {
        const from = a + row * word(steps, 3) + k * word(steps, 4);
        pack<T>(strip, tileRows, from, word(steps, 3), rows - row, word(steps, 4), depth);
        for (let column = first; column < end; column += tileColumns) {
          const right = panel + (column - first) * depth * sizeof<T>();
          if (sizeof<T>() === 4) tileFloat32(strip, right, depth, tile);
          else tileFloat64(strip, right, depth, tile);
          const to = out + row * word(steps, 7) + column * word(steps, 8);
          unpack<T>(
            tile,
            to,
            steps,
            min(rows - row, tileRows),
            min(end - column, tileColumns),
            k > 0,
          );
        }
      }
    }
  }
}

/** Interleaves `width` lines of `depth` elements. Lines beyond the `remaining` ones are zero. */
function pack<T extends number>(
  to: usize,
  width: usize,
  from: usize,
  lineStep: usize,
  remaining: usize,
  step: usize,
  depth: usize,
): void {
  const toStep = width * sizeof<T>();
  if (remaining < width) memory.fill(to, 0, depth * toStep);
  for (let line: usize = 0; line < min(width, remaining); line++) {
    let source = from + line * lineStep;
    const end = to + depth * toStep;
    for (let target = to + line * sizeof<T>(); target < end; target += toStep, source += step)
      store<T>(target, load<T>(source));
  }
}

function unpack<T extends number>(
  tile: usize,
  out: usize,
  steps: usize,
  rows: usize,
  columns: usize,
  adds: bool,
): void {
  const rowStep = word(steps, 7);
  const columnStep = word(steps, 8);
  for (let row: usize = 0; row < rows; row++) {
    for (let column: usize = 0; column < columns; column++) {
      const at = out + row * rowStep + column * columnStep;
      const value = load<T>(tile + row * tileRowBytes + column * sizeof<T>());
      store<T>(at, adds ? ((load<T>(at) + value) as T) : value);
    }
  }
}

function multiplyTile<T extends number>(
  left: usize,
  right: usize,
  depth: usize,
  tile: usize,
): void {
  const zero = i32x4.splat(0);
  let a0 = zero,
    a1 = zero,
    b0 = zero,
    b1 = zero,
    c0 = zero,
    c1 = zero,
    d0 = zero,
    d1 = zero;
  const end = right + depth * tileRowBytes;
  do {
    const low = v128.load(right);
    const high = v128.load(right, 16);
    let factor = v128.load_splat<T>(left);
    a0 = multiplyAdd<T>(a0, factor, low);
    a1 = multiplyAdd<T>(a1, factor, high);
    factor = v128.load_splat<T>(left, sizeof<T>());
    b0 = multiplyAdd<T>(b0, factor, low);
    b1 = multiplyAdd<T>(b1, factor, high);
    factor = v128.load_splat<T>(left, 2 * sizeof<T>());
    c0 = multiplyAdd<T>(c0, factor, low);
    c1 = multiplyAdd<T>(c1, factor, high);
    factor = v128.load_splat<T>(left, 3 * sizeof<T>());
    d0 = multiplyAdd<T>(d0, factor, low);
    d1 = multiplyAdd<T>(d1, factor, high);
    left += tileRows * sizeof<T>();
    right += tileRowBytes;
  } while (right < end);
  v128.store(tile, a0);
  v128.store(tile, a1, 16);
  v128.store(tile, b0, 32);
  v128.store(tile, b1, 48);
  v128.store(tile, c0, 64);
  v128.store(tile, c1, 80);
  v128.store(tile, d0, 96);
  v128.store(tile, d1, 112);
}

function multiplyAdd<T>(sum: v128, x: v128, y: v128): v128 {
  return v128.add<T>(sum, v128.mul<T>(x, y));
}
