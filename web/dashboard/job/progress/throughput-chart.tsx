import { useEffect } from 'react';
import { useStore } from 'zustand';
import { createStore } from 'zustand/vanilla';
import type { Overview } from '../../../client/api/types.ts';
import { colourOf, Plot } from '../../charts/figures.tsx';
import { useLabelOf } from '../../shell/use-label-of.ts';
import { rate, formatWholeSeconds } from '../../../data/text/format.ts';
import { rateLines, stacked, withSample, type ThroughputHistory } from './throughput-history.ts';

/** Histories of the jobs viewed in this tab, so that a chart survives navigating away and back. */
const histories = createStore<ReadonlyMap<string, ThroughputHistory>>(() => new Map());
const jobsMax = 16;
export const namedDonorsMax = 5;
const noHistory: ThroughputHistory = [];

/** Adds a sample for each new overview. */
export function useThroughputHistory(job: string, overview: Overview | null): ThroughputHistory {
  useEffect(() => {
    if (overview === null) return;
    const items = new Map(
      overview.contributors.map((each) => [each.identity as string, each.items]),
    );
    histories.setState((all) => {
      const others = [...all].filter(([id]) => id !== job).slice(1 - jobsMax);
      return new Map([
        ...others,
        [job, withSample(all.get(job) ?? noHistory, { atMs: performance.now(), items })],
      ]);
    }, true);
  }, [job, overview]);
  return useStore(histories, (all) => all.get(job) ?? noHistory);
}

/** Items per second, as stacked areas for the top donors. */
export function ThroughputChart({
  history,
  ended,
}: {
  history: ThroughputHistory;
  ended: boolean;
}) {
  const labelOf = useLabelOf();
  const { seconds, lines } = rateLines(history, namedDonorsMax);
  if (seconds.length < 3)
    return (
      <p className="spark-empty mute sm">
        {ended
          ? 'This tab saw too little of the job to draw a chart.'
          : 'A chart appears here after a few seconds of work.'}
      </p>
    );
  const sums = stacked(lines);
  const top = sums.at(-1) ?? [];
  const name = (identity: string) => (identity === '' ? 'others' : labelOf(identity));
  return (
    <Plot
      label={`Items per second over ${formatWholeSeconds(-(seconds[0] ?? 0) * 1_000)}, at most ${rate(Math.max(...top))}: ${lines.map(({ identity, rates }) => `${name(identity)} ${rate(rates.at(-1) ?? 0)} ${ended ? 'at the end' : 'now'}`).join(', ')}`}
      x={seconds}
      // Largest sum first, so that each smaller area is drawn on top.
      series={sums
        .map((y, i) => ({
          name: name(lines[i]!.identity),
          y,
          colour: colourOf(i),
          kind: 'area' as const,
        }))
        .toReversed()}
      xLabel={ended ? 'before the end' : 'ago'}
      yLabel="items per second"
      height={150}
      zero
      formatX={(x) => (x === 0 ? (ended ? 'the end' : 'now') : formatWholeSeconds(-x * 1_000))}
    />
  );
}
