// Random choices derived from one seed.
import { seededRandom } from '../../web/kernel/testing/seeded-random.ts';

export class SeededRng {
  readonly #random;

  constructor(seed: string) {
    this.#random = seededRandom(seed);
  }

  /** In [0, 1). */
  fraction(): number {
    return this.#random.fraction();
  }

  chance(probability: number): boolean {
    return this.fraction() < probability;
  }

  /** An integer in [low, high]. */
  int(low: number, high: number): number {
    return low + Math.floor(this.fraction() * (high - low + 1));
  }

  pick<T>(list: readonly T[]): T {
    return list[this.int(0, list.length - 1)]!;
  }

  shuffled<T>(list: readonly T[]): T[] {
    const left = [...list];
    return list.map(() => left.splice(this.int(0, left.length - 1), 1)[0]!);
  }

  /** Samples `count` distinct integers below `all`, in random order. */
  sample(all: number, count: number): number[] {
    const numbers = Array.from({ length: all }, (_, i) => i);
    for (let i = 0; i < count; i++) {
      const other = this.int(i, all - 1);
      [numbers[i], numbers[other]] = [numbers[other]!, numbers[i]!];
    }
    return numbers.slice(0, count);
  }

  /** Heavy-tailed (Pareto, exponent 1.3): usually near 0, occasionally up to `max`. */
  heavyTail(max: number): number {
    return Math.min(max, 0.05 * (Math.pow(1 - this.fraction(), -1 / 1.3) - 1));
  }

  exponential(mean: number): number {
    return -mean * Math.log(1 - this.fraction());
  }

  /** By the Box-Muller transform. */
  logNormal(median: number, sigma: number): number {
    const normal = Math.sqrt(this.exponential(2)) * Math.cos(2 * Math.PI * this.fraction());
    return median * Math.exp(sigma * normal);
  }

  weibull(median: number, shape: number): number {
    return median * (this.exponential(1) / Math.LN2) ** (1 / shape);
  }

  hex(digits: number): string {
    return Array.from({ length: digits }, () => this.int(0, 15).toString(16)).join('');
  }
}
