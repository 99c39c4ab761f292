// The same Python work through Dask's distributed scheduler and through Lull, with one worker each.
// dask_work.py has the work. ONLY_SMALL=1 omits the three long rows.
import { execFile, spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { plainPyodideSeconds, rawChannelSeconds } from './dask-baselines.ts';
import { intervalText } from './report.ts';
import { bootstrapMedian, median } from './statistics.ts';

const rounds = Number(process.env['ROUNDS'] ?? 5);
const systems = ['Dask', 'lull.map', 'lull.Executor'] as const;
/** The best that Lull's platform could do, by workload name. */
const baselines = new Map([
  [
    'pure Python arithmetic',
    { name: 'plain Pyodide', measure: plainPyodideSeconds, seconds: [] as number[] },
  ],
  [
    '32 results of 1 MiB',
    { name: 'raw channel', measure: rawChannelSeconds, seconds: [] as number[] },
  ],
]);

/** Seconds, by workload name. `cpu` covers all processes of the system. */
type Times = Readonly<Record<string, { readonly wall: number; readonly cpu: number }>>;

export async function dask(site: string): Promise<void> {
  if (spawnSync('python3', ['-c', 'import distributed, numpy']).status !== 0) {
    console.error('The figure "dask" needs a python3 with: pip install "dask[distributed]" numpy');
    process.exitCode = 1;
    return;
  }
  const folder = await mkdtemp(join(tmpdir(), 'lull-bench-'));
  const env = { ...process.env, LULL_URL: site, XDG_CONFIG_HOME: folder, PYTHONPATH: 'web/python' };
  const runs = systems.map((): Times[] => []);
  try {
    for (let round = 0; round < rounds; round++) {
      for (const [at, system] of systems.entries()) {
        const { stdout } = await promisify(execFile)(
          'python3',
          ['e2e/bench/dask_work.py', system],
          { env },
        );
        runs[at]!.push(JSON.parse(stdout) as Times);
      }
      for (const [work, { measure, seconds }] of baselines)
        if (work in runs[0]![0]!) seconds.push(await measure());
    }
  } finally {
    await rm(folder, { recursive: true });
  }
  const wallsOf = (at: number, work: string) => runs[at]!.map((run) => run[work]!.wall);
  for (const work of Object.keys(runs[0]![0]!)) {
    console.log(work);
    const baseline = baselines.get(work);
    const others = [{ name: 'Dask', seconds: wallsOf(0, work) }, ...(baseline ? [baseline] : [])];
    for (const [at, system] of systems.entries()) {
      if (!(work in runs[at]![0]!)) continue;
      const walls = wallsOf(at, work);
      const cpu = median(runs[at]!.map((run) => run[work]!.cpu)).toFixed(2);
      const ratios = (at === 0 ? [] : others).map(
        ({ name, seconds }) =>
          `, ${median(walls.map((wall, round) => wall / seconds[round]!)).toFixed(2)} times ${name}`,
      );
      console.log(
        `  ${system.padEnd(14)}${intervalText(bootstrapMedian(walls))} s, CPU ${cpu} s${ratios.join('')}`,
      );
    }
    if (baseline)
      console.log(
        `  ${baseline.name.padEnd(14)}${intervalText(bootstrapMedian(baseline.seconds))} s`,
      );
  }
}
