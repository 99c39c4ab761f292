// Runs and reports `npm run sim -- --apps`.
import { appPlants } from './planted-bugs.ts';
import { simulateApp } from './run.ts';

const faultsPerRun = 10;
const print = (line: string) => process.stdout.write(`${line}\n`);

/** Returns the exit code. */
export async function reportAppSeeds(
  first: number,
  count: number,
  withPlants: boolean,
): Promise<number> {
  const seeds = Array.from({ length: count }, (_, i) => String(first + i));
  return (await (withPlants ? missedPlants(seeds) : failedSeeds(seeds))) > 0 ? 1 : 0;
}

async function failedSeeds(seeds: readonly string[]): Promise<number> {
  let [failed, calls] = [0, 0];
  for (const seed of seeds) {
    const { answered, faults, violations } = await simulateApp(seed, faultsPerRun);
    calls += answered;
    if (violations.length === 0) continue;
    failed++;
    print(
      `seed ${seed} FAILS (${faults.join(', ')}); replay: npm run sim -- --apps --first ${seed} --seeds 1\n    ${violations[0]}`,
    );
  }
  print(
    `${seeds.length} seeds of ${faultsPerRun} faults: ${seeds.length - failed} hold, ${failed} fail; ${calls} calls answered`,
  );
  return failed;
}

async function missedPlants(seeds: readonly string[]): Promise<number> {
  let missed = 0;
  for (const [name, plant] of Object.entries(appPlants)) {
    let caughtBy: string | undefined;
    for (const seed of seeds)
      if (
        caughtBy === undefined &&
        (await simulateApp(seed, faultsPerRun, plant)).violations[0]?.startsWith('not linearizable')
      )
        caughtBy = seed;
    print(`${name}: ${caughtBy === undefined ? 'NOT caught' : `caught by seed ${caughtBy}`}`);
    if (caughtBy === undefined) missed++;
  }
  return missed;
}
