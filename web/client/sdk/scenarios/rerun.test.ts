// Reruns the failed items of a job with other code.
import { expect, test } from 'vitest';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { unwrap } from '../../../lib/outcome.ts';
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
  await net.settle(job.pause());
  await expect(rerun(job, 2)).rejects.toThrow('is paused');
});

/** Items from 3 on never end. */
const stuckCode = 'export default (n) => (n < 3 ? n : new Promise(() => {}))';

test('the missing items of a cancelled job are rerun', async () => {
  const { net, lull, run } = await open('cancelled');
  const first = await net.settle(lull.submit({ code: stuckCode, inputs: [0, 1, 2], open: true }));
  await net.eventually(() => first.progress.committed === 3);
  await net.settle(first.append([3, 4]));
  await net.settle(first.cancel());
  const rest = await run('export default (n) => -n', { job: first.id, failed: true });
  expect(await net.settle(rest.values())).toEqual([0, 1, 2, -3, -4]);
});

test("a rerun's status has the original indices", async () => {
  const { net, lull, run } = await open('status');
  const first = await run(codeOf(1, 'i === 7'), { range: [0, 9] });
  const job = await net.settle(
    lull.submit({ code: stuckCode, inputs: { job: first.id, failed: true } }),
  );
  const runs = async () => (await net.settle(job.status())).members.flatMap((each) => each.runs);
  await net.eventually(async () => (await runs()).length > 0);
  expect(await runs()).toMatchObject([{ range: [7, 8] }]);
  expect(await net.settle(job.move(0))).toBe(false);
});

test('a checked job is rerun, and checked again', async () => {
  const { net, lull } = await open('checked');
  await net.join('second', true, { sandbox: evaluatingSandbox(net.clock) });
  const run = (code: string, inputs: Inputs) =>
    net.settle(lull.submit({ code, inputs, redundancy: 2 }));
  const first = await run(codeOf(1, 'i % 4 === 1'), { range: [0, 12] });
  await net.settle(first.done);
  const fixed = await run(codeOf(2, 'false'), { job: first.id, failed: true });
  expect(await net.settle(fixed.results())).toMatchObject(
    upTo(12).map((i) => ({
      index: i,
      checked: 'agreed',
      value: { i, version: i % 4 === 1 ? 2 : 1 },
    })),
  );
});

test('a sharded job has a sharded rerun', async () => {
  let isFixed = false;
  const script = (index: number) =>
    !isFixed && index % 2 === 1 ? { ms: 100, error: 'Odd.' } : { ms: 5_000, value: isFixed };
  const net = await TestNetwork.open('sharded', { groups: 2, size: 2, script });
  const first = await net.map(24);
  await net.settle(first.done);
  isFixed = true;
  const fixed = await net.map(0, { inputs: { job: first.id, failed: true } });
  expect(await net.settle(fixed.values())).toEqual(upTo(24).map((i) => i % 2 === 1));
  const { jobs } = unwrap(await net.tabs[0]!.kernel.bus.ask(ledgerContract.listJobs, {})).body;
  expect(jobs.map(({ sharding }) => sharding !== undefined)).toEqual([true, true]);
});

test("a sharded job's results are another job's input", async () => {
  const script = (index: number) =>
    index === 9 ? { ms: 100, error: 'Nine.' } : { ms: 5_000, value: -index - 1 };
  const net = await TestNetwork.open('sharded results', { groups: 2, size: 2, script });
  const first = await net.map(24);
  const second = net.tabs[0]!.lull.map(codeOf(1, 'false'), { results: first.id, failed: 'skip' });
  await net.settle(second.ready);
  expect(await net.settle(second.inputs(0, 24))).toEqual(
    upTo(24).flatMap((i) => (i === 9 ? [] : -i - 1)),
  );
  const { jobs } = unwrap(await net.tabs[0]!.kernel.bus.ask(ledgerContract.listJobs, {})).body;
  expect(jobs.find(({ id }) => id === first.id)?.sharding).toBeDefined();
});

test('a reader waits for earlier results that are offline, and is told why', async () => {
  const { net, run, rerun } = await open('offline');
  const first = await run(codeOf(1, 'i === 1'), { range: [0, 3] });
  const second = await rerun(first, 2);
  const visitor = await net.join('visitor', false);
  const found = await net.settle(visitor.lull.find(second.id));
  await net.settle(visitor.lull.find(first.id));
  await net.settle(found.peek(1, 1));
  await net.kill(net.tabs.filter((tab) => tab !== visitor));
  const reading = found.values();
  await net.eventually(() => found.reason.includes('back online'));
  await net.join('donor', true, { sandbox: evaluatingSandbox(net.clock) });
  expect(await net.settle(reading)).toMatchObject([1, 2, 1].map((version) => ({ version })));
});
