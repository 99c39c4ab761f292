// Runs and reports `npm run sim -- --sharded` and `--checked`.
import { checkedPlanOf } from './checked-plan.ts';
import { shardedPlanOf } from './plan.ts';
import { runSharded } from './run.ts';

const print = (line: string) => void process.stdout.write(`${line}\n`);

/** Returns the exit status. */
export async function reportSeeds(
  seeds: readonly string[],
  traces: boolean,
  mode: 'sharded' | 'checked',
): Promise<number> {
  const planOf = mode === 'checked' ? checkedPlanOf : shardedPlanOf;
  let failures = 0;
  for (const seed of seeds) {
    const { violations, covered, finishMs, work } = await runSharded(
      seed,
      traces ? { trace: print } : {},
      planOf(seed),
    );
    print(
      `seed ${seed} (${covered.join(', ')}): ended ${(finishMs / 1_000).toFixed(0)} s after the faults, ${work.toFixed(2)} times the work`,
    );
    if (violations.length === 0) continue;
    failures++;
    print(`  FAILS; replay: npm run sim -- --${mode} --seed ${seed} --trace`);
    for (const { invariant, atMs, what } of violations.slice(0, 3))
      print(`  ${invariant} at ${(atMs / 1_000).toFixed(1)} s: ${what}`);
  }
  print(`${seeds.length - failures} of ${seeds.length} seeds hold`);
  return failures > 0 ? 1 : 0;
}
