// Draws speed-up over donors as an SVG. Its background is transparent, and its colours work on both
// light and dark pages.
import { efficiencyOf, speedUpOf, type ScalingFigure } from './scenario.ts';

const ink = '#747c86';
const series = [
  { itemSeconds: 1, colour: '#2f7de1', labelOffset: [-10, -10] },
  { itemSeconds: 30, colour: '#c9620a', labelOffset: [10, 19] },
] as const;
const ticks = [10, 100, 1_000, 10_000];

const x = (donors: number) => Math.round(120 + 160 * Math.log10(donors / 10));
const y = (speedUp: number) => Math.round(320 - 88 * Math.log10(speedUp / 10));
const format = (value: number) =>
  value.toLocaleString('en', { maximumFractionDigits: value < 10 ? 1 : 0 }).replace(',', ' ');

const text = (left: number, top: number, content: string, anchor = 'start', colour: string = ink) =>
  `<text x="${left}" y="${top}" text-anchor="${anchor}" fill="${colour}">${content}</text>`;
const marker = (
  left: number,
  top: number,
  method: ScalingFigure['method'],
  colour: string,
  radius = 4,
) =>
  `<circle cx="${left}" cy="${top}" r="${radius}" stroke="${colour}" stroke-width="1.5" fill="${method === 'simulated' ? colour : 'none'}"/>`;

/** One figure for each number of donors: the simulated one, if there is any. */
function pointsOf(figures: readonly ScalingFigure[], itemSeconds: number): ScalingFigure[] {
  const comparable = figures.filter(
    (figure) => figure.itemSeconds === itemSeconds && figure.idealSeconds === 600 && !figure.churn,
  );
  return ticks.flatMap((donors) => {
    const candidates = comparable.filter((figure) => figure.donors === donors);
    return candidates.find(({ method }) => method === 'simulated') ?? candidates.slice(0, 1);
  });
}

export function plot(figures: readonly ScalingFigure[]): string {
  const axes = ticks.flatMap((tick) => [
    `<path d="M64 ${y(tick)}H700M${x(tick)} 36V350" stroke="${ink}" stroke-opacity="0.2"/>`,
    text(56, y(tick) + 5, format(tick), 'end'),
    text(x(tick), 368, format(tick), 'middle'),
  ]);
  const curves = series.flatMap(({ itemSeconds, colour, labelOffset: [dx, dy] }, row) => {
    const points = pointsOf(figures, itemSeconds).map((figure) => ({
      figure,
      left: x(figure.donors),
      top: y(speedUpOf(figure)),
    }));
    return [
      `<polyline points="${points.map(({ left, top }) => `${left},${top}`).join(' ')}" fill="none" stroke="${colour}" stroke-width="1.5"/>`,
      ...points.flatMap(({ figure, left, top }) => [
        // The two series nearly coincide, so their markers are offset sideways.
        marker(left + dx / 2, top, figure.method, colour),
        text(
          left + dx,
          top + dy,
          `${format(speedUpOf(figure))}× (${efficiencyOf(figure).toFixed(2)})`,
          dx < 0 ? 'end' : 'start',
          colour,
        ),
      ]),
      `<path d="M130 ${78 + 22 * row}h20" stroke="${colour}" stroke-width="2"/>`,
      text(158, 83 + 22 * row, `items of ${itemSeconds} s`),
    ];
  });
  return [
    '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 720 396" width="720" font-family="system-ui, sans-serif" font-size="14" role="img">',
    '<title>Speed-up of one job over the number of donors, simulated and modelled</title>',
    text(8, 18, 'Speed-up (and efficiency) of one job of ideally ten minutes'),
    text(360, 390, 'donors, one core each', 'middle'),
    ...axes,
    `<path d="M${x(10)} ${y(10)}L${x(10_000)} ${y(10_000)}M130 122h20" stroke="${ink}" stroke-dasharray="3 3"/>`,
    text(158, 127, 'ideal'),
    ...curves,
    marker(458, 266, 'simulated', ink),
    text(470, 271, 'simulated: whole kernels'),
    marker(458, 288, 'modelled', ink),
    text(470, 293, 'modelled: groups, real planner'),
    '</svg>\n',
  ].join('\n');
}
