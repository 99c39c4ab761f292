// Whatever a program does with its values after a call, and however the work ends, it gets what a
// plain loop over copies would give, or an error that tells it otherwise.
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { sized } from '../../../e2e/harness/soak-size.ts';
import type { Job, Lull, Task } from '../api/types.ts';
import { ItemError, LullError } from '../sdk/errors.ts';
import { describeEachClient } from './testing/each-client.ts';
import { RunningNetwork } from './testing/running-network.ts';

/** The program keeps one input and one set of arguments, and changes them all the time. */
const freshInput = () => ({ n: 1, samples: new Float64Array(200), tags: new Map([['a', [1]]]) });
const freshArgs = () => ({ list: [9, 5, 7], bytes: Uint8Array.of(1) });
type Input = ReturnType<typeof freshInput>;
type Args = ReturnType<typeof freshArgs>;

/** Returns a value that depends on every part of its input and arguments, and then damages them. */
function compute(input: Input, task: Task<Args>): string {
  const { n, samples, tags } = input;
  if (n % 11 === 0) throw Object.assign(new RangeError('unlucky'), { code: `E${n}` });
  const value = [n, samples[199], tags.get('a'), task.args.list, task.args.bytes[0]].join(' ');
  task.args.list.reverse().pop();
  task.args.bytes.fill(0);
  samples.fill(-1);
  return value;
}

const changes = {
  field: (input: Input, _: Args, by: number) => void (input.n = by),
  buffer: (input: Input, _: Args, by: number) => void (input.samples[199] = by),
  nested: (input: Input, _: Args, by: number) => void input.tags.get('a')!.push(by),
  args: (_: Input, args: Args, by: number) => void args.list.push(by),
  argsBuffer: (_: Input, args: Args, by: number) => void args.bytes.fill(by),
};

const change = fc.record({
  what: fc.constantFrom(...(Object.keys(changes) as (keyof typeof changes)[])),
  by: fc.nat(40),
});
const step = fc.record({
  via: fc.constantFrom('call', 'list', 'append', 'generator'),
  reader: fc.constantFrom('each', 'loop', 'completed', 'results', 'values'),
  /**
   * The changes, one for each item. Each precedes its item, or for a list comes between the call
   * and the next step.
   */
  changes: fc.array(change, { minLength: 1, maxLength: 6 }),
  abortAfterMs: fc.option(fc.constantFrom(0, 5, 40, 400), { freq: 2 }),
  failuresMax: fc.option(fc.constant(0), { freq: 2 }),
  pauseMs: fc.constantFrom(0, 0, 1, 300),
});
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

/** Computes an item on copies, and returns its value or the code of its error. */
function locally(input: Input, args: Args): string {
  try {
    return compute(structuredClone(input), { args: structuredClone(args) } as Task<Args>);
  } catch (error) {
    return (error as { code: string }).code;
  }
}

const codeOf = (error: unknown) => (error as { code: string }).code;
const hasStopped = (error: unknown) =>
  error instanceof LullError && ['aborted', 'job-ended'].includes(error.code);

/** Collects the outcomes by index. Returns whether the reader threw. */
async function read(job: Job<string>, reader: Step['reader'], outcomes: string[]) {
  try {
    if (reader === 'values') outcomes.push(...(await job.values()));
    else if (reader === 'each') {
      const onError = (error: unknown) => outcomes.push(codeOf(error));
      for await (const { value } of job.each({ onError })) outcomes.push(value);
    } else {
      const results =
        reader === 'results' ? await job.results() : reader === 'loop' ? job : job.asCompleted();
      for await (const result of results)
        outcomes[result.index] = 'error' in result ? codeOf(result.error) : result.value;
    }
    return false;
  } catch (error) {
    if (error instanceof AggregateError)
      for (const item of error.errors as ItemError[]) outcomes[item.index] = codeOf(item);
    else if (!hasStopped(error)) throw error;
    return true;
  }
}

async function runProgram(
  net: Lull,
  network: RunningNetwork,
  steps: readonly Step[],
): Promise<void> {
  const [input, args] = [freshInput(), freshArgs()];
  const apply = ({ what, by }: Step['changes'][number]) => changes[what](input, args, by);
  const wrappedArgs = structuredClone(args);
  const wrapped = net.wrap(compute, { args });
  const checks: Promise<void>[] = [];

  function call({ changes: before }: Step, signal: AbortSignal): void {
    for (const one of before) {
      apply(one);
      const expected = locally(input, wrappedArgs);
      const outcome = wrapped
        .with({ signal })(input)
        .catch((error: unknown) =>
          signal.aborted && !(error instanceof ItemError) ? expected : codeOf(error),
        );
      checks.push(outcome.then((value) => expect(value).toBe(expected)));
    }
  }

  function startJob(one: Step, name: string, signal: AbortSignal) {
    const options = { name, args, signal, ...(one.failuresMax === 0 && { failuresMax: 0 }) };
    const [jobArgs, expected] = [structuredClone(args), [] as string[]];
    const next = () => (expected.push(locally(input, jobArgs)), input);
    function* items() {
      for (const each of one.changes) yield ((apply(each), next()));
    }
    if (one.via === 'generator') return { job: net.map(compute, items(), options), expected };
    if (one.via === 'list') {
      const job = net.map(compute, one.changes.map(next), options);
      one.changes.forEach(apply);
      return { job, expected };
    }
    const job = net.map(compute, [] as Input[], { ...options, open: true });
    const appends = Array.from(items(), (item) => job.append([item]));
    // An append fails only if the job has stopped, which its reader must notice.
    void Promise.allSettled(appends).then(() => job.close().catch(() => undefined));
    return { job, expected };
  }

  async function check(one: Step, name: string, signal: AbortSignal): Promise<void> {
    const { job, expected } = startJob(one, name, signal);
    const outcomes: string[] = [];
    const hasThrown = await read(job, one.reader, outcomes);
    outcomes.forEach((outcome, index) => expect(outcome).toBe(expected[index]));
    const received = outcomes.filter(Boolean).length;
    // Appends that a stopped job refuses have errors of their own.
    const total = one.via === 'append' ? job.progress.items : one.changes.length;
    if (!hasThrown) expect(received).toBe(total);
    if (one.abortAfterMs === null && !expected.some((outcome) => outcome.startsWith('E')))
      expect([hasThrown, received]).toEqual([false, one.changes.length]);
  }

  for (const [at, one] of steps.entries()) {
    const abort = new AbortController();
    if (one.via === 'call') call(one, abort.signal);
    else checks.push(check(one, `step ${at}`, abort.signal));
    if (one.abortAfterMs !== null) void network.advance(one.abortAfterMs).then(() => abort.abort());
    if (one.pauseMs > 0) await network.advance(one.pauseMs);
  }
  await Promise.all(checks);
  await wrapped.close();
}

const timeout = sized({ ci: 180_000, soak: 900_000 });

describeEachClient((connect) => {
  test("a program gets a plain loop's values, or is told why not", { timeout }, async () => {
    const network = await RunningNetwork.open('plain loop', 2);
    const net = await connect(network);
    await fc.assert(
      fc.asyncProperty(fc.array(step, { minLength: 1, maxLength: 6 }), (steps) =>
        runProgram(net, network, steps),
      ),
      { numRuns: sized({ ci: 12, soak: 300 }) },
    );
  });
});
