import { expect, test } from 'vitest';
import { jobId } from '../../../lib/ids.ts';
import type { Job, JobSpec } from '../../api/types.ts';
import { TestNetwork } from '../testing/test-network.ts';

// Virtual time does not wait for the SDK's dynamic import.
await import('../runtimes/python-packages.ts');

const traceback = (index: number) => `Traceback:\n  File "a.py", line 3\nValueError: bad ${index}`;
const raised = (index: number) => ({
  'lull:raised': [[[null, 'builtins', 'ValueError']], [], {}, null, traceback(index), false],
});

/** Submits and reads calls as a pool does. Every third one raises. */
async function runPool(calls: number, shape: object, options: Partial<JobSpec> = {}) {
  const script = (index: number) => ({ ms: 300, value: index % 3 === 0 ? raised(index) : index });
  const net = await TestNetwork.open('raised', { ...shape, script });
  const items = Array.from({ length: calls }, (_, n) => ['<function analyse>', [n], {}]);
  const spec = { runtime: 'python', open: true, transient: true, inputs: { items } } as const;
  const job = await net.map(calls, { ...spec, ...options });
  await net.settle(job.close());
  const values: unknown[] = [];
  const read = async () => {
    for await (const result of job.stream({ order: 'completed', encoded: true }))
      values[result.index] = 'value' in result ? result.value : result.error;
  };
  await net.settle(read());
  const watched = await net.settle(net.tabs.at(-1)!.lull.find(job.id));
  const failureOf = async (of: Job, index: number) => (await net.settle(of.peek(index, 1)))[0];
  return { net, job, watched, values, failureOf };
}

test.each([
  ['in one group', { groups: 1 }, {}],
  ['in shards', { groups: 2, size: 2, viewers: 2 }, {}],
  ['with redundancy', { groups: 1 }, { redundancy: 2 }],
  ['after an audit', { groups: 1, viewers: 0 }, { redundancy: 'audited' as const }],
])('calls that raise count as failed %s, and their caller gets them', async (_, shape, options) => {
  const { net, job, watched, values, failureOf } = await runPool(90, shape, options);
  expect(values).toEqual(Array.from({ length: 90 }, (__, n) => (n % 3 === 0 ? raised(n) : n)));
  await net.eventually(() => job.progress.failed === 30 && watched.progress.failed === 30, 20_000);
  expect([job.state, job.progress.committed]).toEqual(['done', 60]);
  const { spans } = await net.settle(job.overview());
  expect(spans.filter(({ state }) => state === 'failed')).toHaveLength(30);
  expect(await failureOf(watched, 3)).toMatchObject({
    error: { name: 'ValueError', message: 'bad 3', stack: traceback(3) },
  });
  // A new stream, as after a lost connection.
  const again = job.stream({ encoded: true })[Symbol.asyncIterator]();
  expect((await net.settle(again.next())).value).toMatchObject({ value: raised(0) });
});

test('a call that raised runs once, and its traceback outlives its release', async () => {
  const { net, job, watched, failureOf } = await runPool(90, { groups: 1, size: 2 });
  expect(net.tabs[1]!.started).toHaveLength(90);
  // Leaves the result in the reader's cache.
  await failureOf(job, 3);
  await net.settle(job.release([[0, 90]]));
  await net.eventually(async () => !(await net.settle(job.inputs(3, 1))).some(Array.isArray));
  for (const reader of [job, watched])
    expect(await failureOf(reader, 3)).toMatchObject({
      error: { message: 'bad 3', stack: traceback(3), input: 'analyse(3)' },
    });
  expect(await failureOf(watched, 87)).toMatchObject({ error: { name: 'ValueError', stack: '' } });
});

test('calls that have passed an audit can be released', async () => {
  const { net, job } = await runPool(3, { groups: 1, viewers: 0 }, { redundancy: 'audited' });
  await net.settle(job.release([[0, 3]]));
  await net.clock.advance(5_000);
  expect((await net.summary(net.tabs[1]!, jobId(job.id)))?.release?.received).toEqual([[0, 3]]);
});
