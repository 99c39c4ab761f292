// The submitter's side of a field run: analysis.py and its files, in a pool and in a plain loop.
import assert from 'node:assert/strict';
import { chmod, mkdir, readdir, readFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import type { Random } from '../../web/platform/ports.ts';
import { cli, Shell, type ProgramOutput, type RunningProgram } from '../harness/shell.ts';
import { drawSeconds, type Seconds } from './scenario.ts';

const sampleBytes = 32 * 1024;
const script = [process.env['PYTHON'] ?? 'python3', 'analysis.py'];

export class Workload {
  readonly samples = new Map<string, { readonly seconds: number; readonly data: string }>();
  readonly #pool: Shell;
  readonly #loop: Shell;

  constructor(folder: string, item: Seconds, totalSeconds: number, random: Random) {
    this.#pool = new Shell(join(folder, 'pool'));
    this.#loop = new Shell(join(folder, 'loop'));
    for (let left = totalSeconds; left > 0;) {
      const seconds = drawSeconds(random, item);
      const data = Buffer.from(random.bytes(sampleBytes)).toString('hex');
      this.samples.set(String(this.samples.size).padStart(4, '0'), { seconds, data });
      left -= seconds;
    }
  }

  /** The script prints one line for each result. `into` is the command prefix of its home. */
  async start(site: string, into: readonly string[]): Promise<RunningProgram> {
    await mkdir(this.#pool.folder, { recursive: true });
    const download = await this.#pool.run([...into, 'curl', '-fsS', `${site}/lull.py`]);
    assert.equal(download.code, 0, download.stderr);
    const files: Record<string, string> = {
      'analysis.py': await readFile(new URL('analysis.py', import.meta.url), 'utf8'),
      'lull.py': download.stdout,
      'bin/lull': `#!/bin/sh\nexec "${process.execPath}" "${cli}" "$@" 2>>../gateway.log\n`,
    };
    for (const [name, sample] of this.samples) files[`samples/${name}`] = JSON.stringify(sample);
    await Promise.all([this.#pool.write(files), this.#loop.write(files)]);
    const bin = join(this.#pool.folder, 'bin');
    await chmod(join(bin, 'lull'), 0o755);
    const PATH = `${bin}${delimiter}${process.env['PATH']}`;
    return this.#pool.start([...into, ...script], { PATH, LULL_URL: site, LULL_DEBUG: '1' });
  }

  /** The nominal time of the items that the script has received. Any overhead is not useful. */
  usefulSeconds({ stdout }: ProgramOutput): number {
    const received = new Set(stdout.match(/^\S+/gm));
    return [...this.samples].reduce(
      (sum, [name, { seconds }]) => sum + (received.has(name) ? seconds : 0),
      0,
    );
  }

  /** @throws AssertionError unless the pool has printed and written what a plain loop does */
  async verify(pool: ProgramOutput): Promise<void> {
    const loop = await this.#loop.run([...script, '--loop']);
    for (const { code, stderr } of [pool, loop])
      assert.equal(code, 0, `The script failed:\n${stderr}`);
    assert.deepEqual(sortedLines(pool.stdout), sortedLines(loop.stdout));
    const [actual, expected] = await Promise.all([resultsIn(this.#pool), resultsIn(this.#loop)]);
    for (const name of new Set([...actual.keys(), ...expected.keys()]))
      assert.ok(
        actual.get(name) === expected.get(name),
        `results/${name} differs from the loop's.`,
      );
  }

  close(): Promise<void> {
    return this.#pool.close();
  }
}

const sortedLines = (text: string) => text.split('\n').toSorted();

async function resultsIn({ folder }: Shell): Promise<Map<string, string>> {
  const files = new Map<string, string>();
  for (const name of await readdir(join(folder, 'results'))) {
    const text = await readFile(join(folder, 'results', name), 'utf8');
    // Appends arrive in any order.
    files.set(name, name.endsWith('.log') ? sortedLines(text).join('\n') : text);
  }
  return files;
}
