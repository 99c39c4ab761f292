/** The size of a test tagged `@soak`: small enough for CI, or large under `npm run soak`. */
export const sized = <T>(sizes: { readonly ci: T; readonly soak: T }): T =>
  process.env['SOAK'] === undefined ? sizes.ci : sizes.soak;
