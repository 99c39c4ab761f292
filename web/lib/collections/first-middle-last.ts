/** First, middle and last of [0, n), each once. */
export const firstMiddleLast = (n: number): number[] =>
  [...new Set([0, Math.floor((n - 1) / 2), n - 1])].filter((i) => i >= 0);
