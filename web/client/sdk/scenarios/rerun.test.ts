// Reruns the failed items of a job with other code.
import { expect, test } from 'vitest';
import type { Inputs, Job, Lull } from '../../api/types.ts';
import { evaluatingSandbox } from '../testing/evaluating-sandbox.ts';
import { TestNetwork } from '../testing/test-network.ts';

const dayMs = 86_400_000;

/** Fails where `fails` holds for the index `i`. */
const codeOf = (version: number, fails: string) => `export default async (item, task) => {
  const [i, random] = [task.index, task.random()];
  if (${fails}) throw new Error(String(random));
  return { version: ${version}, i, random, item: item instanceof File ? item.name : item };
}`;

async function open(seed: string) {
  const net = await TestNetwork.open(seed, { groups: 0, size: 4 });
  const { lull } = await net.join('submitter', false);
  await net.join('donor', true, { sandbox: evaluatingSandbox(net.clock) });
  const run = async (code: string, inputs: Inputs, by: Lull = lull) => {
    const job = await net.settle(by.submit({ code, inputs }));
    await net.settle(job.done);
    return job;
  };
  const rerun = (job: Job, version: number, fails = 'false') =>
    run(codeOf(version, fails), { job: job.id, failed: true });
  return { net, lull, run, rerun };
}

type Value = { version: number; i: number; random: number; item: unknown };
const upTo = (end: number) => Array.from({ length: end }, (_, i) => i);

test('two reruns give one table, with the original indices and random numbers', async () => {
  const { net, run, rerun } = await open('two reruns');
  const first = await run(codeOf(1, 'i % 10 === 3'), { range: [100, 160] });
  const second = await rerun(first, 2, 'i % 20 === 13');
  expect(second.progress).toMatchObject({ items: 60, committed: 57, failed: 3 });
  const { spans } = await net.settle(second.overview());
  expect(spans.filter(({ state }) => state === 'failed').map(({ range }) => range[0])).toEqual([
    13, 33, 53,
  ]);
  const third = await rerun(second, 3);

  const visitor = await net.join('visitor', false);
  const job = await net.settle(visitor.lull.find(third.id));
  const values = (await net.settle(job.values())) as Value[];
  expect(values).toMatchObject(
    upTo(60).map((i) => ({ i, item: 100 + i, version: i % 20 === 13 ? 3 : i % 10 === 3 ? 2 : 1 })),
  );
  const [failed] = await net.settle(first.peek(13, 1));
  expect(failed).toMatchObject({ error: { message: String(values[13]!.random) } });
  expect(await net.settle(job.peek(12, 3))).toMatchObject(
    [12, 13, 14].map((index) => ({ index, value: values[index] })),
  );
  expect(await net.settle(job.inputs(52, 99))).toEqual(upTo(8).map((i) => 152 + i));
  const contributors = (await net.settle(job.overview())).contributors;
  expect(contributors.map(({ items }) => items)).toEqual([3]);
});

test.each<[string, Inputs]>([
  ['a list', { items: [[0], { n: 1 }, 'two', 3n] }],
  ['a table', { table: 'id,x\n007,1.10\n008,2\n009,3\n010,4.50\n' }],
  ['lines', { lines: new Blob(['a\nZürich\r\nc\nd']) }],
  ['chunks', { chunks: new Blob(['aabbccd']), bytes: 2 }],
  ['files', { files: upTo(4).map((i) => new File([`${i}`], `${i}.txt`)) }],
])('%s is rerun and cloned without a change', async (kind, inputs) => {
  const { net, run, rerun } = await open(kind);
  const itemsOf = async (job: Job) => ({
    items: ((await net.settle(job.values())) as Value[]).map(({ item }) => item),
    cells: await net.settle(job.cells(0, 4)),
  });
  const expected = await itemsOf(await run(codeOf(1, 'false'), inputs));
  const fixed = await rerun(await run(codeOf(1, 'i % 2 === 1'), inputs), 2);
  expect(await itemsOf(fixed)).toEqual(expected);
  expect(await itemsOf(await run(codeOf(3, 'false'), { job: fixed.id }))).toEqual(expected);
});

test('an input of several segments is cloned whole, and rerun in part', async () => {
  const { net, run } = await open('large');
  const lines = upTo(2_100).map((i) => String(i).padEnd(1_100));
  const code = 'export default (line, { index }) => index % 500 === 499 ? line.x.y : Number(line)';
  const first = await run(code, { lines: new Blob([lines.join('\n')]) });
  const clone = await run(code, { job: first.id });
  expect(await net.settle(clone.inputs(0, 2_100))).toEqual(lines);
  for (const { id } of [first, clone]) {
    const fixed = await run('export default (line) => Number(line)', { job: id, failed: true });
    expect(await net.settle(fixed.values())).toEqual(upTo(2_100));
  }
});

test('appended items, and those that a failed job never reached, are rerun', async () => {
  const { net, lull, rerun } = await open('appended');
  const first = await net.settle(
    lull.submit({ code: codeOf(1, 'i > 0'), inputs: ['a', 'b'], open: true, failuresMax: 1 }),
  );
  await net.settle(first.pause());
  await net.settle(first.append({ range: [5, 8] }));
  await net.settle(first.resume());
  expect(await net.settle(first.done)).toBe('failed');
  const values = (await net.settle((await rerun(first, 2)).values())) as Value[];
  expect(values.map(({ item }) => item)).toEqual(['a', 'b', 5, 6, 7]);
});

test('the earlier jobs stay as long as their rerun, and their loss is reported', async () => {
  const { net, run, rerun } = await open('kept');
  const first = await run(codeOf(1, 'i > 0'), { range: [0, 3] });
  await net.clock.advance(60_000);
  const second = await rerun(first, 2, 'i > 1');
  const third = await rerun(second, 3);
  expect(first.expiresAt).toBe(third.expiresAt);
  await net.settle(third.extend(net.clock.wall() + 40 * dayMs));
  expect([first.expiresAt, second.expiresAt]).toEqual([third.expiresAt, third.expiresAt]);

  await net.settle(first.delete());
  const gone = { error: { message: expect.stringMatching(/earlier job .* was deleted/) } };
  const left = [gone, { value: { version: 2 } }, { value: { version: 3 } }];
  expect(await net.settle(third.peek(0, 3))).toMatchObject(left);
  const visitor = await net.join('visitor', false);
  const found = await net.settle(visitor.lull.find(third.id));
  expect(await net.settle(found.results())).toMatchObject(left);
  expect(await net.settle(found.inputs(1, 2))).toEqual([1, 2]);
});

test('only failed items of an own job that has ended can be rerun', async () => {
  const { net, lull, run, rerun } = await open('refusals');
  await expect(rerun(await run(codeOf(1, 'false'), { items: [1] }), 2)).rejects.toThrow(
    'has no failed items',
  );
  const theirs = await run(codeOf(1, 'true'), { items: [1] }, net.tabs[1]!.lull);
  await expect(rerun(theirs, 2)).rejects.toThrow('Only the submitter');
  const job = await net.settle(lull.submit({ code: codeOf(1, 'true'), inputs: [1], open: true }));
  await net.settle(job.cancel());
  await expect(rerun(job, 2)).rejects.toThrow('is cancelled');
});
