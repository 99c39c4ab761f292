// Notices when an app's calls fail more often than they used to. Failures are counts, so this is a
// cumulative sum of binomial log-likelihood ratios. Pure.
import type { Finding } from '../../../../protocol/contracts/usage.ts';
import type { Range } from '../../../../protocol/schemas.ts';

/** The alarm is tuned to odds of failure this many times the usual ones. */
const oddsRatio = 10;
/** At the usual rate, at most one false alarm in e^14 calls: about a million. */
const threshold = 14;
/** Counted on top of the real ones, so that a short past without failures proves little. */
const priorFailures = 3;
/** Keeps an alarm from outlasting its cause by more than about 150 calls. */
const rateMin = 0.01;

interface Tally {
  calls: number;
  failures: number;
}

interface Episode extends Tally {
  /** From the first sample with a failure to the latest. */
  readonly range: [number, number];
  readonly usualRate: number;
}

export class FailureRate {
  /** Excludes the episodes that raised the alarm, so that lasting failures never become normal. */
  readonly #usual: Tally = { calls: priorFailures, failures: priorFailures };
  #candidate: Episode | undefined;
  #reported: Episode | undefined;
  #sum = 0;

  add([first, end]: Range, failures: number): void {
    const episode = (this.#candidate ??= {
      calls: 0,
      failures: 0,
      range: [first, end],
      usualRate: Math.max(this.#usual.failures / this.#usual.calls, rateMin),
    });
    episode.calls += end - first;
    episode.failures += failures;
    if (failures > 0) episode.range[1] = end;
    const step =
      failures * Math.log(oddsRatio) -
      (end - first) * Math.log(1 + episode.usualRate * (oddsRatio - 1));
    this.#sum = Math.min(Math.max(this.#sum + step, 0), threshold);
    if (this.#sum === threshold) this.#reported = episode;
    if (this.#sum > 0) return;
    this.#candidate = undefined;
    if (episode === this.#reported) return;
    this.#usual.calls += episode.calls;
    this.#usual.failures += episode.failures;
  }

  /** Every keeper runs the same calls, so the finding names no donor. */
  findings(): Finding[] {
    if (this.#reported === undefined) return [];
    const { failures, range, usualRate } = this.#reported;
    return [
      {
        donor: null,
        measure: 'failures',
        than: 'before',
        factor: failures / (range[1] - range[0]) / usualRate,
        items: failures,
        range: [...range],
        ongoing: this.#reported === this.#candidate,
      },
    ];
  }
}
