// Compares each part with the parts that other donors computed just before and behind it in the input. Items that get harder along the
// input, or a rhythm that all machines share, are then no fault of anybody's.
import type { Range } from '../../../protocol/schemas.ts';
import type { Alarms } from './alarm.ts';
import { median, middle, remember, spreadOf } from './robust.ts';

const recentMax = 256;

interface Sample {
  /** Each donor has a pair of its own, which also tells donors apart. */
  readonly donor: Alarms;
  readonly range: Range;
  readonly value: number;
}

export class Neighbours {
  readonly #recent: Sample[] = [];
  /** Samples behind which nobody else has computed anything yet. */
  #waiting: Sample[] = [];
  /** Differences between one sample of a donor and the next: how much items vary on one machine. */
  readonly #steps: number[] = [];

  add(sample: Sample): void {
    const last = this.#recent.findLast(({ donor }) => donor === sample.donor);
    if (last !== undefined) remember(this.#steps, (sample.value - last.value) / Math.SQRT2, recentMax);
    remember(this.#recent, sample, recentMax);
    this.#waiting = this.#waiting.filter((earlier) => earlier.donor === sample.donor || !this.#judge(earlier));
    if (!this.#judge(sample)) remember(this.#waiting, sample, recentMax);
  }

  /** False if it is too early to say. */
  #judge(sample: Sample): boolean {
    const { donor, range, value } = sample;
    const [before, behind] = [this.#nearest(sample, -1), this.#nearest(sample, 1)];
    if (behind.length === 0) return false;
    // One side will do only if the others were at work meanwhile, and did not come long after.
    if (before.length === 0 && sample !== this.#recent.at(-1)) return true;
    const usual = [before, behind].filter((side) => side.length > 0).flatMap(middle);
    const [spread, deviation] = [spreadOf(this.#steps), value - median([...before, ...behind])];
    donor.more.add(range, value - Math.max(...usual), spread, deviation);
    // Of only two donors, naming the higher one says it all.
    if (before.length > 1) donor.less.add(range, Math.min(...usual) - value, spread, deviation);
    return true;
  }

  /** One value of each other donor, so that a fast one has no more say than the rest. */
  #nearest(sample: Sample, side: 1 | -1): number[] {
    const nearest = new Map<Alarms, { distance: number; value: number }>();
    for (const { donor, range, value } of this.#recent) {
      const distance = side * (range[0] - sample.range[0]);
      if (donor !== sample.donor && distance >= 0 && distance < (nearest.get(donor)?.distance ?? Infinity))
        nearest.set(donor, { distance, value });
    }
    return [...nearest.values()].map(({ value }) => value);
  }
}
