// Noise for the logarithms of measurements, such as the times of items.
import { seededRandom } from './seeded-random.ts';

/** Returns normal noise in which one value in a hundred is an outlier of up to twenty times. */
export function noise(seed: string, samples: number, spread: number): number[] {
  const { fraction } = seededRandom(`${seed} noise`);
  const normal = () =>
    Math.sqrt(-2 * Math.log(1 - fraction())) * Math.cos(2 * Math.PI * fraction());
  return Array.from(
    { length: samples },
    () => spread * normal() + (fraction() < 0.01 ? 3 * fraction() : 0),
  );
}
