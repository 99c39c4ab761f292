// Compares one machine's samples with its own past, after taking out trend and rhythm.
import type { Range } from '../../../protocol/schemas.ts';
import { Alarm, spreadMin, type Alarms } from './alarm.ts';
import { fitBaseline, type Curve, type Point } from './baseline.ts';
import { median, remember, spreadOf } from './robust.ts';

// All in samples.
const pastMax = 512;
const warmUp = 16;
const fitEveryMax = 64;
const levelFrom = 15;
const spreadFrom = 64;
/** A change that lasts this long is how things are now. */
const normalAfter = 24;

const hourMs = 3_600_000;
/** A daily rhythm is known after two days. Until then it is allowed for: it may move a value by this much in an hour. */
const learningMs = 48 * hourMs;
const driftPerHour = 0.25;

export class Series implements Alarms {
  readonly more = new Alarm();
  readonly less = new Alarm();
  /** Faulty samples too: until a rhythm is known, its peaks look like faults. */
  #past: (Point & { faulty?: true })[] = [];
  /** By how much the baseline has missed the latest samples. */
  readonly #errors: number[] = [];
  /** The same for samples that count towards an alarm. Nothing adapts to those yet, or a fault would hide itself. */
  readonly #doubtful: number[] = [];
  #baseline: Curve | undefined;
  #level = 0;
  #fitIn = warmUp / 2;

  constructor(private readonly fit: (points: readonly Point[]) => Curve = fitBaseline) {}

  add(range: Range, { at: said, value }: Point): void {
    // Clocks are set back now and then.
    const at = Math.max(said, this.#past.at(-1)?.at ?? said);
    remember(this.#past, { at, value }, pastMax);
    this.#fitIn--;
    if (this.#baseline !== undefined && !this.#judge(range, value - this.#baseline(at))) return;
    if (this.#fitIn <= 0) this.#refit();
    const calm = this.#past.slice(-levelFrom - normalAfter).filter(({ faulty }) => !faulty);
    this.#level = median(calm.slice(-levelFrom).map((point) => point.value - (this.#baseline?.(point.at) ?? 0)));
  }

  /** False while there is doubt. */
  #judge(range: Range, error: number): boolean {
    const alarms = [this.more, this.less];
    const wasRaised = alarms.some(({ raised }) => raised);
    if (this.#past.length > warmUp) {
      const [deviation, spread, drift] = [error - this.#level, spreadOf(this.#errors), this.#drift()];
      this.more.add(range, deviation - drift, spread, deviation);
      this.less.add(range, -deviation - drift, spread, deviation);
    }
    this.#doubtful.push(error);
    if (this.#doubtful.length >= normalAfter) this.#accept();
    else if (alarms.some(({ doubts }) => doubts)) return false;
    else if (wasRaised) for (const point of this.#past.slice(-this.#doubtful.length)) point.faulty = true;
    for (const each of this.#doubtful.splice(0)) if (!wasRaised) remember(this.#errors, each - this.#level, spreadFrom);
    return true;
  }

  /** How far an unknown rhythm can have moved since the level was taken. */
  #drift(): number {
    const { at } = this.#past.at(-1)!;
    const levelAt = this.#past.at(-1 - this.#doubtful.length - Math.ceil(levelFrom / 2))!.at;
    return at - this.#past[0]!.at < learningMs ? (driftPerHour * (at - levelAt)) / hourMs : 0;
  }

  /** If the change came as a step, the past is moved by as much, so that its rhythm is still of use. */
  #accept(): void {
    const [first, last] = [median(this.#doubtful.slice(0, 3)) - this.#level, median(this.#doubtful.slice(-3)) - this.#level];
    const step = Math.abs(first - last) < Math.abs(first) / 2 ? median(this.#doubtful) - this.#level : 0;
    this.#past = this.#past.map(({ at, value }, i, all) => ({ at, value: i < all.length - normalAfter ? value + step : value }));
    this.#fitIn = 0;
    this.more.end();
    this.less.end();
  }

  /** Twice, the second time without the faults and strays that the first one shows. */
  #refit(): void {
    const rough = this.fit(this.#past);
    const errors = this.#past.map(({ at, value }) => Math.abs(value - rough(at)));
    const most = 2 * Math.max(spreadOf(errors), spreadMin);
    const usual = this.#past.filter((_, i) => errors[i]! <= most);
    this.#baseline = usual.length === errors.length ? rough : this.fit(usual);
    this.#fitIn = Math.min(fitEveryMax, this.#past.length / 8);
  }
}
