// Samples each donor's item total over time, as seen by this tab, in bounded memory.

export interface ThroughputSample {
  readonly atMs: number;
  readonly items: ReadonlyMap<string, number>;
}

export type ThroughputHistory = readonly ThroughputSample[];

export const samplesMax = 240;
const sampleIntervalMsMin = 900;

/**
 * Appends a sample. A full history drops every second sample, so it keeps its time span and loses
 * resolution.
 */
export function withSample(
  history: ThroughputHistory,
  sample: ThroughputSample,
): ThroughputHistory {
  const last = history.at(-1);
  if (last !== undefined && sample.atMs - last.atMs < sampleIntervalMsMin) return history;
  const grown = [...history, sample];
  return grown.length <= samplesMax
    ? grown
    : grown.filter((_, i) => i % 2 === 0 || i === grown.length - 1);
}

export interface RateLines {
  /** Seconds before the newest sample: ascending, 0 last. */
  readonly seconds: readonly number[];
  /** Items per second by donor, highest total first. The identity '' sums all other donors. */
  readonly lines: readonly { readonly identity: string; readonly rates: readonly number[] }[];
}

/** Rates between consecutive samples, for the top `namedMax` donors and for the rest combined. */
export function rateLines(history: ThroughputHistory, namedMax: number): RateLines {
  const last = history.at(-1);
  if (last === undefined || history.length < 2) return { seconds: [], lines: [] };
  const ranked = [...last.items].toSorted((a, b) => b[1] - a[1]).map(([identity]) => identity);
  const named = ranked.slice(0, namedMax);
  const rest = ranked.slice(namedMax);
  const of = (sample: ThroughputSample, identities: readonly string[]) =>
    identities.reduce((sum, each) => sum + (sample.items.get(each) ?? 0), 0);
  const ratesOf = (identities: readonly string[]) =>
    history.slice(1).map((sample, i) => {
      const before = history[i]!;
      return Math.max(
        0,
        ((of(sample, identities) - of(before, identities)) * 1_000) / (sample.atMs - before.atMs),
      );
    });
  return {
    seconds: history.slice(1).map(({ atMs }) => (atMs - last.atMs) / 1_000),
    lines: [
      ...named.map((identity) => ({ identity, rates: ratesOf([identity]) })),
      ...(rest.length === 0 ? [] : [{ identity: '', rates: ratesOf(rest) }]),
    ],
  };
}

/** Cumulative sums for a stacked area chart; the last line is the total. */
export function stacked(lines: RateLines['lines']): number[][] {
  const sums: number[][] = [];
  for (const { rates } of lines) sums.push(rates.map((rate, i) => rate + (sums.at(-1)?.[i] ?? 0)));
  return sums;
}
