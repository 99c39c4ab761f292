// Notices runs that have stopped making progress, before they yield a result to compare. Pure.
import type { IdentityId } from '../../../../lib/ids.ts';
import type { ComputedPart } from '../../../../protocol/contracts/ledger.ts';
import type { Finding } from '../../../../protocol/contracts/usage.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { median, pushBounded } from './robust-statistics.ts';

export interface ObservedRun {
  readonly donor: IdentityId;
  readonly range: Range;
  readonly finished: number;
}

const partsMin = 16;
const partsMax = 512;
/**
 * Progress is reported in batches, so the yardstick is the longest whole part. It assumes nothing
 * about how times are distributed.
 */
const longestFactor = 3;
/** A donor who gives a tenth of the time pauses nine times as long as an item took. */
const usualFactor = 12;
const overdueMsMin = 10_000;

export class OverdueRunDetector {
  readonly #parts: { readonly ms: number; readonly itemMs: number }[] = [];
  /** When each run was first seen at its current progress. */
  #since = new Map<string, number>();

  add({ range, tookMs, partial }: Pick<ComputedPart, 'range' | 'tookMs' | 'partial'>): void {
    if (!partial)
      pushBounded(this.#parts, { ms: tookMs, itemMs: tookMs / (range[1] - range[0]) }, partsMax);
  }

  observe(runs: readonly ObservedRun[], now: number): Finding[] {
    const keyOf = ({ donor, range, finished }: ObservedRun) => [donor, range, finished].join();
    this.#since = new Map(runs.map((run) => [keyOf(run), this.#since.get(keyOf(run)) ?? now]));
    if (this.#parts.length < partsMin) return [];
    const usualMs = Math.max(1, median(this.#parts.map(({ itemMs }) => itemMs)));
    const limitMs = Math.max(
      overdueMsMin,
      usualFactor * usualMs,
      ...this.#parts.map(({ ms }) => longestFactor * ms),
    );
    return runs.flatMap((run): Finding[] => {
      const {
        donor,
        range: [first, end],
        finished,
      } = run;
      const ms = now - this.#since.get(keyOf(run))!;
      if (ms < limitMs || first + finished >= end) return [];
      return [
        {
          donor,
          measure: 'time',
          than: 'elsewhere',
          factor: ms / usualMs,
          items: 1,
          range: [first + finished, end],
          ongoing: true,
          running: true,
        },
      ];
    });
  }
}
