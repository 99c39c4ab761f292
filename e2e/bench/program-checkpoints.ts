// Measures the cost of making a compiled program stoppable: slowdown, checkpoint size, and the
// time to restore a chain.
import { readFile } from 'node:fs/promises';
import { setImmediate } from 'node:timers/promises';
import { mergeSnapshots } from '../../web/protocol/checkpoints/merge-snapshots.ts';
import { totalLength } from '../../web/lib/bytes/buffer-list.ts';
import { isMergeDue } from '../../web/protocol/checkpoints/chain.ts';
import { mergeChain } from '../../web/kernel/services/scheduler/checkpoints/merge-chain.ts';
import { rewrite } from '../../worker/rewriter/rewrite.ts';
import { compiledProgram } from '../../web/dev/build/sample-programs-plugin.ts';
import { compiled } from '../../worker/machine/testing/programs.ts';
import type { Leg, LegEnd } from '../fixtures/machine.ts';
import { serveMachine } from '../harness/machine-site.ts';
import { Profile } from '../harness/profile.ts';
import {
  builtProgram,
  fasta,
  dnaSequence,
  longQuery,
  preparedProgram,
} from '../harness/compiled-programs.ts';
import { intervalText, report } from './report.ts';
import { bootstrapMedian, median } from './statistics.ts';

const pairs = 5;
const memoryBytes = 64 * 2 ** 20;
const pages = memoryBytes / 4_096;

const mandelbrot = `let sum = 0;
  for (let p = 0; p < 640_000; p++) {
    const a = <f64>(p % 800) / 300 - 2, b = <f64>(p / 800) / 400 - 1;
    for (let x = 0.0, y = 0.0, n = 0; n < 400 && x * x + y * y < 4; n++, sum++) { const t = x * x - y * y + a; y = 2 * x * y + b; x = t; }
  }
  write(1, sum.toString());`;
const sieve = `const end = 30_000_000, marks = heap.alloc(end); let primes = 0;
  for (let n = 2; n < end; n++) if (!load<u8>(marks + n)) { primes++; for (let m = 2 * n; m < end; m += n) store<u8>(marks + m, 1); }
  write(1, primes.toString());`;
/**
 * Fills its memory with noise, then walks through it endlessly, changing a page every
 * `pollsPerPage` iterations.
 */
export const wanderer = (
  pollsPerPage: number,
) => `const data = heap.alloc(${memoryBytes}); let x: u32 = 1;
  for (let at = 0; at < ${memoryBytes}; at += 4) store<u32>(data + at, x = x * 1664525 + 1013904223);
  write(2, 'wandering\\n');
  for (let page = 0; ; page = (page + 37) % ${pages}) {
    for (let n = 0; n < ${pollsPerPage}; n++) x = x * 1664525 + 1013904223;
    store<u32>(data + page * 4096, x);
  }`;

type Files = Map<string, Uint8Array | string>;
type Run = (leg: Leg) => Promise<LegEnd>;

export const stoppable = (): Promise<void> =>
  withMachine(async (files, run) => {
    await increment(files, run);
    await slowdown(files, run);
  });

async function withMachine(measure: (files: Files, run: Run) => Promise<void>): Promise<void> {
  const files: Files = new Map();
  const [site, profile] = await Promise.all([serveMachine(files), Profile.open()]);
  try {
    const page = await profile.context.newPage();
    await page.goto(site.url);
    const run: Run = (leg) => page.evaluate((arg) => globalThis.runLeg(arg), leg);
    await measure(files, run);
  } finally {
    site.close();
    await profile.close();
  }
}

async function increment(files: Files, run: Run): Promise<void> {
  const pollsPerPage = 1_000;
  files.set('wanderer', rewrite(await compiled(wanderer(pollsPerPage))));
  const filled = await run({ command: 'wanderer', polls: memoryBytes / 4 + 10 * pollsPerPage });
  const { pieces } = await run({
    command: 'wanderer',
    from: filled.pieces,
    polls: filled.polls + Math.ceil(pages * 0.05) * pollsPerPage,
  });
  const [whole, changed] = pieces.map((chunk) => files.get(chunk)!.length);
  report(
    'an increment after 5 % of the pages of 64 MiB were touched, to the whole state',
    bootstrapMedian([changed! / whole!]),
    0.2,
    '',
    'at most',
  );
}

async function slowdown(files: Files, run: Run): Promise<void> {
  for (const name of ['fasttree', 'sqlite3', 'minimap2'] as const)
    files
      .set(name, await readFile(await builtProgram(name)))
      .set(`stoppable-${name}`, await readFile(await preparedProgram(name)));
  const own = {
    nj: await compiledProgram('nj'),
    mandelbrot: await compiled(mandelbrot),
    sieve: await compiled(sieve),
  };
  for (const [name, bytes] of Object.entries(own))
    files.set(name, bytes).set(`stoppable-${name}`, rewrite(bytes));
  const genome = dnaSequence(7, 2_000_000);
  const relatives = (count: number) =>
    fasta(Array.from({ length: count }, (_, n) => genome.slice(0, 200) + dnaSequence(n + 1, 100)));
  const reads = fasta(
    Array.from({ length: 1_000 }, (_, n) => genome.slice(n * 1_500, n * 1_500 + 2_000)),
  );
  const inputs = { few: relatives(30), many: relatives(500), genome: fasta([genome]), reads };
  for (const [name, text] of Object.entries(inputs)) files.set(name, text);
  const shared = Object.keys(inputs);

  const ratios = new Map<string, number[]>();
  for (const command of [
    'fasttree -nt -quiet few',
    `sqlite3 :memory: '${longQuery(500_000)}'`,
    'minimap2 -t1 genome reads',
    'nj many',
    'mandelbrot',
    'sieve',
  ]) {
    const measured: number[] = [];
    for (let pair = 0; pair <= pairs; pair++) {
      const [plain, stopped] = [
        await run({ command, shared }),
        await run({ command: `stoppable-${command}`, shared }),
      ];
      if (plain.output !== stopped.output)
        throw new Error(`${command} prints something else once it can be stopped.`);
      // The browser is still compiling during the first pair.
      if (pair > 0) measured.push(stopped.ms / plain.ms);
    }
    ratios.set(command.split(' ')[0]!, measured);
  }
  const means = Array.from(
    { length: pairs },
    (_, pair) => [...ratios.values()].reduce((sum, each) => sum + each[pair]!, 0) / ratios.size,
  );
  const each = [...ratios]
    .map(([name, measured]) => `${name} ${median(measured).toFixed(2)}`)
    .join(', ');
  report(
    'time of a stoppable program to that of the original, mean of six',
    bootstrapMedian(means),
    1.25,
    each,
    'at most',
  );
}

/** Builds a chain by a donor's rules. Its increments never overlap, which is the worst case. */
export const merging = (): Promise<void> =>
  withMachine(async (files, run) => {
    const [command, pollsPerPage] = ['wanderer', 1_000];
    files.set(command, rewrite(await compiled(wanderer(pollsPerPage))));
    const chunksOf = (names: readonly string[]) =>
      names.map((name) => files.get(name) as Uint8Array);
    const sizeOf = (names: readonly string[]) => totalLength(chunksOf(names));
    const mergeChunks = (chunks: readonly Uint8Array[], from: number) =>
      // The decoder cannot take Node's Buffers, whose `slice` does not copy.
      mergeSnapshots(
        chunks.map((chunk) => new Uint8Array(chunk)),
        from,
        setImmediate,
      );
    const full = await run({ command, polls: memoryBytes / 4 + 10 * pollsPerPage });
    let { pieces: chain, polls } = full;
    let [largest, peakBytes] = [chain, 0];
    for (let increments = 0; increments < 60; increments++) {
      polls += Math.ceil(pages * 0.02) * pollsPerPage;
      chain = (await run({ command, from: chain, polls })).pieces;
      if (sizeOf(chain) > sizeOf(largest)) largest = chain;
      const chunks = chunksOf(chain);
      if (!isMergeDue(chunks)) continue;
      const { from, chunk } = (await mergeChain(
        { mergeChunks },
        { chunks, before: 0, inherited: [] },
      ))!;
      peakBytes = Math.max(peakBytes, sizeOf(chain) + chunk.length);
      chain = [...chain.slice(0, from), `merged-${increments}`];
      files.set(chain.at(-1)!, chunk);
    }
    const restoreMs = async (from: readonly string[]) =>
      (await run({ command, from, polls: 0 })).restoreMs;
    const ratioOf = async (from: readonly string[]) => {
      const ratios: number[] = [];
      while (ratios.length < 9)
        ratios.push((await restoreMs(from)) / (await restoreMs(full.pieces)));
      return bootstrapMedian(ratios);
    };
    report(
      'time to restore 64 MiB after 60 increments of 2 %, to that from a full state',
      await ratioOf(chain),
      1.5,
      `just before a merge ${intervalText(await ratioOf(largest))}`,
      'at most',
    );
    const peak = bootstrapMedian([peakBytes / sizeOf(full.pieces)]);
    report('storage during a merge, in full states', peak, 3, '', 'at most');
  });
