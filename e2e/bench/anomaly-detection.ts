// Measures how many injected faults are detected within ten samples, and the false alarm rate, on
// generated series and on recorded item times.
import type { SeriesPoint } from '../../web/kernel/services/usage/anomalies/baseline.ts';
import {
  alarmsIn,
  faultsFound,
  flat,
  overDays,
  shareFound,
} from '../../web/kernel/services/usage/testing/planted-faults.ts';
import { noise } from '../../web/kernel/testing/noise.ts';
import { collectJobResults, submitRange } from '../harness/cluster.ts';
import { donate, Profile } from '../harness/profile.ts';
import type { Server } from '../harness/server.ts';

const samples = 1_000;
const generatedSeries = 50;
const recordedSeries = 10;
const code = `export default (_, { random }) => Float64Array.from({ length: 25_000 }, random).sort()[0];`;

export async function faults(server: Server): Promise<void> {
  // Noise of 5 to 25 %.
  score(
    'generated',
    Array.from({ length: generatedSeries }, (_, i) =>
      noise(`bench ${i}`, samples, 0.05 + (0.2 * i) / generatedSeries),
    ),
  );
  const times = (await record(server)).map(Math.log);
  score(
    'recorded',
    Array.from({ length: recordedSeries }, (_, i) => times.slice(i * samples, (i + 1) * samples)),
  );
}

async function record(server: Server): Promise<number[]> {
  const profile = await Profile.open();
  try {
    const page = await profile.tab(server.url);
    await donate(page);
    const { results } = await collectJobResults(
      page,
      await submitRange(page, 'sorting', code, recordedSeries * samples),
    );
    return results.map(({ tookMs }) => tookMs);
  } finally {
    await profile.close();
  }
}

function score(what: string, values: readonly number[][]): void {
  const all: SeriesPoint[][] = values.map((series, i) => overDays(`bench ${i}`, series));
  for (const [how, fit] of [
    ['taken out', undefined],
    ['left in', flat],
  ] as const) {
    const shares = [2, 9].map((factor) => {
      const found = all.flatMap((points) => faultsFound(points, factor, fit));
      const [ever, later] = [found, found.filter(({ day }) => day >= 2)].map((some) =>
        (100 * shareFound(some)).toFixed(1),
      );
      return `${factor} times: ${ever} % (${later} % from the third day on)`;
    });
    const alarms = all.flatMap((points) => alarmsIn(points, fit));
    // A job's findings report only longer times.
    const longer = alarms.filter(({ side }) => side === 'more').length;
    console.log(
      `${what}, trend and rhythm ${how}: found within ten samples (target 95 %) at ${shares.join(', ')}; ` +
        `${alarms.length} false alarms in ${all.length * samples} samples, ${longer} of them for longer times (target 1 in 10 000)`,
    );
  }
}
