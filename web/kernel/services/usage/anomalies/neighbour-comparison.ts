// Compares each part with the parts that other donors computed just before and after it in the
// input. That way no donor is blamed for items that get harder along the input, or for a cycle that
// all machines share.
import type { AlarmPair, SampledItems } from './cusum-alarm.ts';
import { median, middleValues, pushBounded, spreadOf } from './robust-statistics.ts';

const recentMax = 256;

interface Sample extends SampledItems {
  /** Each donor has its own pair of alarms, which also identifies it. */
  readonly donor: AlarmPair;
  readonly value: number;
}

export class NeighbourComparison {
  readonly #recent: Sample[] = [];
  /** Samples after which no other donor has computed anything yet. */
  #waiting: Sample[] = [];
  /** Differences between one sample of a donor and the next: how much items vary on one machine. */
  readonly #steps: number[] = [];

  add(sample: Sample): void {
    const last = this.#recent.findLast(({ donor }) => donor === sample.donor);
    if (last !== undefined)
      pushBounded(this.#steps, (sample.value - last.value) / Math.SQRT2, recentMax);
    pushBounded(this.#recent, sample, recentMax);
    this.#waiting = this.#waiting.filter(
      (earlier) => earlier.donor === sample.donor || !this.#judge(earlier),
    );
    if (!this.#judge(sample)) pushBounded(this.#waiting, sample, recentMax);
  }

  /** False if it is too early to say. */
  #judge(sample: Sample): boolean {
    const { donor, value } = sample;
    const [before, after] = [this.#nearest(sample, -1), this.#nearest(sample, 1)];
    if (after.length === 0) return false;
    // One side is enough only if the other donors were working at the same time, not long
    // afterwards.
    if (before.length === 0 && sample !== this.#recent.at(-1)) return true;
    const usual = [before, after].filter((side) => side.length > 0).flatMap(middleValues);
    const [spread, deviation] = [spreadOf(this.#steps), value - median([...before, ...after])];
    donor.more.add(sample, value - Math.max(...usual), spread, deviation);
    // With only two donors, reporting the higher one is enough.
    if (before.length > 1) donor.less.add(sample, Math.min(...usual) - value, spread, deviation);
    return true;
  }

  /** One value per other donor, so that a fast one has no more weight than the rest. */
  #nearest(sample: Sample, side: 1 | -1): number[] {
    const nearest = new Map<AlarmPair, { distance: number; value: number }>();
    for (const { donor, range, value } of this.#recent) {
      const distance = side * (range[0] - sample.range[0]);
      if (
        donor !== sample.donor &&
        distance >= 0 &&
        distance < (nearest.get(donor)?.distance ?? Infinity)
      )
        nearest.set(donor, { distance, value });
    }
    return [...nearest.values()].map(({ value }) => value);
  }
}
