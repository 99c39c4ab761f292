/** Dark blue to sand, in even steps of lightness, so that it also works in greyscale. */
const scale = [
  [11, 32, 44],
  [15, 92, 104],
  [30, 157, 138],
  [140, 204, 150],
  [250, 232, 160],
] as const;

/** The colour for a fraction from 0 to 1. */
export function heatColourOf(share: number): readonly [number, number, number] {
  const position = Math.min(0.999_999, Math.max(0, share)) * (scale.length - 1);
  const [from, to] = [scale[Math.floor(position)]!, scale[Math.floor(position) + 1]!];
  const mix = (i: 0 | 1 | 2) =>
    Math.round(from[i] + (to[i] - from[i]) * (position - Math.floor(position)));
  return [mix(0), mix(1), mix(2)];
}
