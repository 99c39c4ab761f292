// `npm run bench -- class`: pools and students on a class's donors, in virtual time.
import { parseArgs } from 'node:util';
import { groupPeersMax } from '../../../web/protocol/limits.ts';
import type { ClassroomShape } from './classroom.ts';
import { spreadEngine } from './engine-spread.ts';
import { countBlamed, countFalseAlarms, timeToName } from './slow-donor.ts';
import { compete, iterate, submitSingly } from './workloads.ts';

const { values, positionals } = parseArgs({
  options: { seed: { type: 'string', default: '1' } },
  allowPositionals: true,
});
const { seed } = values;

/** Three donors fill the first group, so all the submitters are in others. */
const turns = (loadMs: number, lessonMs: number) =>
  compete(
    { seed, groupSize: 3, cores: [1, 1, 1], itemMs: 10_000, loadMs },
    { submitters: 10 },
    lessonMs,
  );

const quickItems = (donors: number, groupSize = groupPeersMax) => ({
  seed,
  groupSize,
  cores: Array.from({ length: donors }, () => 1),
  itemMs: 100,
});

/** Slows a donor down at different points of its part, or of its group's shard. */
async function timesToName(shape: ClassroomShape, healthyMs: readonly number[]) {
  const timesMs: number[] = [];
  for (const ms of healthyMs) timesMs.push(await timeToName(shape, ms));
  return timesMs;
}

const figures: Record<string, () => Promise<object>> = {
  rounds: () => iterate({ seed, groupSize: 2, cores: [2, 2, 1], itemMs: 2_000 }, 5, 10),
  feed: () => iterate({ seed, groupSize: groupPeersMax, cores: [1, 7], itemMs: 1_000 }, 960, 1),
  singly: () =>
    submitSingly({ seed, groupSize: 3, cores: [50, 50, 50], itemMs: 70_000 }, 80_000, 30_000),
  engine: async () => ({
    together: await spreadEngine({ donors: 30, segments: 93 }),
    'over a minute': await spreadEngine({ donors: 30, segments: 93, arrivalMs: 2_000 }),
  }),
  students: () =>
    compete(
      { seed, groupSize: groupPeersMax, cores: [3], itemMs: 1_000, loadMs: 13_000 },
      { submitters: 20 },
      600_000,
    ),
  turns: () => turns(20, 200_000),
  'costly-turns': () => turns(13_000, 800_000),
  slow: () => timesToName(quickItems(8), [60_000, 63_000, 66_000]),
  'slow-few': () => timesToName(quickItems(3), [40_000, 41_000, 42_000]),
  'slow-away': () => timesToName(quickItems(4, 4), [120_000, 140_000, 160_000]),
  alarms: async () => ({
    'from noise': await countFalseAlarms(quickItems(8), 30_000, 600_000),
    'from hard items': await countBlamed(quickItems(8), [4_000, 4_160], 170_000),
  }),
};

for (const name of positionals.length > 0 ? positionals : Object.keys(figures)) {
  const measure = figures[name];
  if (measure === undefined) throw new Error(`Choose from ${Object.keys(figures).join(', ')}.`);
  console.log(name, await measure());
}
