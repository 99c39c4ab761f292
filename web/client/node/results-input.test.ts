// Tests one job's results as the next job's input, with each kind of client.
import { expect, test } from 'vitest';
import { encodedPythonValue } from '../../lib/encoding/encoded-python-value.ts';
import { encodeValue } from '../../lib/encoding/value-codec.ts';
import type { Inputs, Job, Lull } from '../api/types.ts';
import { concurrentCallsMax } from '../sdk/remote/port-protocol.ts';
import { describeEachClient } from './testing/each-client.ts';
import { RunningNetwork } from './testing/running-network.ts';

const same = 'export default (item) => item';
const failing = (condition: string) =>
  `export default (n) => { if (${condition}) throw new Error('no'); return 10 * n; }`;

async function open(connect = (network: RunningNetwork): Lull | Promise<Lull> => network.inPage()) {
  const network = await RunningNetwork.open('results as input', 1);
  const lull = await connect(network);
  const submit = (code: string, inputs: Inputs, options = {}) =>
    lull.submit({ name: 'first', code, inputs, ...options });
  return { network, lull, submit };
}

const untilReason = (job: Job, reason: string) =>
  new Promise<void>((resolve) => {
    const check = () => job.reason === reason && resolve();
    job.subscribe(check);
    check();
  });

describeEachClient((connect) => {
  test('values arrive exactly, also once the program has read them', async () => {
    const { lull, submit } = await open(connect);
    const items = [
      [NaN, -0, 2n ** 70n, '@ada'],
      null,
      new Map([[1, new Set([new Date(5)])]]),
      new Float32Array([0.1]),
    ];
    const first = await submit('export default (item) => item ?? undefined', { items });
    await first.values();
    const second = lull.map(same, { results: first.id });
    expect(await second.values()).toStrictEqual(items.map((item) => item ?? undefined));
    expect(second.notes).toEqual([]);
  });

  test('a chain of handles is started at once', async () => {
    const { lull } = await open(connect);
    let job = lull.map('export default (n) => n + 1', [0]);
    for (let n = 1; n < 20; n++) job = lull.map('export default (n) => n + 1', { results: job });
    expect(await job.values()).toEqual([20]);
  });

  test('failed items are refused, or skipped and listed', async () => {
    const { lull, submit } = await open(connect);
    const first = await submit(failing('[1, 3, 4].includes(n)'), { range: [0, 6] });
    const shortfall = 'The job "first" has 3 failed or missing results among its 6 items.';
    await expect(lull.map(same, { results: first.id }).ready).rejects.toMatchObject({
      code: 'job-ended',
      message: `${shortfall} To leave out what is missing, set failed: "skip" (--skip-failed).`,
    });
    const second = lull.map(same, { results: first.id, failed: 'skip' });
    expect(await second.values()).toEqual([0, 20, 50]);
    expect(second.notes).toEqual([
      expect.stringContaining(`${shortfall} Skipped its items 1, 3–4.`),
    ]);
  });

  test('a job says that it waits, and a signal ends only its own wait', async () => {
    const { lull, submit } = await open(connect);
    const first = await submit(same, { items: [1] }, { open: true });
    const stop = new AbortController();
    const aborted = lull.map(same, { results: first.id }, { signal: stop.signal });
    const second = lull.map(same, { results: first.id });
    await untilReason(aborted, 'Waiting for the job "first" to end. It is still open.');
    stop.abort();
    await expect(aborted.ready).rejects.toMatchObject({ code: 'aborted' });
    await first.append([2]);
    await first.close();
    expect(await second.values()).toEqual([1, 2]);
  });

  test('waiting jobs leave the earlier job every slot', async () => {
    const { network, lull, submit } = await open(connect);
    const first = await submit(same, { items: [] }, { open: true });
    const waiting = Array.from({ length: concurrentCallsMax + 1 }, () => {
      const stop = new AbortController();
      lull.map(same, { results: first.id }, { signal: stop.signal });
      return stop;
    });
    await network.advance(5_000);
    expect(await first.append([1])).toBe(0);
    expect(await lull.map(same, [2]).values()).toEqual([2]);
    for (const stop of waiting) stop.abort();
  });

  test("an open job appends another job's results, but not its own", async () => {
    const { submit } = await open(connect);
    const first = await submit(failing('n === 0'), { range: [0, 3] });
    const second = await submit(same, { items: [7] }, { open: true });
    expect(await second.append({ results: first.id, failed: 'skip' })).toBe(1);
    await expect(second.append({ results: second.id })).rejects.toThrow('its own results');
    await second.close();
    expect(await second.values()).toEqual([7, 10, 20]);
    expect(second.notes).toEqual([expect.stringContaining('Skipped its item 0.')]);
  });
});

test('a rerun stands for the whole, and nothing is skipped once its earlier job is gone', async () => {
  const { lull, submit } = await open();
  const first = await submit(failing('n === 1'), { range: [0, 3] });
  await first.done;
  const rerun = await submit(same, { job: first.id, failed: true });
  expect(await lull.map(same, { results: rerun.id }).values()).toEqual([0, 1, 20]);
  await first.delete();
  await expect(lull.map(same, { results: rerun.id, failed: 'skip' }).ready).rejects.toMatchObject({
    code: 'not-found',
  });
});

test('a cancelled job does not pass for complete', async () => {
  const { lull, submit } = await open();
  const first = await submit(same, { items: [1] }, { open: true });
  await first.stream()[Symbol.asyncIterator]().next();
  await first.cancel();
  const shortfall = 'The job "first" was cancelled, and may not have received all of its input.';
  await expect(lull.map(same, { results: first.id }).ready).rejects.toThrow(shortfall);
  const second = lull.map(same, { results: first.id, failed: 'skip' });
  expect([await second.values(), second.notes]).toEqual([[1], [shortfall]]);
});

test('withdrawn items count as missing', async () => {
  const { lull, submit } = await open();
  const first = await submit(same, { items: [] }, { open: true });
  await first.pause();
  await first.append([1, 2, 3]);
  await first.withdraw({ ranges: [[1, 2]] });
  await first.close();
  await first.resume();
  await expect(lull.map(same, { results: first.id }).ready).rejects.toThrow('1 failed or missing');
  expect(await lull.map(same, { results: first.id, failed: 'skip' }).values()).toEqual([1, 3]);
});

test('results that were released one by one arrive whole or not at all', async () => {
  const { network, lull, submit } = await open();
  const first = await submit(same, { items: [1, 2] }, { open: true, transient: true });
  await first.append([3]);
  await first.close();
  await first.done;
  await first.release([[0, 3]]);
  await network.advance(60_000);
  const other = network.inPage();
  await expect(other.map(same, { results: first.id, failed: 'skip' }).ready).rejects.toThrow(
    'was removed when its caller received the result',
  );
  expect(lull.jobs()).toHaveLength(1);
});

test('large results fill several pages, and one over the limit for an item is named', async () => {
  const { lull, submit } = await open();
  const roomy = { limits: { memoryMiB: 1024 } };
  const sizes = [1, 17 * 2 ** 20, 200_000, 200_000];
  const first = await submit('export default (n) => new Uint8Array(n)', { items: sizes }, roomy);
  const length = 'export default (bytes) => bytes.length';
  expect(await lull.map(length, { results: first.id }, roomy).values()).toEqual(sizes);
  await expect(
    lull.map(length, { results: first.id }, { limits: { memoryMiB: 32 } }).ready,
  ).rejects.toThrow(/^The result of item 1 has 17.1 MiB, but the limit/);
});

test('a Python value stays encoded, without the effects of its call', async () => {
  const { submit } = await open();
  const [tuple, dict] = [1, 2];
  const python = (tree: unknown) => encodedPythonValue(encodeValue(tree));
  const value = [tuple, 1, 'a'];
  const code = `export default (bytes) => ({ 'lull:python': bytes })`;
  const trees = [value, [dict, 'lull:effects', [tuple, value, [dict, 'drawn', 1]]]];
  const first = await submit(code, { items: trees.map((tree) => encodeValue(tree)) });
  const second = await submit(same, { results: first.id });
  expect(await second.encodedInputs(0, 2)).toEqual([python(value), python(value)]);
});

test('an embedding page cannot take the results of another identity, but Node can', async () => {
  const { network, submit } = await open();
  const first = await submit(same, { items: [1] });
  const other = network.tabs[1]!;
  const inputs = { results: first.id };
  await expect((await network.throughFrame(other)).map(same, inputs).ready).rejects.toThrow(
    'belongs to another identity',
  );
  expect(await (await network.inNode(other)).map(same, inputs).values()).toEqual([1]);
});

test.each<[object, string]>([
  [{ results: 7 }, '"results" must be a job, or its id.'],
  [{ results: 'abc' }, 'A job id must be 64 hex digits.'],
  [{ results: 'abc', failed: true }, '"failed" must be "refuse" or "skip".'],
  [{ results: 'abc', faild: 'skip' }, 'Did you mean "failed"?'],
])('%o is refused', async (inputs, message) => {
  const { submit } = await open();
  await expect(submit(same, inputs as Inputs)).rejects.toThrow(message);
});
