// `npm run bench -- class`: pools and students on a class's donors, in virtual time.
import { parseArgs } from 'node:util';
import { groupPeersMax } from '../../kernel/limits.ts';
import { spreadEngine } from './engine-spread.ts';
import { compete, iterate, submitSingly } from './workloads.ts';

const { values, positionals } = parseArgs({
  options: { seed: { type: 'string', default: '1' } },
  allowPositionals: true,
});
const { seed } = values;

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
};

for (const name of positionals.length > 0 ? positionals : Object.keys(figures)) {
  const measure = figures[name];
  if (measure === undefined) throw new Error(`Choose from ${Object.keys(figures).join(', ')}.`);
  console.log(name, await measure());
}
