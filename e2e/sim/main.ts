// `npm run sim`: runs many seeds, prints a replay command for each failure and a summary, and sets
// the exit status.
import { spawn } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { isMainThread } from 'node:worker_threads';
import { bundleSimulator } from './bundle.ts';
import { runAudited, sybils } from './liars/audited-run.ts';
import { liarStrategies } from './liars/liar-strategies.ts';
import { runLiars, type LiarsResult } from './liars/voting-run.ts';
import { runSimulation, type SimRunResult } from './run-simulation.ts';
import { heapMiBMax, runThread, semiSpaceMiB, reportScaleRun } from './large-network/command.ts';
import { reportSeeds } from './sharded/report.ts';
import { findPlantedBug, formatDetection } from './testing/find-planted-bug.ts';
import { plantedBugs } from './testing/plants.ts';

const usage = `Simulates groups of tabs under faults.

  --seeds N    number of seeds to run (default 100)
  --first N    first seed (default 0)
  --peers N    tabs per run, 5 to 30 (default 20)
  --transient  make every job transient
  --plants     inject each known bug and report how many seeds catching it took (6 tabs, up to --seeds)
  --liars      report wrong results and the cost of checking when one donor in five lies
  --apps       check an app's linearizability under partitions, crashes, moves and upgrades; takes --seeds, --first, --plants
  --sharded    run sharded jobs while groups are partitioned and lost; takes --seeds and --first, or --seed
  --checked    like --sharded, for checked and flaky jobs in one or more groups, with mass crashes
  --seed S     run only this seed; add --trace to print every event
  --jobs N     number of processes (default: one per core)

  --groups N   run one large-scale simulation with N groups, and compare its bytes per committed part with a run of
               100 peers; takes --peers (up to 100000), --churn (share of peers that leave, default 0.3),
               --seed (default scale) and --jobs (threads)`;

const { values } = parseOrExit(() =>
  parseArgs({
    options: {
      seeds: { type: 'string', default: '100' },
      first: { type: 'string', default: '0' },
      peers: { type: 'string', default: '20' },
      seed: { type: 'string' },
      groups: { type: 'string' },
      churn: { type: 'string', default: '0.3' },
      jobs: { type: 'string', default: String(availableParallelism()) },
      trace: { type: 'boolean', default: false },
      transient: { type: 'boolean', default: false },
      plants: { type: 'boolean', default: false },
      apps: { type: 'boolean', default: false },
      sharded: { type: 'boolean', default: false },
      checked: { type: 'boolean', default: false },
      liars: { type: 'boolean', default: false },
      /** Internal: marks a child process, which reads seeds and writes results line by line. */
      part: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  }),
);

/** Calls `parse`, and exits with the usage text if it throws. */
function parseOrExit<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n\n${usage}\n`);
    process.exit(2);
  }
}

// Profile of a run: a third is kernel code, with no function above 4 %; then MessagePack, JIT
// compilation during the first thirty seeds, and garbage collection. Joins and faults cause two
// thirds of the messages. A newer Node is 10 to 20 % faster.

const plantPeers = 6;

/** The flags that, with a seed, determine a run. */
const runFlags = (peers: number): string[] => [
  '--peers',
  String(peers),
  ...(values.transient ? ['--transient'] : []),
];

const scaleJobsPerGroup = 2;

interface SeedResult extends SimRunResult {
  readonly threw?: string;
  /** CPU time, which is more meaningful than wall time on a shared machine. */
  readonly cpuMs: number;
}

const integerOption = (
  name: 'seeds' | 'first' | 'peers' | 'jobs' | 'groups',
  low: number,
  high: number,
): number => {
  const value = Number(values[name]);
  if (Number.isInteger(value) && value >= low && value <= high) return value;
  process.stderr.write(`--${name} must be an integer from ${low} to ${high}.\n\n${usage}\n`);
  process.exit(2);
};

async function runSeed(
  seed: string,
  peers: number,
  trace?: (line: string) => void,
): Promise<SeedResult> {
  const before = process.cpuUsage();
  const cpuMs = () => {
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1_000;
  };
  try {
    const result = await runSimulation(seed, {
      peers,
      transient: values.transient,
      ...(trace === undefined ? {} : { trace }),
    });
    return { ...result, cpuMs: cpuMs() };
  } catch (error) {
    const threw = error instanceof Error ? (error.stack ?? error.message) : String(error);
    return {
      seed,
      threw,
      cpuMs: cpuMs(),
      violations: [],
      hash: '',
      events: 0,
      faults: [],
      virtualMs: 0,
      finishMs: 0,
      items: 0,
      grants: 0,
      claims: 0,
    };
  }
}

const failed = (result: SeedResult) => result.threw !== undefined || result.violations.length > 0;

function printFailure(result: SeedResult, peers: number): void {
  const lines =
    result.threw === undefined
      ? result.violations
          .slice(0, 5)
          .map(
            ({ invariant, atMs, what }) =>
              `    ${invariant} at ${(atMs / 1_000).toFixed(1)} s: ${what}`,
          )
      : [`    ${result.threw}`];
  process.stdout.write(
    `seed ${result.seed} FAILS (faults: ${result.faults.join(', ')}); replay: npm run sim -- ${runFlags(peers).join(' ')} --seed ${result.seed} --trace\n${lines.join('\n')}\n`,
  );
}

async function runSingleSeed(seed: string, peers: number): Promise<number> {
  const result = await runSeed(
    seed,
    peers,
    values.trace ? (line) => process.stdout.write(`${line}\n`) : undefined,
  );
  if (failed(result)) printFailure(result, peers);
  const { virtualMs, events, items, claims, hash, faults } = result;
  process.stdout.write(
    `seed ${seed}: ${failed(result) ? 'FAILS' : 'holds'}; ${(virtualMs / 1_000).toFixed(1)} s of virtual time, ${events} events, ${items} items, ${claims} claims, faults: ${faults.join(', ') || 'none'}; hash ${hash}\n`,
  );
  return failed(result) ? 1 : 0;
}

/** The child process: reads seeds from stdin and writes results to stdout. */
async function serveSeeds(peers: number): Promise<number> {
  for await (const seed of createInterface({ input: process.stdin }))
    process.stdout.write(`${JSON.stringify(await runSeed(seed, peers))}\n`);
  return 0;
}

async function runSeedsInParallel(
  first: number,
  seeds: number,
  peers: number,
  processes: number,
): Promise<number> {
  const began = Date.now();
  const program = await bundleSimulator();
  const results: SeedResult[] = [];
  let next = 0;
  await Promise.all(
    Array.from({ length: Math.min(processes, seeds) }, async () => {
      // A run creates much short-lived garbage. A larger young generation saves a tenth of its
      // time.
      const child = spawn(
        process.execPath,
        ['--max-semi-space-size=64', program.path, '--part', ...runFlags(peers)],
        {
          stdio: ['pipe', 'pipe', 'inherit'],
        },
      );
      const sendNextSeed = () => {
        if (next < seeds) child.stdin.write(`${first + next++}\n`);
        else child.stdin.end();
      };
      sendNextSeed();
      for await (const line of createInterface({ input: child.stdout })) {
        const result = JSON.parse(line) as SeedResult;
        results.push(result);
        if (failed(result)) printFailure(result, peers);
        sendNextSeed();
      }
    }),
  );
  await program.drop();
  const sum = (of: (result: SeedResult) => number) =>
    results.reduce((total, result) => total + of(result), 0);
  const bad = results.filter(failed).length;
  const slowest = Math.max(0, ...results.map(({ finishMs }) => finishMs));
  const seconds = (Date.now() - began) / 1_000;
  const costly = results.toSorted((a, b) => b.cpuMs - a.cpuMs).slice(0, 3);
  process.stdout.write(
    `${results.length} seeds at ${peers} tabs: ${results.length - bad} hold, ${bad} fail${results.length < seeds ? `, ${seeds - results.length} did not answer` : ''}\n` +
      `${(sum(({ virtualMs }) => virtualMs) / 3_600_000).toFixed(1)} hours of virtual time in ${seconds.toFixed(0)} s (${(results.length / seconds).toFixed(1)} seeds/s), ` +
      `${sum(({ events }) => events)} events, ${sum(({ items }) => items)} items, ${sum(({ claims }) => claims)} claims, ${sum(({ grants }) => grants)} grants; ` +
      `all jobs ended within ${(slowest / 1_000).toFixed(1)} virtual seconds of the last fault\n` +
      `${(sum(({ cpuMs }) => cpuMs) / 1_000 / results.length).toFixed(2)} CPU seconds a seed, most for ${costly.map(({ seed, cpuMs }) => `seed ${seed}: ${(cpuMs / 1_000).toFixed(1)}`).join(', ')}\n`,
  );
  return bad > 0 || results.length < seeds ? 1 : 0;
}

/** Runs each planted bug in turn, and fails if one is not caught. */
async function reportPlantedBugs(seedsMax: number): Promise<number> {
  let missed = 0;
  process.stdout.write('planted bug, seeds needed, invariants\n');
  for (const [name, plant] of Object.entries(plantedBugs)) {
    const caught = await findPlantedBug(plant, plantPeers, seedsMax);
    process.stdout.write(`${formatDetection(name, caught)}\n`);
    if (caught === undefined) missed++;
  }
  process.stdout.write(
    `${Object.keys(plantedBugs).length - missed} of ${Object.keys(plantedBugs).length} planted bugs caught\n`,
  );
  return missed > 0 ? 1 : 0;
}

function reportLiars(): void {
  const [people, parts, share, jobs] = [30, 5_000, 0.2, 1];
  const printRow = (name: string, cells: readonly (string | number)[]) =>
    process.stdout.write(
      `${name.padEnd(40)}${cells.map((cell) => String(cell).padStart(16)).join('')}\n`,
    );
  printRow('adaptive', [
    `wrong of ${jobs * parts}`,
    'price',
    'liars caught',
    'honest caught',
    'jobs done',
  ]);
  for (const [name, some] of Object.entries(liarStrategies)) {
    const results = Array.from({ length: jobs }, (_, job) =>
      runLiars({
        seed: `${name} ${job}`,
        people,
        parts,
        share,
        liars: some,
        redundancy: 'adaptive',
      }),
    );
    const sum = (field: keyof LiarsResult) =>
      results.reduce((total, result) => total + Number(result[field]), 0);
    printRow(name, [
      sum('wrong'),
      (sum('computed') / jobs / parts).toFixed(2),
      sum('convicted'),
      sum('innocent'),
      sum('ended'),
    ]);
  }
  const audits = 20;
  printRow('audited', ['wrong in a job', 'price', 'jobs done', 'jobs failed']);
  for (const [name, sybil] of Object.entries(sybils)) {
    const results = Array.from({ length: audits }, (_, job) =>
      runAudited({ seed: `${name} ${job}`, people, parts, share }, sybil),
    );
    const sum = (field: keyof LiarsResult) =>
      results.reduce((total, result) => total + Number(result[field]), 0);
    printRow(name, [
      (sum('wrong') / audits).toFixed(1),
      (sum('computed') / audits / parts).toFixed(2),
      sum('ended'),
      audits - sum('ended'),
    ]);
  }
}

/** Runs the large-scale simulation in a child process with a larger heap. */
async function spawnScaleRun(): Promise<number> {
  const program = await bundleSimulator();
  const child = spawn(
    process.execPath,
    // Process flags take precedence over the resource limits of its threads.
    [
      `--max-old-space-size=${Math.floor(heapMiBMax / integerOption('jobs', 1, 64))}`,
      `--max-semi-space-size=${semiSpaceMiB}`,
      program.path,
      '--part',
      ...process.argv.slice(2),
    ],
    {
      stdio: 'inherit',
    },
  );
  const status = await new Promise<number>((resolve) =>
    child.on('exit', (code) => resolve(code ?? 1)),
  );
  await program.drop();
  return status;
}

if (!isMainThread) await runThread();
else if (values.help) process.stdout.write(`${usage}\n`);
else if (values.apps) {
  const { reportAppSeeds } = await import('./apps/report.ts');
  process.exitCode = await reportAppSeeds(
    integerOption('first', 0, 1e9),
    integerOption('seeds', 1, 1e6),
    values.plants,
  );
} else if (values.sharded || values.checked) {
  const seeds = Array.from({ length: integerOption('seeds', 1, 1e6) }, (_, n) =>
    String(integerOption('first', 0, 1e9) + n),
  );
  process.exitCode = await reportSeeds(
    values.seed === undefined ? seeds : [values.seed],
    values.trace,
    values.checked ? 'checked' : 'sharded',
  );
} else if (values.groups !== undefined) {
  const [peers, groups, churn] = [
    integerOption('peers', 10, 100_000),
    integerOption('groups', 1, 5_000),
    Number(values.churn),
  ];
  if (!(churn >= 0 && churn <= 1)) throw new RangeError('--churn must be a number from 0 to 1.');
  const options = {
    seed: values.seed ?? 'scale',
    peers,
    groups,
    churn,
    jobs: groups * scaleJobsPerGroup,
  };
  process.exitCode = values.part
    ? await reportScaleRun(options, integerOption('jobs', 1, 64), new URL(import.meta.url))
    : await spawnScaleRun();
} else {
  const peers = integerOption('peers', 5, 30);
  if (values.liars) reportLiars();
  else if (values.plants)
    process.exitCode = await reportPlantedBugs(integerOption('seeds', 1, 1e6));
  else if (values.part) process.exitCode = await serveSeeds(peers);
  else if (values.seed !== undefined) process.exitCode = await runSingleSeed(values.seed, peers);
  else
    process.exitCode = await runSeedsInParallel(
      integerOption('first', 0, 1e9),
      integerOption('seeds', 1, 1e6),
      peers,
      integerOption('jobs', 1, 64),
    );
}
