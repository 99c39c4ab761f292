// Measures the cost of `lull map` over three items with one donor.
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { report } from './report.ts';
import { bootstrapMedian } from './statistics.ts';

const runs = 10;
const printPeakMemory =
  'data:text/javascript,process.on("exit",()=>console.error(process.resourceUsage().maxRSS))';

export async function terminal(site: string): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'lull-bench-'));
  const module = join(folder, 'square.mjs');
  const command = [
    '--import',
    printPeakMemory,
    'web/terminal/lull.mjs',
    'map',
    module,
    '--range',
    '1..4',
    '--quiet',
  ];
  const env = { ...process.env, LULL_URL: site, LULL_IDENTITY: join(folder, 'identity') };
  const samples: { ms: number; mebibytes: number }[] = [];
  try {
    await writeFile(module, 'export default (n) => n * n;');
    while (samples.length < runs) {
      const began = performance.now();
      const { stdout, stderr } = await promisify(execFile)(process.execPath, command, { env });
      if (stdout !== '1\n4\n9\n') throw new Error(`Wrong results: ${stdout}`);
      samples.push({
        ms: performance.now() - began,
        mebibytes: Number(stderr.trim().split('\n').at(-1)) / 1024,
      });
    }
  } finally {
    await rm(folder, { recursive: true });
  }
  report(
    'lull map over three items, ms',
    bootstrapMedian(samples.map(({ ms }) => ms)),
    1_000,
    '',
    'at most',
  );
  report(
    'its peak memory, MiB',
    bootstrapMedian(samples.map(({ mebibytes }) => mebibytes)),
    120,
    '',
    'at most',
  );
}
