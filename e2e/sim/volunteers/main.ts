// `npm run bench -- volunteers`: measures one job on a realistic population, and checks invariants.
import { parseArgs } from 'node:util';
import { groupPeersMax } from '../../../web/protocol/limits.ts';
import { isOddity, oddDonors } from './odd-donors.ts';
import { simulateVolunteers, type VolunteerRun } from './run.ts';

const usage = `Runs one job on uneven donors who come and go, in virtual time, beside an ideal central queue.
It accounts for the donated time by cause, in seconds of a median core.

  --donors N   tabs that are open at any time (default 30)
  --group N    tabs per group (default ${groupPeersMax})
  --item S     mean seconds per item (default 20)
  --ideal S    seconds that the job would take without any waste (default 600)
  --steady     only speeds differ: one core each, no pauses or departures, and equal items
  --pausable   the code can be paused, like Python; otherwise a key press kills it
  --odd KIND   adds a faulty donor, and can be repeated: ${Object.keys(oddDonors).join(', ')}
  --seeds N    number of runs (default 3)
  --first N    the first seed (default 1)

Items of ten minutes: --donors 6 --item 600 --ideal 3600, with and without --pausable.`;

const print = (line: string) => void process.stdout.write(`${line}\n`);
const option = (fallback: number) => ({ type: 'string', default: String(fallback) }) as const;

function parseOptions() {
  try {
    const {
      odd = [],
      steady = false,
      pausable = false,
      help,
      ...texts
    } = parseArgs({
      options: {
        donors: option(30),
        group: option(groupPeersMax),
        item: option(20),
        ideal: option(600),
        seeds: option(3),
        first: option(1),
        odd: { type: 'string', multiple: true },
        steady: { type: 'boolean' },
        pausable: { type: 'boolean' },
        help: { type: 'boolean' },
      },
    }).values;
    const number = (name: keyof typeof texts) => {
      if (/^[1-9]\d*$/.test(texts[name])) return Number(texts[name]);
      throw new Error(`--${name} must be a positive integer.`);
    };
    if (!odd.every(isOddity)) throw new Error('--odd names an unknown kind of donor.');
    const scenario = {
      donors: number('donors'),
      groupSize: number('group'),
      itemSeconds: number('item'),
      idealSeconds: number('ideal'),
      steady,
      pausable,
      odd,
    };
    return { scenario, first: number('first'), seeds: help ? 0 : number('seeds') };
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n\n${usage}\n`);
    return process.exit(2);
  }
}

const timingText = ({ seconds, efficiency }: { seconds: number; efficiency: number }) =>
  seconds === Infinity
    ? 'never finishes'
    : `${seconds.toFixed(0)} s, efficiency ${efficiency.toFixed(2)}`;

function printAccount({ account, donatedMs }: VolunteerRun): void {
  for (const [cause, ms] of Object.entries({ ...account, donated: donatedMs })) {
    const [seconds, percent] = [(ms / 1_000).toFixed(0), ((100 * ms) / donatedMs).toFixed(1)];
    print(`  ${cause.padEnd(38)}${seconds.padStart(8)} s${percent.padStart(7)} %`);
  }
}

const { scenario, first, seeds } = parseOptions();
if (seeds === 0) print(usage);
for (let seed = first; seed < first + seeds; seed++) {
  try {
    const run = await simulateVolunteers({ ...scenario, seed: String(seed) });
    print(
      `seed ${seed}: ${run.items} items, ${run.wrong} wrong; ${timingText(run)}; central queue ${timingText(run.central)}`,
    );
    printAccount(run);
  } catch (error) {
    print(`seed ${seed} FAILS. ${(error as Error).message}`);
    process.exitCode = 1;
  }
}
