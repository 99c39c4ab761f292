// The same Python work through Dask's distributed scheduler and through Lull, with one worker each. dask_work.py has the work.
import { execFile, spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { intervalText } from './report.ts';
import { bootstrapMedian, median } from './statistics.ts';

const rounds = Number(process.env['ROUNDS'] ?? 5);
const systems = ['Dask', 'lull.map', 'lull.Executor'] as const;

/** Seconds, by the name of the work. `cpu` is that of all processes of the system. */
type Times = Readonly<Record<string, { readonly wall: number; readonly cpu: number }>>;

export async function dask(site: string): Promise<void> {
  if (spawnSync('python3', ['-c', 'import distributed']).status !== 0) {
    console.error('The figure "dask" needs a python3 with Dask: pip install "dask[distributed]".');
    process.exitCode = 1;
    return;
  }
  const folder = await mkdtemp(join(tmpdir(), 'lull-bench-'));
  const env = { ...process.env, LULL_URL: site, XDG_CONFIG_HOME: folder, PYTHONPATH: 'web/python' };
  const runs = systems.map((): Times[] => []);
  try {
    for (let round = 0; round < rounds; round++) {
      for (const [at, system] of systems.entries()) {
        const { stdout } = await promisify(execFile)('python3', ['e2e/bench/dask_work.py', system], { env });
        runs[at]!.push(JSON.parse(stdout) as Times);
      }
    }
  } finally {
    await rm(folder, { recursive: true });
  }
  const ofDask = runs[0]!;
  for (const work of Object.keys(ofDask[0]!)) {
    console.log(work);
    for (const [at, system] of systems.entries()) {
      const times = runs[at]!.map((run) => run[work]!);
      const ratios = times.map(({ wall }, round) => wall / ofDask[round]![work]!.wall);
      const seconds = intervalText(bootstrapMedian(times.map(({ wall }) => wall)));
      const cpu = median(times.map((time) => time.cpu)).toFixed(2);
      console.log(`  ${system.padEnd(14)}${seconds} s, CPU ${cpu} s${at === 0 ? '' : `, ${median(ratios).toFixed(2)} times Dask's time`}`);
    }
  }
}
