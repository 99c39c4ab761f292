// `npm run sim -- --peers 10000 --groups 500`: one large-scale run and a small reference run, with
// progress output. A large run is split across threads, one per core.
import { writeSync } from 'node:fs';
import { totalmem } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
import { formatScaleTable, trafficGrowth } from './report.ts';
import { runAtScale, type ScaleResult } from './run.ts';
import type { ScaleOptions } from './plan.ts';
import { runInThreads, connectThreads, type SimThreadData } from './partition-threads.ts';

const referencePeers = 100;
const trafficGrowthMax = 1.5;
// The limits of a run of 10 000 peers: each join into a group of twenty costs about 200 messages,
// mostly with CPU cache misses. A live kernel takes 400 kB of heap, mostly small objects and maps,
// and the garbage collector needs as much again, or it takes a third of the CPU time.
/** The old generations of all threads together. */
export const heapMiBMax = Math.min(14_000, Math.floor((0.6 * totalmem()) / 2 ** 20));
/**
 * Messages are short-lived, but very many are in flight. A small young generation would promote
 * them.
 */
export const semiSpaceMiB = 256;
/** Three semi-spaces. A size set on the process takes precedence. */
const youngMiB = 3 * semiSpaceMiB;

type ThreadMessage = { readonly line: string } | { readonly result: ScaleResult };

/** The body of a thread started by `runInThreads`. */
export async function runThread(): Promise<void> {
  const { seat, data } = workerData as {
    readonly seat: SimThreadData;
    readonly data: ScaleOptions;
  };
  const post = (message: ThreadMessage) => parentPort?.postMessage(message);
  const result = await runAtScale(
    { ...data, progress: (line) => post({ line }) },
    connectThreads(seat),
  );
  post({ result });
}

/** `program` is the bundled simulator, which each thread runs. */
export async function runThreaded(
  options: Omit<ScaleOptions, 'progress'>,
  threads: number,
  program: URL,
  progress?: (line: string) => void,
): Promise<ScaleResult> {
  let result: ScaleResult | undefined;
  const heapMiB = Math.floor(heapMiBMax / threads);
  await runInThreads({ program, count: threads, heapMiB, youngMiB, data: options }, (what) => {
    const message = what as ThreadMessage;
    if ('line' in message) progress?.(message.line);
    else ({ result } = message);
  });
  if (result === undefined) throw new Error('the run ended without a result');
  return result;
}

const print = (text: string) => void writeSync(1, text);
const progress = (line: string) => print(`${line}\n`);

function printViolations({ violations, peers }: ScaleResult): void {
  print(
    `${peers} peers: ${violations.length === 0 ? 'all invariants hold' : `${violations.length} violations`}\n`,
  );
  for (const { invariant, atMs, what } of violations.slice(0, 10))
    print(`    ${invariant} at ${(atMs / 1_000).toFixed(1)} s: ${what}\n`);
}

/** Returns the exit status, which does not depend on the simulator's own time or memory. */
export async function reportScaleRun(
  options: Omit<ScaleOptions, 'progress'>,
  threads: number,
  program: URL,
): Promise<number> {
  const results: ScaleResult[] = [];
  if (options.peers > referencePeers) {
    const groups = Math.max(2, Math.round((options.groups * referencePeers) / options.peers));
    const { jobs: _jobs, ...same } = options;
    const reference = {
      ...same,
      peers: referencePeers,
      groups,
      jobs: Math.round(((options.jobs ?? 2 * options.groups) * groups) / options.groups),
    };
    // Also in a thread, so that its memory is freed and does not count against the large run.
    results.push(await runThreaded(reference, 1, program));
    printViolations(results[0]!);
  }
  const large = await runThreaded(options, threads, program, progress);
  results.push(large);
  print(formatScaleTable(results));
  printViolations(large);
  const growth = trafficGrowth(results[0]!, large);
  print(
    `A part costs ${growth.toFixed(2)} times the traffic among ${results[0]!.peers} peers; the limit is ${trafficGrowthMax}.\n`,
  );
  const holds = results.every(({ violations }) => violations.length === 0);
  return holds && growth <= trafficGrowthMax ? 0 : 1;
}
