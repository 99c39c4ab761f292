import type { ReactNode } from 'react';
import { plural } from '../../data/text/format.ts';
import { numberFormatFor } from '../formatting/numbers.ts';
import type { ChartData } from './chart-layout.ts';
import type { Distribution } from './histogram.ts';

export const histogramChartOf = ({ edges, counts }: Distribution, xLabel: string): ChartData => ({
  x: edges.slice(0, -1),
  xEnd: edges.at(-1)!,
  series: [{ name: 'items', y: counts, colour: '--tide', kind: 'bars' }],
  xLabel,
  yLabel: 'items',
  zero: true,
});

export function Statistics({
  of: { min, median, mean, max, count, infinite },
  format = numberFormatFor([min, median, mean, max]),
}: {
  of: Distribution;
  format?: ((value: number) => string) | undefined;
}): ReactNode {
  return (
    <span className="sm mute">
      min {format(min)} · median {format(median)} · mean {format(mean)} · max {format(max)} ·{' '}
      {plural(count, 'number')}
      {infinite > 0 ? `, without ${plural(infinite, 'infinite value')}` : ''}
    </span>
  );
}
