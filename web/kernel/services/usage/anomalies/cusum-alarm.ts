// Decides when deviations in one direction are more than chance, by a cumulative sum (CUSUM).
// Values are logarithms, so a deviation is a factor.
import type { RecordId } from '../../../../lib/ids.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { median, pushBounded } from './robust-statistics.ts';

/** However steady a series is, a change of less than a third is not worth reporting. */
export const spreadMin = 0.18;
// In standard deviations. One sample adds at most 2.5, so it takes three to raise the alarm.
const allowance = 1.5;
const sampleMax = 4;
const threshold = 7;
/**
 * A slow part is committed in pieces, which can raise the alarm by themselves. Its items may just
 * have been hard, so an episode of fewer parts than this is forgotten when it ends.
 */
const partsMin = 3;

/** The items of a sample. Pieces of one part have the same `record`. */
export interface SampledItems {
  readonly range: Range;
  readonly record?: RecordId | undefined;
}

/** Samples that deviate together. */
class Episode {
  items = 0;
  range: [number, number] = [Infinity, 0];
  readonly #deviations: number[] = [];
  readonly #parts = new Set<RecordId | Range>();

  add({ range, record }: SampledItems, deviation: number): void {
    const [first, end] = range;
    if (!this.isConfirmed) this.#parts.add(record ?? range);
    this.items += end - first;
    this.range = [Math.min(this.range[0], first), Math.max(this.range[1], end)];
    pushBounded(this.#deviations, deviation, 64);
  }

  get isConfirmed(): boolean {
    return this.#parts.size >= partsMin;
  }

  get deviation(): number {
    return median(this.#deviations);
  }
}

export class CusumAlarm {
  /** The episode that raises it now, or else the latest confirmed one that did. */
  episode: Episode | undefined;
  #confirmed: Episode | undefined;
  #candidate = new Episode();
  #sum = 0;

  get raised(): boolean {
    return this.episode === this.#candidate;
  }

  /** Whether the latest samples count towards an alarm. */
  get isAccumulating(): boolean {
    return this.#sum > 0;
  }

  /**
   * `excess`: how far the sample is out in this alarm's direction. `deviation`: the figure to
   * report.
   */
  add(items: SampledItems, excess: number, spread: number, deviation: number): void {
    const step = Math.min(excess / Math.max(spread, spreadMin), sampleMax) - allowance;
    if (step > 0) this.#candidate.add(items, deviation);
    // Capped, so that a long episode ends as quickly as a short one.
    this.#sum = Math.min(this.#sum + step, threshold);
    if (this.#sum === threshold) this.episode = this.#candidate;
    else if (this.#sum <= 0) this.end();
  }

  end(): void {
    this.#sum = 0;
    if (this.episode?.isConfirmed) this.#confirmed = this.episode;
    this.episode = this.#confirmed;
    if (this.#candidate.items > 0) this.#candidate = new Episode();
  }
}

export interface AlarmPair {
  readonly more: CusumAlarm;
  readonly less: CusumAlarm;
}
