// Measures how long `Buffer#toString` takes in a bundled job, relative to the browser's own
// `TextDecoder`.
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { report } from './report.ts';
import { bootstrapMedian, median } from './statistics.ts';

const lines = { ASCII: 'sample,0.25\n', 'other text': 'Größe,€0.25\n' };

const job = `export default (at) => {
  const bytes = Buffer.alloc(20e6, ${JSON.stringify(Object.values(lines))}[at]);
  // Several rounds, because the sandbox's clock is coarse.
  const time = (decode) => {
    const start = performance.now();
    for (let round = 0; round < 3; round++) decode().at(-1);
    return (performance.now() - start) / 3;
  };
  return Array.from({ length: 10 }, () => [time(() => bytes.toString()), time(() => new TextDecoder().decode(bytes))]);
};`;

export async function bufferText(site: string): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'lull-bench-'));
  const env = { ...process.env, LULL_URL: site, LULL_IDENTITY: join(folder, 'identity') };
  const module = join(folder, 'decode.mjs');
  const command = ['web/terminal/lull.mjs', 'map', module, '--range', '0..2', '--quiet'];
  try {
    await writeFile(module, job);
    const { stdout } = await promisify(execFile)(process.execPath, command, { env });
    for (const [at, kind] of Object.keys(lines).entries()) {
      const pairs = JSON.parse(stdout.split('\n')[at]!) as [number, number][];
      const ratios = bootstrapMedian(pairs.map(([buffer, decoder]) => buffer / decoder));
      const beside = `${median(pairs.map(([buffer]) => buffer)).toFixed(0)} ms`;
      report(`Buffer#toString of 20 MB of ${kind}, over TextDecoder`, ratios, 2, beside, 'at most');
    }
  } finally {
    await rm(folder, { recursive: true });
  }
}
