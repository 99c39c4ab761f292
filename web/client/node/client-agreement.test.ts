// Generated sequences of calls have the same outcomes in a page, in Node and through a frame.
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { sized } from '../../../e2e/harness/soak-size.ts';
import { undecidedCount } from '../../protocol/jobs/item-counts.ts';
import type { Job, Lull, Result } from '../api/types.ts';
import { valuesPerMessageMax } from '../sdk/remote/port-protocol.ts';
import { RunningNetwork } from './testing/running-network.ts';

function invert(n: number): number {
  if (n === 0) throw new RangeError('0 has no inverse');
  return 1 / n;
}

/** Leaves out the donors and the times, which differ from run to run. */
const brief = (result: Result) => [
  result.index,
  'error' in result ? result.error.message : result.value,
];

async function drain(results: AsyncIterable<Result>): Promise<unknown[]> {
  const seen: unknown[] = [];
  for await (const result of results) seen[result.index] = brief(result);
  return seen;
}

interface Context {
  readonly job: Job;
  readonly net: Lull;
  /** A generated number from 0 to 3. */
  readonly n: number;
}
type Calls = Record<string, (context: Context) => Promise<unknown>>;

const ranges = (n: number) => [[n, n + 1] as const];
const pages = [
  [0, 2],
  [1, 0],
  [1, 5_000],
  [-1, 1],
] as const;

/** These may follow each other, and the submission, without a pause. */
const hastyCalls = {
  append: ({ job, n }) => job.append([n, n + 1]),
  appendNothing: ({ job }) => job.append([]),
  appendRange: ({ job, n }) => job.append({ range: [1, 2 + n] }),
  // If the job is closed too, either cause may be named.
  appendUnsendable: ({ job }) => job.append([1, invert]).catch(() => 'refused'),
  appendResults: ({ job, net }) => job.append({ results: net.map(invert, [1, 2]) }),
  close: ({ job }) => job.close(),
  setLayers: ({ job }) => job.setLayers([]),
  setPriority: ({ job, n }) => job.setPriority(50 * n),
  extend: ({ job, n }) => job.extend(n === 0 ? 'soon' : undefined),
  source: async ({ job }) => (await job.source()).runtime,
} satisfies Calls;

/** The outcomes of these depend on the job's progress, so the job first comes to rest. */
const patientCalls = {
  pause: ({ job }) => job.pause(),
  resume: ({ job }) => job.resume(),
  cancel: ({ job }) => job.cancel(),
  delete: ({ job }) => job.delete(),
  retry: ({ job, n }) => job.retry(n === 0 ? undefined : [n]),
  withdraw: ({ job, n }) => job.withdraw({ ranges: ranges(n) }),
  move: ({ job, n }) => job.move(n - 1),
  peek: async ({ job, n }) => (await job.peek(pages[n]![0], pages[n]![1])).map(brief),
  inputs: ({ job, n }) => job.inputs(pages[n]![0], pages[n]![1]),
  cells: ({ job, n }) => job.cells(pages[n]![0], pages[n]![1]),
  copyInput: ({ job, net }) => net.map(invert, { job: job.id }).values(),
} satisfies Calls;

const calls = {
  ...hastyCalls,
  ...patientCalls,
  appendLong: ({ job }) => job.append(Array(valuesPerMessageMax + 1).fill(1)),
} satisfies Calls;

const readers: Record<string, (job: Job) => Promise<unknown>> = {
  loop: drain,
  each: (job) => drain(job.each()),
  asCompleted: (job) => drain(job.asCompleted()),
  stream: (job) => drain(job.stream()),
  encodedResults: (job) => drain(job.encodedResults()),
  results: async (job) => (await job.results()).map(brief),
  partial: async (job) => (await job.results({ partial: true })).map(brief),
  values: (job) => job.values(),
  reduce: (job) => job.reduce((sum, value) => sum + Number(value), 0),
};

type Call = readonly [name: keyof typeof calls, n: number];
interface Program {
  readonly items: readonly number[];
  readonly open: boolean;
  /** The calls of one step are made in the same tick. */
  readonly steps: readonly (readonly Call[])[];
}

const callOf = (some: Calls) =>
  fc.tuple(fc.constantFrom(...(Object.keys(some) as Call[0][])), fc.nat(3));
const burst = fc.array(callOf(hastyCalls), { maxLength: 4 });
const programs: fc.Arbitrary<Program> = fc.record({
  items: fc.array(fc.nat(5), { minLength: 1, maxLength: 4 }),
  open: fc.constantFrom(true, true, true, false),
  steps: fc
    .tuple(burst, fc.array(fc.oneof(burst, fc.tuple(callOf(patientCalls))), { maxLength: 6 }))
    .map(([first, later]) => [first, ...later]),
});

const outcomeOf = (work: () => Promise<unknown>) =>
  work().then(
    (value) => ({ value }),
    ({ name, code, message }: Error & { code?: string }) => ({ name, code, message }),
  );

async function run(net: Lull, network: RunningNetwork, program: Program): Promise<unknown[]> {
  const { items, open, steps } = program;
  const job = net.map(invert, items, { open });
  const log: unknown[] = [];
  async function rest(): Promise<void> {
    await job.ready;
    do await network.advance(1_000);
    while (['queued', 'running'].includes(job.state) && undecidedCount(job.progress) > 0);
    const { items: count, committed, failed, withdrawn } = job.progress;
    log.push({ state: job.state, open: job.open, count, committed, failed, withdrawn });
  }
  for (const step of steps) {
    const outcomes = step.map(([name, n]) => outcomeOf(() => calls[name]({ job, net, n })));
    log.push(step, await Promise.all(outcomes));
    await rest();
  }
  log.push(await outcomeOf(() => (job.state === 'paused' ? job.cancel() : job.close())));
  await rest();
  for (const [name, read] of Object.entries(readers))
    log.push(name, await outcomeOf(() => read(job)));
  return log;
}

const example = (...steps: Program['steps']): [Program] => [{ items: [1], open: true, steps }];

const timeout = sized({ ci: 180_000, soak: 900_000 });

test('every client gives the same outcomes', { timeout }, async () => {
  const network = await RunningNetwork.open('agreement', 1);
  const clients = [network.inPage(), await network.inNode(), await network.throughFrame()];
  await fc.assert(
    fc.asyncProperty(programs, async (program) => {
      const [inPage, ...others] = await Promise.all(
        clients.map((net) => run(net, network, program)),
      );
      for (const other of others) expect(other).toEqual(inPage);
    }),
    {
      numRuns: sized({ ci: 12, soak: 400 }),
      examples: [
        // prettier-ignore
        example([['setLayers', 0], ['append', 1], ['appendResults', 0], ['close', 0]]),
        // prettier-ignore
        example([], [['pause', 0]], [['appendLong', 0], ['append', 1]], [['inputs', 2]], [['peek', 2]]),
        // prettier-ignore
        example([], [['close', 0], ['appendNothing', 0]]),
      ],
    },
  );
});
