// The long-term history of a series: one median per half hour, for two weeks. That is small enough
// to store, and long enough to show a daily cycle.
import type { SeriesPoint } from './baseline.ts';
import { median, pushBounded } from './robust-statistics.ts';

export const binMs = 1_800_000;
export const binsMax = 14 * 48;
const samplesPerBinMax = 2_048;

const binOf = ({ at }: SeriesPoint): number => Math.floor(at / binMs);

export class BinnedHistory {
  #open: SeriesPoint[] = [];

  /** `bins`: the closed bins, oldest first. */
  constructor(readonly bins: SeriesPoint[] = []) {}

  add(point: SeriesPoint): void {
    // After a reload, the latest parts are seen a second time.
    if (this.bins.length > 0 && binOf(point) <= binOf(this.bins.at(-1)!)) return;
    if (this.#open.length > 0 && binOf(point) > binOf(this.#open[0]!)) {
      pushBounded(
        this.bins,
        {
          at: median(this.#open.map(({ at }) => at)),
          value: median(this.#open.map(({ value }) => value)),
        },
        binsMax,
      );
      this.#open = [];
    }
    pushBounded(this.#open, point, samplesPerBinMax);
  }
}
