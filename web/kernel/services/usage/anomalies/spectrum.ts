// The maximum entropy spectrum of evenly spaced values. It finds a periodic component in fewer
// cycles than a periodogram needs.

/**
 * Burg's method: the coefficients, 1 first, of the filter that predicts the values best, forwards
 * and backwards.
 */
function burg(values: readonly number[], order: number): number[] {
  const [forward, backward] = [Float64Array.from(values), Float64Array.from(values)];
  let filter = [1];
  for (let m = 1; m <= order; m++) {
    let [cross, energy] = [0, 0];
    for (let i = m; i < values.length; i++) {
      cross += forward[i]! * backward[i - 1]!;
      energy += forward[i]! ** 2 + backward[i - 1]! ** 2;
    }
    if (energy === 0) break;
    const reflection = (-2 * cross) / energy;
    for (let i = values.length - 1; i >= m; i--) {
      backward[i] = backward[i - 1]! + reflection * forward[i]!;
      forward[i]! += reflection * backward[i - 1]!;
    }
    filter = [...filter, 0].map(
      (coefficient, i, before) => coefficient + reflection * before[m - i]!,
    );
  }
  return filter;
}

/**
 * The peaks of the spectrum, the highest first, in cycles over all the values and to half a cycle.
 */
export function spectralPeaks(values: readonly number[]): number[] {
  const filter = burg(values, Math.min(32, values.length >> 2));
  const power = values.map((_, halfCycles) => {
    const angle = (Math.PI * halfCycles) / values.length;
    let [real, imaginary] = [0, 0];
    for (let lag = 0; lag < filter.length; lag++) {
      real += filter[lag]! * Math.cos(angle * lag);
      imaginary += filter[lag]! * Math.sin(angle * lag);
    }
    return 1 / (real ** 2 + imaginary ** 2);
  });
  return [...power.keys()]
    .filter((i) => power[i]! > (power[i - 1] ?? 0) && power[i]! >= (power[i + 1] ?? 0))
    .toSorted((a, b) => power[b]! - power[a]!)
    .map((halfCycles) => halfCycles / 2);
}
