// Compares one machine's samples with its own past, after removing trend and periodic components.
import { CusumAlarm, spreadMin, type AlarmPair, type SampledItems } from './cusum-alarm.ts';
import { fitBaseline, type Baseline, type SeriesPoint } from './baseline.ts';
import { BinnedHistory } from './binned-history.ts';
import { median, pushBounded, spreadOf } from './robust-statistics.ts';

// All in samples.
const pastMax = 512;
const warmUp = 16;
const fitEveryMax = 64;
const levelFrom = 15;
const spreadFrom = 64;
/** A change that lasts this long is the new normal. */
const normalAfter = 24;
const batchSamples = 5;
/**
 * A fit looks back this many periods of the dominant cycle, so that it follows a changing one, but
 * at no fewer than `windowMin` points.
 */
const windowPeriods = 8;
const windowMin = 128;

const hourMs = 3_600_000;
/**
 * A daily cycle is known after two days. Until then it is allowed for: it may move a value by this
 * much in an hour.
 */
const learningMs = 48 * hourMs;
const driftPerHour = 0.25;

export class DonorSeries implements AlarmPair {
  readonly more = new CusumAlarm();
  readonly less = new CusumAlarm();
  /** Includes faulty samples: until a cycle is known, its peaks look like faults. */
  #past: (SeriesPoint & { faulty?: true })[] = [];
  /** By how much the baseline has missed the latest samples. */
  readonly #errors: number[] = [];
  /**
   * The same for samples that count towards an alarm. Nothing adapts to those yet, or a fault would
   * hide itself.
   */
  readonly #suspectErrors: number[] = [];
  /**
   * The latest deviations, whether or not they raised an alarm, and the medians of their batches.
   */
  readonly #batch: number[] = [];
  readonly #batchMedians: number[] = [];
  #baseline: Baseline | undefined;
  /**
   * Fitted to the history, while the samples in `#past` cover too short a time for a daily cycle.
   */
  #slow: { readonly baseline: Baseline; readonly until: number } | undefined;
  #level = 0;
  #samplesUntilFit = warmUp / 2;

  constructor(
    readonly history = new BinnedHistory(),
    private readonly fit: typeof fitBaseline = fitBaseline,
  ) {}

  /** The period of the dominant cycle, if one was found. */
  get periodMs(): number | undefined {
    return this.#baseline?.period;
  }

  add(items: SampledItems, { at: reportedAt, value }: SeriesPoint): void {
    // Clocks are set back now and then.
    const at = Math.max(reportedAt, this.#past.at(-1)?.at ?? reportedAt);
    pushBounded(this.#past, { at, value }, pastMax);
    this.history.add({ at, value });
    this.#samplesUntilFit--;
    if (this.#baseline !== undefined && !this.#judge(items, value - this.#baseline(at))) return;
    if (this.#samplesUntilFit <= 0) this.#refit();
    const calm = this.#past.slice(-levelFrom - normalAfter).filter(({ faulty }) => !faulty);
    this.#level = median(
      calm.slice(-levelFrom).map((point) => point.value - (this.#baseline?.(point.at) ?? 0)),
    );
  }

  /** Returns false while the samples count towards an alarm. */
  #judge(items: SampledItems, error: number): boolean {
    const alarms = [this.more, this.less];
    const wasRaised = alarms.some(({ raised }) => raised);
    if (this.#past.length > warmUp) {
      const [deviation, spread, drift] = [
        error - this.#level,
        Math.max(spreadOf(this.#errors), this.#longRunSpread()),
        this.#drift(),
      ];
      pushBounded(this.#batch, deviation, batchSamples);
      // A cycle that is still unknown would pass for noise.
      if (drift < spreadMin) pushBounded(this.#batchMedians, median(this.#batch), pastMax);
      this.more.add(items, deviation - drift, spread, deviation);
      this.less.add(items, -deviation - drift, spread, deviation);
    }
    this.#suspectErrors.push(error);
    if (this.#suspectErrors.length >= normalAfter) this.#accept();
    else if (alarms.some(({ isAccumulating: doubts }) => doubts)) return false;
    else if (wasRaised)
      for (const point of this.#past.slice(-this.#suspectErrors.length)) point.faulty = true;
    for (const each of this.#suspectErrors.splice(0))
      if (!wasRaised) pushBounded(this.#errors, each - this.#level, spreadFrom);
    return true;
  }

  /**
   * Machines are slow in bursts, so errors are correlated, and a sum of them strays further than
   * their spread suggests. This is the spread of independent errors whose batches would vary as
   * much (the method of batch means). The latest batches may be the fault in question.
   */
  #longRunSpread(): number {
    const earlier = this.#batchMedians.slice(
      0,
      Math.max(0, this.#batchMedians.length - this.#suspectErrors.length),
    );
    // The standard error of a median is 1.25 times that of a mean, and the level is such a median
    // too.
    return spreadOf(earlier) / (1.25 * Math.sqrt(1 / batchSamples + 1 / levelFrom));
  }

  /** How far an unknown cycle can have moved since the level was taken. */
  #drift(): number {
    const { at } = this.#past.at(-1)!;
    const levelAt = this.#past.at(-1 - this.#suspectErrors.length - Math.ceil(levelFrom / 2))!.at;
    return this.#slow === undefined && spanOf(this.#past) < learningMs
      ? (driftPerHour * (at - levelAt)) / hourMs
      : 0;
  }

  /**
   * If the change came as a step, the past is shifted by as much, so that its cycle remains usable.
   */
  #accept(): void {
    const [first, last] = [
      median(this.#suspectErrors.slice(0, 3)) - this.#level,
      median(this.#suspectErrors.slice(-3)) - this.#level,
    ];
    const step =
      Math.abs(first - last) < Math.abs(first) / 2 ? median(this.#suspectErrors) - this.#level : 0;
    this.#past = this.#past.map(({ at, value }, i, all) => ({
      at,
      value: i < all.length - normalAfter ? value + step : value,
    }));
    this.#samplesUntilFit = 0;
    this.more.end();
    this.less.end();
  }

  #refit(): void {
    const { bins } = this.history;
    const until = bins.at(-1)?.at ?? 0;
    if (spanOf(this.#past) >= learningMs || spanOf(bins) < learningMs || bins.length < 2 * warmUp)
      this.#slow = undefined;
    else if (this.#slow?.until !== until) this.#slow = { baseline: this.#robustFit(bins), until };
    const slow = this.#slow?.baseline;
    const fast = this.#robustFit(
      slow ? this.#past.map(({ at, value }) => ({ at, value: value - slow(at) })) : this.#past,
    );
    this.#baseline = slow
      ? Object.assign((at: number) => slow(at) + fast(at), { period: slow.period ?? fast.period })
      : fast;
    this.#samplesUntilFit = Math.min(fitEveryMax, this.#past.length / 8);
  }

  /**
   * Fits twice: the second time without the outliers that the first fit reveals, and within the
   * window that its dominant cycle sets.
   */
  #robustFit(points: readonly SeriesPoint[]): Baseline {
    const rough = this.fit(points);
    const errors = points.map(({ at, value }) => Math.abs(value - rough(at)));
    const errorMax = 2 * Math.max(spreadOf(errors), spreadMin);
    const from = points.at(-1)!.at - windowPeriods * (rough.period ?? Infinity);
    const usual = points.filter(
      ({ at }, i) => errors[i]! <= errorMax && (at >= from || i >= points.length - windowMin),
    );
    return usual.length === points.length ? rough : this.fit(usual);
  }
}

const spanOf = (points: readonly SeriesPoint[]): number =>
  (points.at(-1)?.at ?? 0) - (points[0]?.at ?? 0);
