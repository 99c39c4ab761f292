// The elementwise loops that replace NumPy's, which Pyodide compiles without SIMD.
// numpy-loop-source.ts turns them into AssemblyScript. Each must give the bits of NumPy's own.

export interface Loop {
  /** The ufuncs that share it, separated by spaces. `cast` stands for conversions. */
  readonly ufuncs: string;
  /** This is an entry of `ufunc.types`, where `T` stands for each of `codes`. */
  readonly types: string;
  readonly codes: string;
  /**
   * The results for the vectors `x` and `y`, whose lanes have the type `T`. A comparison gives its
   * masks, and a conversion converts the low lanes. Helpers are in worker/engines/python/numpy.
   */
  readonly result: string;
  /** A function of reductions.ts, if a reduction is not to take the elements one by one. */
  readonly reduction?: string;
  /**
   * The sign bits of this vector are set where the `result`, a default integer, has wrapped. Without
   * a whole block, the loop of integer-loops.ts is faster, and runs instead.
   */
  readonly wrapped?: string;
}

const rows =
  (types: string) =>
  (ufuncs: string, codes: string, result: string, more?: Partial<Loop>): Loop => ({
    ufuncs,
    types,
    codes,
    result,
    ...more,
  });
const [unary, binary] = [rows('T->T'), rows('TT->T')];
const [test, comparison] = [rows('T->?'), rows('TT->?')];
const cast = (codes: string, to: string, result: string) => rows(`T->${to}`)('cast', codes, result);

export const loops: readonly Loop[] = [
  binary('add', 'fd', 'v128.add<T>(x, y)', { reduction: 'sumPairwise<T>' }),
  binary('add', 'D', 'v128.add<T>(x, y)', { reduction: 'decline' }),
  binary('add', 'Biq', 'v128.add<T>(x, y)'),
  binary('subtract', 'BiqfdD', 'v128.sub<T>(x, y)'),
  binary('multiply', 'ifd', 'v128.mul<T>(x, y)'),
  binary('multiply', 'D', 'complexProduct(x, y)'),
  binary('divide', 'fd', 'v128.div<T>(x, y)'),
  unary('square', 'fd', 'v128.mul<T>(x, x)'),
  unary('square', 'D', 'complexProduct(x, x)'),
  unary('sqrt', 'fd', 'v128.sqrt<T>(x)'),
  unary('negative', 'fd', 'v128.neg<T>(x)'),
  unary('absolute', 'fd', 'v128.abs<T>(x)'),
  unary('floor', 'fd', 'v128.floor<T>(x)'),
  unary('rint', 'fd', 'v128.nearest<T>(x)'),
  rows('T->d')('absolute', 'D', 'hypotenuse(x, y)'),

  binary('add', 'l', 'i32x4.add(x, y)', {
    wrapped: 'wrappedSum(x, y, result)',
    reduction: 'decline',
  }),
  binary('subtract', 'l', 'i32x4.sub(x, y)', { wrapped: 'wrappedSum(result, y, x)' }),
  binary('multiply', 'l', 'i32x4.mul(x, y)', { wrapped: 'wrappedProduct(x, y, result)' }),
  unary('square', 'l', 'i32x4.mul(x, x)', { wrapped: 'wrappedProduct(x, x, result)' }),

  binary('maximum', 'Bilfd', 'greater<T>(x, y)', { reduction: 'findGreatest<T>' }),
  binary('minimum', 'Bilfd', 'lesser<T>(x, y)', { reduction: 'findLeast<T>' }),

  comparison('less', 'Bilqfd', 'v128.lt<T>(x, y)'),
  comparison('less_equal', 'Bilqfd', 'v128.le<T>(x, y)'),
  comparison('greater', 'Bilqfd', 'v128.gt<T>(x, y)'),
  comparison('greater_equal', 'Bilqfd', 'v128.ge<T>(x, y)'),
  comparison('equal', 'Bilqfd', 'v128.eq<T>(x, y)'),
  comparison('not_equal', 'Bilqfd', 'v128.ne<T>(x, y)'),
  test('isnan', 'fd', 'v128.ne<T>(x, x)'),
  test('isfinite', 'fd', 'v128.lt<T>(v128.abs<T>(x), v128.splat<T>(Infinity))'),

  binary('logical_and bitwise_and multiply', '?', 'truth(i8x16.min_u(x, y))', {
    reduction: 'findAll',
  }),
  binary('logical_or bitwise_or add', '?', 'truth(v128.or(x, y))', { reduction: 'findAny' }),
  binary('logical_xor bitwise_xor not_equal', '?', 'v128.xor(truth(x), truth(y))'),
  unary('logical_not invert', '?', 'i8x16.sub_sat_u(i8x16.splat(1), x)'),
  binary('bitwise_and', 'Bilq', 'v128.and(x, y)'),
  binary('bitwise_or', 'Bilq', 'v128.or(x, y)'),
  binary('bitwise_xor', 'Bilq', 'v128.xor(x, y)'),

  // Only conversions that lose nothing, because `casting="same_value"` checks the others.
  cast('?', 'i', 'widenBytes(truth(x))'),
  cast('?', 'l', 'widenBytes(truth(x))'),
  cast('?', 'q', 'i64x2.extend_low_i32x4_u(widenBytes(truth(x)))'),
  cast('?', 'f', 'f32x4.convert_i32x4_s(widenBytes(truth(x)))'),
  cast('?', 'd', 'f64x2.convert_low_i32x4_s(widenBytes(truth(x)))'),
  cast('B', 'f', 'f32x4.convert_i32x4_s(widenBytes(x))'),
  cast('B', 'd', 'f64x2.convert_low_i32x4_s(widenBytes(x))'),
  cast('il', 'q', 'i64x2.extend_low_i32x4_s(x)'),
  cast('il', 'd', 'f64x2.convert_low_i32x4_s(x)'),
  cast('f', 'd', 'f64x2.promote_low_f32x4(x)'),
];
