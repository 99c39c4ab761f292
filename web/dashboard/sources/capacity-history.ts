// The network's offered and busy cores over the last hour and day, as means over fixed intervals.
// An interval in which this browser did not look has no entry, and is drawn as a gap. Pure.

export const capacitySpans = {
  hour: { intervalMs: 20_000, intervals: 180 },
  day: { intervalMs: 480_000, intervals: 180 },
} as const;
export type CapacitySpan = keyof typeof capacitySpans;

export interface Capacity {
  readonly cores: number;
  readonly busy: number;
}

export interface CapacityInterval extends Capacity {
  /** The interval's number, counted from 1970. */
  readonly index: number;
  readonly samples: number;
}

/** The intervals of each span, the oldest first. */
export type CapacityHistory = Readonly<Record<CapacitySpan, readonly CapacityInterval[]>>;

export const intervalIndexOf = (span: CapacitySpan, atMs: number): number =>
  Math.floor(atMs / capacitySpans[span].intervalMs);

/**
 * Returns the intervals of the span that ends at `nowMs`. Later ones are left out, because they are
 * from a clock that was set back.
 */
export function intervalsIn(
  history: CapacityHistory,
  span: CapacitySpan,
  nowMs: number,
): CapacityInterval[] {
  const last = intervalIndexOf(span, nowMs);
  return history[span].filter(
    ({ index }) => index <= last && index > last - capacitySpans[span].intervals,
  );
}

export function withCapacity(
  history: CapacityHistory,
  sample: Capacity,
  nowMs: number,
): CapacityHistory {
  const extended = (span: CapacitySpan) => {
    const index = intervalIndexOf(span, nowMs);
    const intervals = intervalsIn(history, span, nowMs);
    const before = intervals.at(-1)?.index === index ? intervals.pop() : undefined;
    const samples = (before?.samples ?? 0) + 1;
    const mean = (key: keyof Capacity) =>
      Math.round((100 * ((before?.[key] ?? 0) * (samples - 1) + sample[key])) / samples) / 100;
    return [...intervals, { index, samples, cores: mean('cores'), busy: mean('busy') }];
  };
  return { hour: extended('hour'), day: extended('day') };
}
