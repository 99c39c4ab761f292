// Measures what an optimiser pays for a round: eight calls that take no time, all of which must
// return before the next eight are made. A Python pool and `wrap` in Node take turns on one donor.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { report } from './report.ts';
import { bootstrapMedian, median } from './statistics.ts';

const turns = 7;
const roundsPerTurn = 7;
const sdk = new URL('../../dist/terminal/index.js', import.meta.url);

/** This program mirrors optimiser_work.py. */
const wrapping = `import { createInterface } from 'node:readline';
import { connect } from '${sdk}';

const net = await connect();
const square = net.wrap((x) => x * x);
let next = 0;
for await (const line of createInterface(process.stdin)) {
  const tookMs = [];
  while (tookMs.length < Number(line)) {
    const items = Array.from({ length: 8 }, () => next++);
    const began = performance.now();
    const values = await Promise.all(items.map((x) => square(x)));
    if (values.some((value, i) => value !== items[i] ** 2)) throw new Error('A result is wrong.');
    tookMs.push(performance.now() - began);
  }
  console.log(JSON.stringify(tookMs));
}
await net.close();`;

function startProgram(env: NodeJS.ProcessEnv, command: string, ...args: string[]) {
  const child = spawn(command, args, { env, stdio: ['pipe', 'pipe', 'inherit'] });
  const exited = once(child, 'exit');
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return {
    /** Returns the median time of a round, in ms. */
    async takeTurn(): Promise<number> {
      child.stdin.write(`${roundsPerTurn}\n`);
      const line = await lines.next();
      if (line.done) throw new Error(`${command} has ended.`);
      return median(JSON.parse(line.value) as number[]);
    },
    async end(): Promise<void> {
      child.stdin.end();
      await exited;
    },
  };
}

export async function optimiser(site: string): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'lull-bench-'));
  const env = { ...process.env, LULL_URL: site, XDG_CONFIG_HOME: folder, PYTHONPATH: 'web/python' };
  const python = startProgram(env, 'python3', 'e2e/bench/optimiser_work.py');
  const node = startProgram(env, process.execPath, '--input-type=module', '--eval', wrapping);
  const pairs: (readonly [poolMs: number, wrapMs: number])[] = [];
  try {
    while (pairs.length <= turns) pairs.push([await python.takeTurn(), await node.takeTurn()]);
  } finally {
    await Promise.all([python.end(), node.end()]);
    await rm(folder, { recursive: true });
  }
  // The first turn starts the jobs.
  const warm = pairs.slice(1);
  const [poolMs, wrapMs] = [median(warm.map(([ms]) => ms)), median(warm.map(([, ms]) => ms))];
  report(
    "a round of eight empty calls in Python's pool, over one with wrap",
    bootstrapMedian(warm.map(([pool, wrap]) => pool / wrap)),
    1.5,
    `${poolMs.toFixed(0)} ms and ${wrapMs.toFixed(0)} ms`,
    'at most',
  );
}
