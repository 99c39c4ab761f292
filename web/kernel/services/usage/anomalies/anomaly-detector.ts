// Finds anomalies among a job's parts, without knowing anything about its program. Pure.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { IdentityId } from '../../../../lib/ids.ts';
import type { ResourceUsage } from '../../../../protocol/usage/resource-usage.ts';
import type { ComputedPart } from '../../../../protocol/contracts/ledger.ts';
import type { Finding, Measure } from '../../../../protocol/contracts/usage.ts';
import { CusumAlarm, type AlarmPair } from './cusum-alarm.ts';
import type { SeriesPoint } from './baseline.ts';
import { BinnedHistory } from './binned-history.ts';
import { NeighbourComparison } from './neighbour-comparison.ts';
import { median } from './robust-statistics.ts';
import { DonorSeries } from './donor-series.ts';

type Part = Pick<ComputedPart, 'by' | 'at' | 'range' | 'record' | 'partial' | 'tookMs'>;

const donorsMax = 256;
/** Machines differ. Only one that is this much slower than the others stands out. */
export const slowFactor = 3;
/** The time of a shorter part is mostly that of starting it. */
const partMsMin = 20;
/** A number takes 1 to 9 bytes depending on its size, which is not an anomaly. */
const outputBytesMin = 16;

const perItem = (
  amount: number | undefined,
  { calls }: ResourceUsage,
  min: number,
): number | undefined =>
  amount === undefined || !calls ? undefined : Math.max(amount / calls, min);

/** Undefined if the part has no value for the measure. */
const valueOf: Readonly<Record<Measure, (part: Part, used: ResourceUsage) => number | undefined>> =
  {
    time: ({ tookMs, range }) => (tookMs < partMsMin ? undefined : tookMs / (range[1] - range[0])),
    calls: (_, used) => perItem(used.systemCalls, used, 1),
    memory: (_, used) => used.memoryPeakBytes,
    output: (_, used) => perItem(used.outputBytes, used, outputBytesMin),
  };

interface Track {
  readonly measure: Measure;
  readonly neighbours: NeighbourComparison;
  readonly donors: Map<IdentityId, { readonly before: DonorSeries; readonly elsewhere: AlarmPair }>;
}

/** The persisted form of one donor's series. */
export interface SeriesHistory {
  readonly donor: IdentityId;
  readonly measure: Measure;
  readonly bins: readonly SeriesPoint[];
}

export class AnomalyDetector {
  readonly #tracks: Track[];

  constructor(measures: readonly Measure[], histories: readonly SeriesHistory[] = []) {
    this.#tracks = measures.map((measure) => ({
      measure,
      neighbours: new NeighbourComparison(),
      donors: new Map(
        histories
          .filter((one) => one.measure === measure)
          .map(({ donor, bins }) => [donor, alarmsFrom(bins)]),
      ),
    }));
  }

  histories(): SeriesHistory[] {
    return this.#tracks.flatMap(({ measure, donors }) =>
      [...donors].map(([donor, { before }]) => ({ donor, measure, bins: before.history.bins })),
    );
  }

  add(part: Part, used: ResourceUsage = {}): void {
    // Compared with a partial part, a complete one would look slow.
    if (part.partial) return;
    const { by, at, range, record } = part;
    for (const { measure, neighbours, donors } of this.#tracks) {
      const value = Math.log(valueOf[measure](part, used) ?? 0);
      if (!Number.isFinite(value)) continue;
      const donor = donors.get(by) ?? alarmsFrom([]);
      donors.delete(by);
      donors.set(by, donor);
      evictOldest(donors, donorsMax);
      donor.before.add({ range, record }, { at, value });
      neighbours.add({ donor: donor.elsewhere, range, record, value });
    }
  }

  findings(): Finding[] {
    return this.#tracks.flatMap((track) => [
      ...findingsOf(track, 'more'),
      ...(track.measure === 'time' ? [] : findingsOf(track, 'less')),
    ]);
  }
}

const alarmsFrom = (bins: readonly SeriesPoint[]) => ({
  before: new DonorSeries(new BinnedHistory([...bins])),
  elsewhere: { more: new CusumAlarm(), less: new CusumAlarm() },
});

function findingsOf({ measure, donors }: Track, side: keyof AlarmPair): Finding[] {
  const compared = (than: Finding['than']): Finding[] =>
    [...donors].flatMap(([donor, alarms]) => {
      const { episode, raised: ongoing } = alarms[than][side];
      const periodMs = than === 'before' ? alarms.before.periodMs : undefined;
      return episode
        ? [
            {
              donor,
              measure,
              than,
              factor: Math.exp(episode.deviation),
              items: episode.items,
              range: episode.range,
              ongoing,
              ...(periodMs !== undefined && { periodMs }),
            },
          ]
        : [];
    });
  const elsewhere = compared('elsewhere').filter(
    ({ factor }) => measure !== 'time' || factor >= slowFactor,
  );
  const before = compared('before').filter(
    ({ donor }) => !elsewhere.some((finding) => finding.donor === donor),
  );
  return [...elsewhere, ...mergeOverlapping(before)];
}

/**
 * Anomalies of several donors in the same range of the input are one finding, about the program.
 */
function mergeOverlapping(findings: readonly Finding[]): Finding[] {
  const groups: Finding[][] = [];
  for (const finding of findings.toSorted((a, b) => a.range[0] - b.range[0])) {
    const last = groups.at(-1);
    if (last?.some(({ range }) => range[1] > finding.range[0])) last.push(finding);
    else groups.push([finding]);
  }
  return groups.map((group) => ({
    ...group[0]!,
    ...(group.length > 1 && { donor: null }),
    factor: median(group.map(({ factor }) => factor)),
    items: group.reduce((sum, { items }) => sum + items, 0),
    range: [group[0]!.range[0], Math.max(...group.map(({ range }) => range[1]))],
    ongoing: group.some(({ ongoing }) => ongoing),
  }));
}
